package io.lattice.gateway.maintenance;

import io.lattice.gateway.rpc.MemberIds;
import io.lattice.proto.command.ChangeMembersOrBuilder;
import io.lattice.proto.command.ClusterMember;
import io.lattice.proto.command.PublishMember;
import io.lattice.proto.etcdserverpb.Member;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.backup.EtcdMember;
import io.lattice.statemachine.keyspace.AgreedMembers;
import io.lattice.statemachine.mvcc.ReadView;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// Provides the cluster's membership as clients see it. The source is the agreed member list: the
/// list in the replicated state that etcd's membership calls change, and that the Raft
/// configuration then follows ([MemberChanges]). If that list is empty, as it is before the first
/// such change, the source is the Raft configuration.
record MemberDirectory(GroupHandle raft) {
    /// Returns the current members.
    AgreedMembers members() {
        AgreedMembers agreed = raft.agreedMembers();
        return agreed.isEmpty() ? inRaft() : agreed;
    }

    /// Returns the members to which a change applies.
    AgreedMembers membersBefore(ChangeMembersOrBuilder change) {
        AgreedMembers agreed = raft.agreedMembers();
        return agreed.isEmpty() ? FoundingMembers.of(inRaft(), change) : agreed;
    }

    private AgreedMembers inRaft() {
        return new AgreedMembers(raft.members().stream().map(this::of).toList());
    }

    private ClusterMember of(GroupHandle.Member member) {
        return ClusterMember.newBuilder()
                .setId(MemberIds.of(AgreedMembers.NONE, member.raftId()))
                .addPeerUrls(raft.peerUrl(member.address()))
                .setLearner(member.listener())
                .setNodeId(member.nodeId())
                .build();
    }

    /// Returns the details that each node has published about itself, by node ID.
    Map<String, PublishMember> published() {
        try (ReadView view = raft.store().view()) {
            return view.members();
        }
    }

    /// Converts members to their `MemberList` form, keeping their order. As in etcd, a member that
    /// has never started has neither a name nor client URLs.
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

    /// Lists the current members. One whose node cannot vote yet is a learner there, even if it is to become a voter.
    List<Member> listWithVotes() {
        Set<String> withoutVote =
                raft.latestMembers().stream()
                        .filter(GroupHandle.Member::listener)
                        .map(GroupHandle.Member::nodeId)
                        .collect(Collectors.toSet());
        return list(
                members().all().stream()
                        .map(member ->
                                withoutVote.contains(member.getNodeId())
                                        ? member.toBuilder().setLearner(true).build()
                                        : member)
                        .toList());
    }

    /// Returns the current members as etcd records them, in the order of their IDs.
    List<EtcdMember> asInEtcd() {
        return list(members().all()).stream()
                .map(it ->
                        new EtcdMember(
                                it.getID(),
                                it.getName(),
                                it.getPeerURLsList(),
                                it.getClientURLsList(),
                                it.getIsLearner()))
                .toList();
    }

    /// Returns the Raft IDs of nodes that were removed but are still in the Raft configuration.
    List<String> leaving() {
        AgreedMembers members = members();
        return raft.members().stream()
                .filter(it -> members.ofNode(it.nodeId()).isEmpty())
                .filter(it ->
                        members.vacant().stream().noneMatch(place -> it.takes(place, members)))
                .map(GroupHandle.Member::raftId)
                .toList();
    }

    /// Returns the Raft ID of a member's node, or empty if it is not in the Raft configuration. For a node that is
    /// refetching the data, that is the former identity, which still counts towards the quorum.
    Optional<String> raftIdOf(ClusterMember member) {
        return raftIdOf(member, raft.members());
    }

    /// Returns the identity under which a member's node is to vote.
    Optional<String> latestRaftIdOf(ClusterMember member) {
        return raftIdOf(member, raft.latestMembers());
    }

    private Optional<String> raftIdOf(ClusterMember member, List<GroupHandle.Member> present) {
        AgreedMembers members = members();
        return present.stream()
                .filter(it ->
                        member.getNodeId().isEmpty()
                                ? it.takes(member, members)
                                : it.nodeId().equals(member.getNodeId()))
                .map(GroupHandle.Member::raftId)
                .findFirst();
    }
}
