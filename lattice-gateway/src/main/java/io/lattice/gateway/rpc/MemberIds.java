package io.lattice.gateway.rpc;

import io.lattice.proto.command.ClusterMember;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.keyspace.AgreedMembers;

/// Which id clients know a member by: the one that was agreed, and else one that follows from its Raft identity.
public final class MemberIds {
    private MemberIds() {}

    /// The id of a group's member.
    ///
    /// @param raftId its Raft identity
    public static long of(GroupHandle raft, String raftId) {
        return of(raft.agreedMembers(), raftId);
    }

    /// The same among these members.
    public static long of(AgreedMembers agreed, String raftId) {
        return agreed.ofNode(GroupHandle.Member.nodeOf(raftId))
                .map(ClusterMember::getId)
                .orElseGet(() -> Headers.id(raftId));
    }
}
