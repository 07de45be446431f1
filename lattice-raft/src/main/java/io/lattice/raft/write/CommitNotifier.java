package io.lattice.raft.write;

import io.lattice.statemachine.apply.LogPosition;

/// Notifies followers that a log entry is committed, so that they can apply it without waiting for
/// the next entry or heartbeat. Thread-safe; the methods are cheap and never block.
public interface CommitNotifier {
    /// Returns whether the follower has `index` on disk. If it has, the caller must report the
    /// commit in its response to the follower's forwarded proposal, because no separate
    /// notification will be sent.
    boolean leaveToAnswer(String raftId, long index);

    /// Notifies every follower that an entry is committed, except those for which [#leaveToAnswer]
    /// has left that to a response.
    void tellAll(LogPosition committed);
}
