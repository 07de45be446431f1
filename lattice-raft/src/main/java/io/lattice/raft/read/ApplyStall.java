package io.lattice.raft.read;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Keeps reads from waiting for an announced entry that is not going to be committed soon. The followers' disks may hang, or
/// a new leader may have overwritten the entry and stay idle.
///
/// If reads wait while nothing is applied, it asks for another read index, which serves all reads that preceded the question.
/// Until an entry is applied again, this node asks for *exact* indexes, which leave out what no follower has stored.
///
/// Thread-safe, but one thread at a time calls [#tick].
final class ApplyStall {
    static final long PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final ApplyWait applyWait;
    private final Consumer<WaitingRead> rounds;
    private volatile long stalledAt = Long.MIN_VALUE;
    private volatile boolean asking;

    // What the last tick saw.
    private boolean waiting;
    private long seenApplied;
    private long sinceNanos;

    /// @param rounds finds a read index
    ApplyStall(ApplyWait applyWait, Consumer<WaitingRead> rounds) {
        this.applyWait = applyWait;
        this.rounds = rounds;
    }

    boolean isStalled() {
        return stalledAt == applyWait.applied();
    }

    void tick(long nowNanos) {
        long applied = applyWait.applied();
        boolean waited = waiting;
        waiting = applyWait.hasReads();
        if (asking || applied != seenApplied || !waited || !waiting) {
            seenApplied = applied;
            sinceNanos = nowNanos;
        } else if (nowNanos - sinceNanos >= PATIENCE_NANOS) {
            stalledAt = applied;
            sinceNanos = nowNanos;
            asking = true;
            long mark = applyWait.mark();
            rounds.accept(
                    new WaitingRead(
                            nowNanos + TIMEOUT_NANOS,
                            false,
                            index -> {
                                asking = false;
                                applyWait.lower(mark, index);
                            },
                            _ -> asking = false));
        }
    }
}
