package io.lattice.raft.write;

import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.raft.BatchMessage;

/// This node's division, as the proposer needs it. Thread-safe.
public interface LocalDivision {
    /// Told that a batch won't be answered by being applied.
    interface Failed {
        /// Says why, once.
        ///
        /// @param full whether it was refused for want of room
        void accept(Throwable cause, boolean full);
    }

    /// Submits a batch, as its leader.
    ///
    /// @param failed called at most once, on any thread
    void submit(BatchMessage message, Failed failed);

    /// Lets it apply its log up to `position`, which a leader calls committed, as soon as it has that on disk. Does nothing if it is no
    /// follower any more.
    void committed(LogPosition position);
}
