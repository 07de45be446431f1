package io.lattice.statemachine.keyspace;

import io.lattice.proto.command.ClusterMember;
import io.lattice.proto.command.ClusterMembers;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The replicated member list of a cluster that runs without a control plane (the optional service
/// that otherwise manages the nodes). The list is empty until the first membership change. Until
/// then, the nodes' configurations define the members.
///
/// @param all the members, sorted by id
public record AgreedMembers(List<ClusterMember> all) {
    /// The empty list of a cluster whose membership has never changed.
    public static final AgreedMembers NONE = new AgreedMembers(List.of());

    private static final String SCHEME_END = "://";

    public AgreedMembers {
        all =
                all.stream()
                        .sorted(Comparator.comparing(ClusterMember::getId, Long::compareUnsigned))
                        .toList();
    }

    /// Returns whether the list is empty, so that the nodes' configurations still define the
    /// members.
    public boolean isEmpty() {
        return all.isEmpty();
    }

    /// Returns the list as the protobuf message that is stored.
    public ClusterMembers encode() {
        return ClusterMembers.newBuilder().addAllMembers(all).build();
    }

    /// Returns the member with the given id, if there is one.
    public Optional<ClusterMember> find(long id) {
        return all.stream().filter(member -> member.getId() == id).findFirst();
    }

    /// Returns the member that the given node runs as, if there is one.
    public Optional<ClusterMember> ofNode(String nodeId) {
        return all.stream().filter(member -> member.getNodeId().equals(nodeId)).findFirst();
    }

    /// Returns the vacant members: those that were added, but that no node has started as yet.
    public List<ClusterMember> vacant() {
        return all.stream().filter(member -> member.getNodeId().isEmpty()).toList();
    }

    /// Returns the member that a node runs as, or else the vacant member that the node may start
    /// as.
    ///
    /// @param raftId the node's Raft identity
    /// @param address the address of the node's Raft port, as "host:port"
    public Optional<ClusterMember> placeOf(String nodeId, String raftId, String address) {
        return ofNode(nodeId).or(() -> vacantFor(raftId, address));
    }

    /// Returns the vacant member that has the address among its peer URLs. A member does not match
    /// if it lists `raftId` as the identity of a removed node.
    public Optional<ClusterMember> vacantFor(String raftId, String address) {
        return vacant().stream()
                .filter(member -> !member.getFormerList().contains(raftId))
                .filter(member -> addressesOf(member).stream().anyMatch(address::equalsIgnoreCase))
                .findFirst();
    }

    /// Returns the address of a member's Raft port, as "host:port".
    public static String addressOf(ClusterMember member) {
        return member.getRaftAddress().isEmpty()
                ? addressesOf(member).getFirst()
                : member.getRaftAddress();
    }

    /// Returns the possible addresses of a member's Raft port: its peer URLs without their scheme.
    public static List<String> addressesOf(ClusterMember member) {
        return member.getPeerUrlsList().stream()
                .map(url -> url.substring(url.indexOf(SCHEME_END) + SCHEME_END.length()))
                .toList();
    }

    /// Returns a copy with the member added. It replaces any member that has the same id.
    public AgreedMembers with(ClusterMember member) {
        return new AgreedMembers(
                Stream.concat(without(member.getId()).all.stream(), Stream.of(member)).toList());
    }

    /// Returns a copy without the member that has the given id.
    public AgreedMembers without(long id) {
        return new AgreedMembers(all.stream().filter(member -> member.getId() != id).toList());
    }
}
