package io.lattice.raft.read;

import io.lattice.raft.write.LeadershipView;
import java.util.Map;

/// A ready leader's bound on what any member has applied. A follower commits only what the leader has committed or
/// announced to it, and only what it has stored.
///
/// @param announced the last index that was announced to each follower
record CoveringIndex(long committed, Map<String, Long> announced) {
    /// Reads the bound. The leader must still have the term afterwards.
    static CoveringIndex of(LeadershipView raft, long term) {
        return new CoveringIndex(raft.committedIndex(), raft.announced(term));
    }

    /// Returns the bound.
    ///
    /// @param stored the last index on the disks of some followers, which they have reported since the bound was read
    long given(Map<String, Long> stored) {
        long index = committed;
        for (Map.Entry<String, Long> told : announced.entrySet()) {
            long reached = stored.getOrDefault(told.getKey(), Long.MAX_VALUE);
            index = Math.max(index, Math.min(told.getValue(), reached));
        }
        return index;
    }
}
