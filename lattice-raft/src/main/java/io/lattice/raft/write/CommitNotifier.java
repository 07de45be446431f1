package io.lattice.raft.write;

import io.lattice.statemachine.apply.LogPosition;

/// Followers hear of what is committed. Thread-safe; cheap, and never blocks.
public interface CommitNotifier {
    /// Whether the follower has `index` on disk. If so, the caller tells it that it is committed, and nobody else will.
    boolean leaveToAnswer(String raftId, long index);

    /// Has every follower told that an entry is committed, unless it was left to an answer.
    void announce(LogPosition committed);
}
