package io.lattice.server.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.admin.PlanBalanceResponse;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BalancePlanTest {
    private static final long GB = 1L << 30;
    private static final Set<String> GROUPS = Set.of("g1", "g2", "g3");

    private static BalancePlan.Item tenant(String name, String group, long bytes) {
        return new BalancePlan.Item(name, group, bytes, true);
    }

    @Test
    void manySmallTenantsAreSpreadUntilTheGroupsAreWithinAFifth() {
        List<BalancePlan.Item> tenants =
                IntStream.range(0, 900).mapToObj(i -> tenant("t" + i, "g1", 0)).toList();

        List<PlanBalanceResponse.Move> moves = BalancePlan.of(GROUPS, tenants);

        assertThat(moves).extracting(PlanBalanceResponse.Move::getTenant).doesNotHaveDuplicates();
        assertThat(900 - moves.size()).isBetween(340, 350);
    }

    @Test
    void theTenantThatEvensOutMostIsMoved() {
        List<BalancePlan.Item> tenants =
                List.of(
                        tenant("small", "g1", GB),
                        tenant("fitting", "g1", 4 * GB),
                        tenant("large", "g1", 9 * GB),
                        tenant("other", "g2", 6 * GB));

        assertThat(BalancePlan.of(Set.of("g1", "g2"), tenants))
                .extracting(PlanBalanceResponse.Move::getTenant)
                .containsExactly("fitting");
    }

    @Test
    void aTenantStaysIfItsMoveWouldOnlyTurnTheGapAround() {
        assertThat(BalancePlan.of(GROUPS, List.of(tenant("only", "g1", 10 * GB)))).isEmpty();
    }

    @Test
    void tenantsThatMustStayAndGroupsThatTakeNoPartAreLeftAlone() {
        List<BalancePlan.Item> tenants =
                List.of(
                        new BalancePlan.Item("a", "g1", GB, false),
                        new BalancePlan.Item("b", "g1", GB, false),
                        tenant("c", "g4", GB),
                        tenant("d", "g4", GB));

        assertThat(BalancePlan.of(GROUPS, tenants)).isEmpty();
    }
}
