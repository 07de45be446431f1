package io.lattice.raft.member;

import com.google.common.net.HostAndPort;
import io.lattice.proto.command.ClusterMember;
import io.lattice.proto.peer.JoinRequest;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.peer.RaftId;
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

/// Which member a node is to become that asks for it, if the cluster itself keeps who its members are. The node knows neither its role nor
/// whether it was added.
///
/// @param request the node's, with the role that was agreed
/// @param group with this member only
/// @param refusal why it has no place; empty if it has one
public record AgreedPlace(JoinRequest request, GroupSettings group, String refusal) {
    private static final Logger LOG = LoggerFactory.getLogger(AgreedPlace.class);

    /// Looks for a node's place.
    public static AgreedPlace of(AgreedMembers agreed, JoinRequest request, GroupSettings group) {
        String raftId = request.getRaftId();
        String nodeId = RaftId.parse(raftId).node();
        String address = request.getAddress();
        Optional<ClusterMember> place = agreed.placeOf(nodeId, raftId, address);
        if (place.isEmpty()) {
            return new AgreedPlace(
                    request,
                    group,
                    "no member was added for node %s at %s: found the members %s; add one with this peer URL"
                            .formatted(nodeId, address, describe(agreed)));
        }
        ClusterMember member = place.get();
        String known = member.getNodeId().isEmpty() ? address : AgreedMembers.addressOf(member);
        if (!known.equalsIgnoreCase(address) && agreed.vacantFor(raftId, address).isPresent()) {
            return new AgreedPlace(
                    request,
                    group,
                    "the node id %s is that of the member at %s: found it at %s too; give this node another cluster.node_id, or remove that member"
                            .formatted(nodeId, known, address));
        }
        return new AgreedPlace(
                request.toBuilder().setListener(member.getLearner()).build(),
                group.withOnly(PeerAddress.of(nodeId, known), member.getLearner()),
                "");
    }

    /// A node's address as somebody wrote it who added a member there: a name and a number may be the same machine. Waits for the name
    /// service. Who really is at the address is asked later.
    ///
    /// @return the given one if no member was added there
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
