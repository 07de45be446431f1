package io.lattice.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.statemachine.keyspace.Operations;
import org.junit.jupiter.api.Test;

class AppliedTotalsTest {
    private final AppliedTotals totals = new AppliedTotals();

    @Test
    void theyGrowOverSnapshotsAndGroupsThatLeave() {
        totals.poll("a", () -> new Operations(5, 1, 0));
        totals.poll("b", () -> new Operations(10, 0, 2));
        assertThat(totals.sum()).isEqualTo(new Operations(15, 1, 2));

        // A store that is made of a snapshot counts from zero.
        totals.poll("a", () -> new Operations(2, 0, 0));
        assertThat(totals.sum()).isEqualTo(new Operations(17, 1, 2));

        // "b" isn't looked at any more.
        totals.poll("a", () -> new Operations(3, 0, 0));
        assertThat(totals.sum()).isEqualTo(new Operations(18, 1, 2));
    }
}
