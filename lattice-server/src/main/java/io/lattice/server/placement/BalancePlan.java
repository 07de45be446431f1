package io.lattice.server.placement;

import io.lattice.proto.admin.PlanBalanceResponse;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Plans the moves that even out what the groups hold. It is a pure function of its input.
///
/// A group's weight is its stored bytes plus a fixed amount for each tenant. Groups are balanced when
/// the lightest is within a fifth of the heaviest. Until then, each move takes from a heavy group to
/// the lightest the tenant that brings the two closest together.
final class BalancePlan {
    /// What a tenant weighs besides its data, so that empty tenants are spread too.
    private static final long TENANT_BYTES = 1 << 20;

    private static final double TOLERANCE = 0.2;
    private static final int MOVES_MAX = 1_000;

    private BalancePlan() {}

    /// A tenant as the plan sees it.
    ///
    /// @param movable whether the plan may move it
    record Item(String tenant, String group, long storedBytes, boolean movable) {}

    static long weight(long storedBytes, long tenants) {
        return storedBytes + tenants * TENANT_BYTES;
    }

    /// Returns the moves in order. No tenant is moved twice.
    ///
    /// @param groups the groups that take part
    static List<PlanBalanceResponse.Move> of(Set<String> groups, List<Item> tenants) {
        Map<String, Long> weights = new TreeMap<>();
        groups.forEach(group -> weights.put(group, 0L));
        for (Item item : tenants) {
            weights.computeIfPresent(item.group, (_, sum) -> sum + weight(item.storedBytes, 1));
        }
        Set<Item> movable = new LinkedHashSet<>(tenants);
        movable.removeIf(item -> !item.movable || !groups.contains(item.group));
        List<PlanBalanceResponse.Move> moves = new ArrayList<>();
        while (moves.size() < MOVES_MAX && !movable.isEmpty()) {
            String lightest =
                    Collections.min(weights.entrySet(), Map.Entry.comparingByValue()).getKey();
            Item best = best(movable, weights, lightest);
            if (best == null) {
                break;
            }
            movable.remove(best);
            weights.merge(best.group, -weight(best.storedBytes, 1), Long::sum);
            weights.merge(lightest, weight(best.storedBytes, 1), Long::sum);
            moves.add(
                    PlanBalanceResponse.Move.newBuilder()
                            .setTenant(best.tenant)
                            .setFrom(best.group)
                            .setTo(lightest)
                            .setStoredBytes(best.storedBytes)
                            .build());
        }
        return moves;
    }

    /// Returns the tenant whose move to the lightest group gains most, or null if none is worth it.
    private static @Nullable Item best(
            Set<Item> movable, Map<String, Long> weights, String lightest) {
        Item best = null;
        long bestGain = 0;
        for (Item item : movable) {
            long heavy = weights.getOrDefault(item.group, 0L);
            long gap = heavy - weights.getOrDefault(lightest, 0L);
            long weight = weight(item.storedBytes, 1);
            long gain = gap - Math.abs(gap - 2 * weight);
            // A move that overshoots has to narrow the gap by a fifth, or it copies much for
            // little.
            boolean worthwhile = 2 * weight <= gap || gain >= TOLERANCE * gap;
            if (gap > TOLERANCE * heavy && worthwhile && gain > bestGain) {
                best = item;
                bestGain = gain;
            }
        }
        return best;
    }
}
