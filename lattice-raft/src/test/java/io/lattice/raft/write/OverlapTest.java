package io.lattice.raft.write;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class OverlapTest {
    private static final long MS = 1_000_000;

    private final Overlap overlap = new Overlap();

    private void end(int batches, long nanos) {
        for (int i = 0; i < batches; i++) {
            overlap.ended(nanos);
        }
    }

    @Test
    void aBusyLeadersEntriesForNearFollowersNeverOverlapHoweverSlowTheyAre() {
        end(1_000, 50 * MS);

        assertThat(overlap.spacing(MS / 5)).isEqualTo(Overlap.NEVER);
    }

    @Test
    void entriesForFarFollowersAreSpacedByTheirTimeWithoutTheRoundTrip() {
        end(1_000, 16 * MS);

        assertThat(overlap.spacing(10 * MS)).isEqualTo(6 * MS);
        assertThat(overlap.spacing(16 * MS)).isEqualTo(16 * MS / Overlap.BATCHES_MAX);
    }

    @Test
    void aBusyFollowersProposalsOverlapOnlyWhileEvenTheFastestIsSlow() {
        end(1_000, 16 * MS);
        assertThat(overlap.proposalSpacing()).isEqualTo(16 * MS / Overlap.BATCHES_MAX);

        end(1, MS);
        end(100, 16 * MS);
        assertThat(overlap.proposalSpacing()).isEqualTo(Overlap.NEVER);

        end(1_000, 16 * MS);
        assertThat(overlap.proposalSpacing()).isNotEqualTo(Overlap.NEVER);
    }

    @Test
    void aLargeBatchIsInFlightAlone() {
        assertThat(Overlap.hasRoom(0, 1, Overlap.BYTES_MAX - 1)).isTrue();
        assertThat(Overlap.hasRoom(0, 1, Overlap.BYTES_MAX)).isFalse();
    }
}
