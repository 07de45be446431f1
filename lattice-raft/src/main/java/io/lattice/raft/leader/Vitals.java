package io.lattice.raft.leader;

import io.lattice.raft.ratis.Follower;
import io.lattice.raft.write.Voters;
import java.util.List;

/// The health readings of one Raft group member at one instant, which the [Watchdog] evaluates.
///
/// @param leads whether this node is the leader, ready or not
/// @param term the latest term that this node has seen
/// @param termStored whether that term is on disk
/// @param log the log's progress indexes
/// @param workedMs the CPU time that the apply thread has used, in milliseconds
/// @param refusedNanos how long Ratis has rejected every entry for lack of capacity although none
///     is in flight
/// @param voters the current voters
/// @param listeners the current listeners (learners)
/// @param followers the followers as the leader knows them; may include former members, and may be
///     outdated at the very start of a term
record Vitals(
        boolean leads,
        long term,
        boolean termStored,
        Log log,
        long workedMs,
        long refusedNanos,
        Voters voters,
        List<String> listeners,
        List<Follower> followers) {

    /// Returns whether a node is a voter or a listener, and so should receive entries.
    boolean isMember(String raftId) {
        return voters.contains(raftId) || listeners.contains(raftId);
    }

    /// The progress indexes of the Raft log. Each is -1 if there is no such entry.
    ///
    /// @param start the first index in the log
    /// @param last the last index in the log
    /// @param flushed the last index on disk
    /// @param committed the last index known to be committed
    /// @param applied the last index applied to the state
    record Log(long start, long last, long flushed, long committed, long applied) {}
}
