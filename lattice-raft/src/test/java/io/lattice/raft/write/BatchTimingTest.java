package io.lattice.raft.write;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class BatchTimingTest {
    private static final long WAIT_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(2);

    private final long now = System.nanoTime();
    private final BatchTiming timing = new BatchTiming(new Backlogs(now), WAIT_NANOS_MAX, now);

    private void batch(int commands) {
        timing.began(commands, commands);
        timing.entryEnded(now, now);
    }

    private void assertThatNothingWaits() {
        assertThat(timing.nanosToWait(1, now)).isZero();
        assertThat(timing.entrySpacing(1, 0)).isZero();
        assertThat(timing.proposalSpacing(0)).isZero();
    }

    @Test
    void fewCommandsNeverWait() {
        for (int i = 0; i < 100; i++) {
            batch(BatchTiming.BUSY_COMMANDS - 1);
            assertThatNothingWaits();
        }
    }

    @Test
    void aBusyNodeSendsOneFullBatchAtATime() {
        batch(40);

        assertThat(timing.nanosToWait(1, now)).isEqualTo(WAIT_NANOS_MAX);
        assertThat(timing.nanosToWait(40, now)).isZero();
        assertThat(timing.entrySpacing(1, 0)).isEqualTo(Overlap.NEVER);
        assertThat(timing.proposalSpacing(0)).isEqualTo(Overlap.NEVER);
    }

    @Test
    void smallBatchesInFlightAddUp() {
        timing.began(1, BatchTiming.BUSY_COMMANDS);

        assertThat(timing.proposalSpacing(0)).isEqualTo(Overlap.NEVER);
    }

    @Test
    void aBurstOfAnySizeIsSoonForgotten() {
        batch(4_096);

        for (int i = 0; i <= BatchTiming.BUSY_COMMANDS; i++) {
            batch(1);
        }

        assertThatNothingWaits();
    }

    @Test
    void nearFollowersGetNoThirdEntry() {
        assertThat(timing.entrySpacing(BatchTiming.LIGHT_ENTRIES_MAX, 0)).isEqualTo(Overlap.NEVER);
    }

    @Test
    void commandsStayQueuedBehindAnOverdueBatch() {
        assertThat(timing.entrySpacing(1, BatchTiming.OVERDUE_NANOS)).isEqualTo(Overlap.NEVER);
        assertThat(timing.proposalSpacing(BatchTiming.OVERDUE_NANOS)).isEqualTo(Overlap.NEVER);
    }

    @Test
    void travellingIsNeitherLoadNorDelay() {
        long travel = TimeUnit.MILLISECONDS.toNanos(30);
        timing.measureDistanceBy(() -> travel);
        timing.entryEnded(now - travel - travel / 10, now);

        timing.began(1, 5 * BatchTiming.BUSY_COMMANDS);
        assertThat(timing.entrySpacing(Overlap.BATCHES_MAX, travel)).isZero();
        assertThat(timing.proposalSpacing(travel)).isZero();
        assertThat(timing.proposalSpacing(3 * travel)).isPositive();

        timing.began(1, 20 * BatchTiming.BUSY_COMMANDS);
        assertThat(timing.entrySpacing(1, 0)).isPositive();
    }

    @Test
    void slowMembersGetNoThirdEntryAtOnceEvenAtADistance() {
        long travel = TimeUnit.MILLISECONDS.toNanos(2);
        timing.measureDistanceBy(() -> travel);
        timing.entryEnded(now - 8 * travel, now);

        assertThat(timing.entrySpacing(1, 0)).isZero();
        assertThat(timing.entrySpacing(BatchTiming.LIGHT_ENTRIES_MAX, 0)).isPositive();
    }

    @Test
    void whatWasRefusedIsNotSentAgainAtOnce() {
        timing.retryLater(now);

        assertThat(timing.nanosToWait(100, now)).isEqualTo(BatchTiming.RETRY_NANOS);
        assertThat(timing.nanosToWait(100, now + BatchTiming.RETRY_NANOS)).isZero();
    }
}
