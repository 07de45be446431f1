package io.lattice.raft.read;

import io.lattice.raft.write.ProposalFailure;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// A linearizable read that is waiting for its read index, the log index at which it may be served.
///
/// @param leaderOnly whether only this node's own leadership may confirm the read, so that it is
///     never forwarded to another leader
/// @param confirmed receives the read index
record WaitingRead(
        long deadlineNanos,
        boolean leaderOnly,
        LongConsumer confirmed,
        Consumer<ProposalFailure> failed) {
    boolean isLate(long nowNanos) {
        return nowNanos - deadlineNanos >= 0;
    }
}
