package io.lattice.gateway.rpc;

import io.lattice.proto.command.ClusterMember;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.keyspace.AgreedMembers;

/// Maps a member's Raft ID to the numeric member ID that etcd clients see. The result is the ID in
/// the replicated member list if the member is listed there, and otherwise a hash of the Raft ID.
public final class MemberIds {
    private MemberIds() {}

    /// Returns the member ID of a member of the group.
    ///
    /// @param raftId the member's Raft ID
    public static long of(GroupHandle raft, String raftId) {
        return of(raft.agreedMembers(), raftId);
    }

    /// Returns the member ID for a Raft ID, using the given member list.
    public static long of(AgreedMembers agreed, String raftId) {
        return agreed.ofNode(GroupHandle.Member.nodeOf(raftId))
                .map(ClusterMember::getId)
                .orElseGet(() -> Headers.id(raftId));
    }
}
