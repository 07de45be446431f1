package io.lattice.raft.read;

import io.lattice.raft.write.ProposalFailure;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// A read that waits for an index that it may be served at.
///
/// @param leaderOnly whether only this node's own leadership counts
/// @param onArrival what this node knew to be committed when the read came, if that counts
/// @param confirmed is given the index
record WaitingRead(
        long deadlineNanos,
        boolean leaderOnly,
        @Nullable Committed onArrival,
        LongConsumer confirmed,
        Consumer<ProposalFailure> failed) {
    /// A commit index of a leader, and its term.
    record Committed(long term, long index) {}

    /// @param term that the round has confirmed, 0 if it has asked another leader
    void confirm(long term, long index) {
        confirmed.accept(onArrival != null && onArrival.term == term ? onArrival.index : index);
    }

    boolean isLate(long nowNanos) {
        return nowNanos - deadlineNanos >= 0;
    }
}
