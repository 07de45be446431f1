package io.lattice.raft.read;

import io.lattice.raft.write.ProposalFailure;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// A linearizable read that is waiting for its read index, the log index at which it may be served.
///
/// @param leaderOnly whether only this node's own leadership may confirm the read, so that it is
///     never forwarded to another leader
/// @param onArrival this leader's commit index when the read arrived, which is used if its term is
///     confirmed; null to use the index of the confirming round
/// @param confirmed receives the read index
record WaitingRead(
        long deadlineNanos,
        boolean leaderOnly,
        @Nullable Committed onArrival,
        LongConsumer confirmed,
        Consumer<ProposalFailure> failed) {
    /// A leader's commit index, together with the term in which it was read.
    record Committed(long term, long index) {}

    /// Passes the read index to the callback.
    ///
    /// @param term the term that the round has confirmed; 0 if the round asked another node as the
    ///     leader
    void confirm(long term, long index) {
        confirmed.accept(onArrival != null && onArrival.term == term ? onArrival.index : index);
    }

    boolean isLate(long nowNanos) {
        return nowNanos - deadlineNanos >= 0;
    }
}
