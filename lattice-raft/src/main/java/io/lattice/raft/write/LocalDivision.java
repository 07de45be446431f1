package io.lattice.raft.write;

import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.raft.BatchMessage;

/// Gives the proposer access to the local Ratis division, which is this node's instance of one Raft
/// group. Thread-safe.
public interface LocalDivision {
    /// A callback that reports that submitting a batch to Ratis has failed, so the proposer must
    /// not count on the batch being applied.
    interface Failed {
        /// Receives the cause of the failure. Called once.
        ///
        /// @param full whether Ratis refused the batch for lack of capacity
        void accept(Throwable cause, boolean full);
    }

    /// Submits a batch while this node is the leader.
    ///
    /// @param failed called at most once, on any thread
    void submit(BatchMessage message, Failed failed);

    /// Lets the division apply its log up to `position`, which a leader has reported as committed,
    /// as soon as it has that entry on disk. Does nothing if this node is no longer a follower.
    void committed(LogPosition position);

    /// Lets the division commit and apply its log up to an entry that a leader has announced, as far as it has acknowledged
    /// the log to that leader.
    void announced(LogPosition stored);
}
