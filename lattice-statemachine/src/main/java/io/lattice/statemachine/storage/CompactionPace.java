package io.lattice.statemachine.storage;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Decides how long a compaction of the history pauses between two batches. While clients write, it
/// works for a quarter of the time, so that it does not compete with them for processors and disks.
/// Without writes, it does not pause. The pauses have no effect on what is stored.
///
/// Used by the compactor's thread only.
public final class CompactionPace {
    private static final int PAUSE_PER_WORK = 3;

    /// The longest pause, which bounds what a rare write costs.
    static final long PAUSE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

    private final LongSupplier writes;
    private long writesSeen;
    private long beganNanos;
    private long workedNanos;

    /// Creates the pace of one compaction.
    ///
    /// @param writes supplies a number that changes with each write of a client
    public CompactionPace(LongSupplier writes) {
        this.writes = writes;
        this.writesSeen = writes.getAsLong();
    }

    /// Records that a batch begins.
    public void began() {
        beganNanos = System.nanoTime();
    }

    /// Records that the batch has ended, and returns the nanoseconds to pause before the next one.
    public long ended() {
        return pauseAfter(System.nanoTime() - beganNanos);
    }

    /// Records how long a batch took, and returns the nanoseconds to pause before the next one.
    long pauseAfter(long batchNanos) {
        workedNanos += batchNanos;
        long now = writes.getAsLong();
        if (now == writesSeen) {
            return 0;
        }
        long pause = Math.min(PAUSE_NANOS_MAX, PAUSE_PER_WORK * workedNanos);
        writesSeen = now;
        workedNanos = 0;
        return pause;
    }
}
