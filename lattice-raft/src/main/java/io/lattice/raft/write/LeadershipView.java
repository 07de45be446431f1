package io.lattice.raft.write;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Gives the proposer and the read index read-only access to this node's Raft state in one group:
/// term, leader, commit index and voters.
///
/// Thread-safe. The methods can be called at any time and take no lock, so two calls may observe
/// different leaders or terms.
public interface LeadershipView {
    /// Returns this node's Raft identity.
    String raftId();

    /// Returns this node's current term; 0 before the group runs.
    long term();

    /// Returns whether this node, as far as it knows, leads and has applied all entries of earlier
    /// terms.
    boolean isReadyLeader();

    /// Returns the leader's identity, or null if this node knows of no leader.
    @Nullable String leader();

    long committedIndex();

    /// Returns whether this node's term may confirm a leader. It may not while this node could have forgotten a later term.
    boolean mayConfirm();

    /// Returns the last index that this node, as the leader of a term, has announced to each follower. The follower may
    /// have committed that entry.
    Map<String, Long> announced(long term);

    /// Returns the current voters. During a configuration change there are two sets, and a quorum
    /// needs a majority of each.
    Voters voters();
}
