package io.lattice.gateway.maintenance;

import io.lattice.gateway.rpc.MemberIds;
import io.lattice.proto.command.ClusterMember;
import io.lattice.proto.command.PublishMember;
import io.lattice.proto.etcdserverpb.Member;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.keyspace.AgreedMembers;
import io.lattice.statemachine.mvcc.ReadView;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Who is in the cluster, as clients see it. If the members have agreed on that, they say it; else Raft's configuration does.
record MemberDirectory(GroupHandle raft) {
    /// The members of now.
    AgreedMembers members() {
        AgreedMembers agreed = raft.agreedMembers();
        return agreed.isEmpty()
                ? new AgreedMembers(raft.members().stream().map(this::of).toList())
                : agreed;
    }

    private ClusterMember of(GroupHandle.Member member) {
        return ClusterMember.newBuilder()
                .setId(MemberIds.of(AgreedMembers.NONE, member.raftId()))
                .addPeerUrls(raft.peerUrl(member.address()))
                .setLearner(member.listener())
                .setNodeId(member.nodeId())
                .build();
    }

    /// What every node has told about itself, by node id.
    Map<String, PublishMember> published() {
        try (ReadView view = raft.store().view()) {
            return view.members();
        }
    }

    /// Members as MemberList shows them, in their order. One that has never started has neither a name nor client URLs, as in etcd.
    List<Member> list(List<ClusterMember> members) {
        Map<String, PublishMember> published = published();
        return members.stream()
                .map(member -> {
                    Member.Builder listed =
                            Member.newBuilder()
                                    .setID(member.getId())
                                    .addAllPeerURLs(member.getPeerUrlsList())
                                    .setIsLearner(member.getLearner());
                    PublishMember details = published.get(member.getNodeId());
                    if (details != null) {
                        listed.setName(
                                        details.getName().isEmpty()
                                                ? member.getNodeId()
                                                : details.getName())
                                .addAllClientURLs(details.getClientUrlsList());
                    }
                    return listed.build();
                })
                .toList();
    }

    /// The Raft identities of nodes that were removed, and that Raft still has.
    List<String> leaving() {
        AgreedMembers members = members();
        return raft.members().stream()
                .filter(it -> members.ofNode(it.nodeId()).isEmpty())
                .filter(it ->
                        members.vacant().stream().noneMatch(place -> it.takes(place, members)))
                .map(GroupHandle.Member::raftId)
                .toList();
    }

    /// The Raft identity of the node that a member is; empty if Raft doesn't have it.
    Optional<String> raftIdOf(ClusterMember member) {
        AgreedMembers members = members();
        return raft.members().stream()
                .filter(it ->
                        member.getNodeId().isEmpty()
                                ? it.takes(member, members)
                                : it.nodeId().equals(member.getNodeId()))
                .map(GroupHandle.Member::raftId)
                .findFirst();
    }
}
