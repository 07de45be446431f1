package io.lattice.server.placement;

import io.grpc.StatusRuntimeException;
import io.lattice.proto.admin.PlanBalanceResponse;
import io.lattice.proto.admin.TenantStatus;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.proto.peer.GroupState;
import io.lattice.statemachine.keyspace.FeatureLevel;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Balances the tenants over the groups by [BalancePlan]. It leaves alone the default tenant, tenants
/// that have moved within the last hour, and tenants whose last move has failed. It never creates a
/// group.
///
/// The methods block, and throw [StatusRuntimeException]. Thread-safe.
public final class Balancer {
    private static final Logger LOG = LoggerFactory.getLogger(Balancer.class);
    private static final Duration REST = Duration.ofHours(1);

    private final TenantListing listing;
    private final MoveRequests moves;
    private final String defaultTenant;

    public Balancer(TenantListing listing, MoveRequests moves, String defaultTenant) {
        this.listing = listing;
        this.moves = moves;
        this.defaultTenant = defaultTenant;
    }

    /// Returns the moves that would balance the groups.
    public PlanBalanceResponse plan() throws InterruptedException {
        return plan(listing.survey());
    }

    private PlanBalanceResponse plan(TenantListing.Survey survey) {
        Set<String> ready = new TreeSet<>(survey.groups().keySet());
        survey.groups()
                .forEach((name, state) -> {
                    if (state.getFeatureLevel() < FeatureLevel.TENANTS) {
                        ready.remove(name);
                    }
                });
        long rested = Instant.now().minus(REST).getEpochSecond();
        List<BalancePlan.Item> items = new ArrayList<>();
        for (TenantStatus tenant : survey.tenants()) {
            TenantDocument document = tenant.getDocument();
            TenantStatus.State state = tenant.getState();
            items.add(
                    new BalancePlan.Item(
                            tenant.getName(),
                            document.getMoveTo().isEmpty()
                                    ? document.getGroup()
                                    : document.getMoveTo(),
                            tenant.getStoredBytes(),
                            (state == TenantStatus.State.SERVING
                                            || state == TenantStatus.State.SUSPENDED)
                                    && !tenant.getName().equals(defaultTenant)
                                    && document.getMoveFailure().isEmpty()
                                    && document.getMovedSecond() <= rested));
        }
        return PlanBalanceResponse.newBuilder()
                .addAllMoves(BalancePlan.of(ready, items))
                .addAllSkippedGroups(
                        survey.allGroups().stream()
                                .filter(group -> !ready.contains(group))
                                .toList())
                .build();
    }

    /// Starts the next move, unless one is running. A move whose source or target does not respond is not
    /// waited for, and a group that refuses a move is left out.
    public void step() throws InterruptedException {
        TenantListing.Survey survey = listing.survey();
        if (survey.tenants().stream()
                .anyMatch(it ->
                        it.getState() == TenantStatus.State.MOVING
                                && survey.groups().containsKey(it.getDocument().getMoveTo()))) {
            return;
        }
        Map<String, GroupState> candidates = new HashMap<>(survey.groups());
        while (true) {
            List<PlanBalanceResponse.Move> planned =
                    plan(new TenantListing.Survey(survey.tenants(), candidates, survey.allGroups()))
                            .getMovesList();
            if (planned.isEmpty()) {
                return;
            }
            PlanBalanceResponse.Move move = planned.getFirst();
            try {
                var _ = moves.start(move.getTenant(), move.getTo());
                LOG.info("balancing moves tenant {} to group {}", move.getTenant(), move.getTo());
                return;
            } catch (StatusRuntimeException e) {
                LOG.warn(
                        "automatic balancing cannot move tenant {}: {} (the tenant stays in its group, and balancing goes on; no action is needed unless this repeats)",
                        move.getTenant(),
                        e.getMessage());
                candidates.remove(move.getTo());
            }
        }
    }
}
