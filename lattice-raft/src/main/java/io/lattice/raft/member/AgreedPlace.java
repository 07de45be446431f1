package io.lattice.raft.member;

import com.google.common.net.HostAndPort;
import io.lattice.proto.command.ClusterMember;
import io.lattice.proto.peer.JoinRequest;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.peer.RaftId;
import io.lattice.raft.ratis.MemberSet;
import io.lattice.statemachine.keyspace.AgreedMembers;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The result of matching a joining node to an entry in the cluster's replicated member list. It is
/// used when the cluster itself stores its members, as with `etcdctl member add`. The joining node
/// knows neither its role nor whether a member was added for it, so both are looked up in that
/// list.
///
/// @param request the node's join request, with the role that the member list assigns to it
/// @param group the group's settings, reduced to the matched member; unchanged if the node is
///     refused
/// @param refusal the reason why the node may not join; empty if it may
public record AgreedPlace(JoinRequest request, GroupSettings group, String refusal) {
    private static final Logger LOG = LoggerFactory.getLogger(AgreedPlace.class);

    /// Finds the entry of the member list that belongs to a joining node.
    public static AgreedPlace of(AgreedMembers agreed, JoinRequest request, GroupSettings group) {
        String raftId = request.getRaftId();
        String nodeId = RaftId.parse(raftId).node();
        String address = request.getAddress();
        Optional<ClusterMember> place = agreed.placeOf(nodeId, raftId, address);
        if (place.isEmpty()) {
            return new AgreedPlace(
                    request,
                    group,
                    "no member was added for node %s at %s (the members are %s): run `etcdctl member add` with this node's peer URL"
                            .formatted(nodeId, address, describe(agreed)));
        }
        ClusterMember member = place.get();
        String known = member.getNodeId().isEmpty() ? address : AgreedMembers.addressOf(member);
        if (!known.equalsIgnoreCase(address) && agreed.vacantFor(raftId, address).isPresent()) {
            return new AgreedPlace(
                    request,
                    group,
                    "the node ID %s already belongs to the member at %s: give the node at %s another cluster.node_id, or remove that member"
                            .formatted(nodeId, known, address));
        }
        return new AgreedPlace(
                request.toBuilder().setListener(member.getLearner()).build(),
                group.withOnly(PeerAddress.of(nodeId, known), member.getLearner()),
                "");
    }

    /// Returns whether an identity that is out of the Raft configuration has lost its place for good. That includes one whose
    /// node id another machine has taken over.
    ///
    /// @param address the node's own address, or empty from a node that has the group open
    public static boolean isRemoved(
            AgreedMembers agreed, MemberSet members, String raftId, String address) {
        String nodeId = RaftId.parse(raftId).node();
        return !agreed.isEmpty()
                && (agreed.placeOf(nodeId, raftId, address).isEmpty()
                        || members.hasNodeElsewhere(nodeId, address));
    }

    /// Returns a node's address as it was spelled when a member was added for it. The spellings may
    /// differ, because a host name and an IP address can denote the same machine. Blocks on DNS
    /// lookups. The identity of the node at that address is verified later.
    ///
    /// @return the given address if no member was added there
    public static String addedAs(AgreedMembers agreed, String address) {
        HostAndPort asked = HostAndPort.fromString(address);
        Set<InetAddress> machine = machine(asked);
        return agreed.vacant().stream()
                .flatMap(member -> AgreedMembers.addressesOf(member).stream())
                .filter(known -> {
                    HostAndPort added = HostAndPort.fromString(known);
                    return added.getPortOrDefault(0) == asked.getPortOrDefault(0)
                            && !Collections.disjoint(machine(added), machine);
                })
                .findFirst()
                .orElse(address);
    }

    private static Set<InetAddress> machine(HostAndPort address) {
        try {
            return new HashSet<>(List.of(InetAddress.getAllByName(address.getHost())));
        } catch (UnknownHostException e) {
            LOG.debug("{} is no machine", address, e);
            return Set.of();
        }
    }

    private static String describe(AgreedMembers agreed) {
        return agreed.all().stream()
                .map(member ->
                        (member.getNodeId().isEmpty() ? "(not started)" : member.getNodeId())
                                + "="
                                + AgreedMembers.addressOf(member))
                .toList()
                .toString();
    }
}
