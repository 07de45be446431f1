package io.lattice.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.statemachine.apply.LogPosition;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class CommitLatchTest {
    private final List<Long> taken = new ArrayList<>();
    private long stored = 10;
    private final CommitLatch latch =
            new CommitLatch(() -> stored, committed -> taken.add(committed.index()));

    private void tell(long index) {
        latch.tell(new LogPosition(5, index));
    }

    @Test
    void whatIsOnDiskIsTakenAtOnceAndOnce() {
        tell(10);
        latch.release();

        assertThat(taken).containsExactly(10L);
    }

    @Test
    void whatIsNotYetOnDiskIsTakenWhenItIs() {
        tell(12);
        stored = 11;
        latch.release();
        assertThat(taken).isEmpty();

        stored = 12;
        latch.release();
        latch.release();

        assertThat(taken).containsExactly(12L);
    }

    @Test
    void onlyTheNewestOnDiskIsTaken() {
        tell(11);
        tell(12);
        stored = 12;

        latch.release();

        assertThat(taken).containsExactly(12L);
    }

    @Test
    void aLateNotificationDoesNotReplaceANewerOne() {
        tell(12);
        tell(11);
        tell(10);

        stored = 12;
        latch.release();

        assertThat(taken).containsExactly(10L, 12L);
    }

    @Test
    void anEntryDoesNotWaitForALaterOneToBeStored() {
        tell(11);
        tell(12);

        stored = 11;
        latch.release();

        assertThat(taken).containsExactly(11L);
    }
}
