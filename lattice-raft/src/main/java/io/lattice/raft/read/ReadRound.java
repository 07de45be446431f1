package io.lattice.raft.read;

import java.util.ArrayList;
import java.util.List;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// One round of the read index protocol: an attempt to find a read index for a batch of reads.
final class ReadRound {
    List<WaitingRead> waiters; // guarded by ReadIndex's lock until done
    final long beganNanos;

    /// Whether the index should leave out announced entries that no follower has stored ([ApplyStall]).
    final boolean exact;

    volatile boolean done;

    /// Null if there was no leader to ask.
    volatile @Nullable Inquiry inquiry;

    private final ObjLongConsumer<ReadRound> confirmed;

    /// @param confirmed receives the read index, possibly more than once
    ReadRound(
            List<WaitingRead> waiters,
            long beganNanos,
            boolean exact,
            ObjLongConsumer<ReadRound> confirmed) {
        this.waiters = waiters;
        this.beganNanos = beganNanos;
        this.exact = exact;
        this.confirmed = confirmed;
    }

    void confirm(long index) {
        confirmed.accept(this, index);
    }

    void tick(long nowNanos) {
        Inquiry running = inquiry;
        if (running != null) {
            running.tick(nowNanos);
        }
    }

    /// Returns whether the round can no longer succeed.
    boolean isOver() {
        Inquiry running = inquiry;
        return running == null || running.isOver();
    }

    List<WaitingRead> removeIf(Predicate<WaitingRead> which) {
        List<WaitingRead> removed = new ArrayList<>();
        List<WaitingRead> kept = new ArrayList<>(waiters.size());
        for (WaitingRead waiter : waiters) {
            (which.test(waiter) ? removed : kept).add(waiter);
        }
        waiters = kept;
        return removed;
    }
}
