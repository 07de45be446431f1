package io.lattice.raft.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.raft.write.FakeDivision.Submitted;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// A leader whose followers are far away, and so has several entries in flight.
class ProposerOverlapTest extends ProposerFixture {
    private static final long TERM = 3;

    @BeforeEach
    void leadFromAfar() {
        standing.leads(TERM);
        proposer.measureDistanceBy(() -> TimeUnit.MINUTES.toNanos(1));
        propose("first");
        apply(sink.next().batch());
        told.clear();
    }

    private Submitted append(String key) {
        propose(key);
        Submitted entry = sink.next();
        entry.beginAppend(TERM);
        return entry;
    }

    @Test
    void anEntryStartsWhileAnotherIsInFlight() {
        Submitted a = append("a");
        Submitted b = append("b");

        apply(a.batch());
        apply(b.batch());

        assertThat(told).containsExactly("a gets a", "b gets b");
    }

    @Test
    void anEntryDoesNotOvertakeOneThatIsStillBeingSubmitted() {
        propose("a");
        Submitted a = sink.next();
        propose("b");
        assertThat(sink.poll()).isNull();

        a.beginAppend(TERM);

        assertThat(sink.next().keys()).containsExactly("b");
    }

    @Test
    void onlySoManyEntriesAreInFlight() {
        List<Submitted> entries = new ArrayList<>();
        for (int i = 0; i < Overlap.PROMPT_BATCHES_MAX; i++) {
            entries.add(append("k" + i));
        }
        propose("a");
        propose("b");
        assertThat(sink.poll()).isNull();

        apply(entries.getFirst().batch());

        assertThat(sink.next().keys()).containsExactly("a", "b");
    }

    @Test
    void afterALostLeadershipEachEntryHasItsOwnOutcome() {
        Submitted a = append("a");
        Submitted b = append("b");
        standing.follows("n2", TERM + 1);
        b.leaderLost();
        a.leaderLost();

        apply(TERM, a.batch());
        applyConfiguration(TERM + 1);

        assertThat(told).containsExactly("a gets a", "b " + ProposalFailure.LEADER_LOST);
        assertThat(peers.poll()).isNull();
    }
}
