package io.lattice.raft.member;

import com.google.common.net.HostAndPort;
import io.lattice.raft.write.Durability;
import io.lattice.statemachine.backup.RestoredState;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/// A Raft group as this node is to have it.
///
/// @param name for people
/// @param id the same on all its members
/// @param peers its voters by the configuration or the manifest, by their node ids
/// @param listeners the nodes that have its data and don't vote
/// @param fixed whether its voters are in the configuration of every node, and not in a manifest that may change while the group is founded
/// @param existing whether others have founded it: a node without data joins, and founds nothing
/// @param durability when writes are acknowledged
public record GroupSettings(
        String name,
        UUID id,
        List<PeerAddress> peers,
        List<PeerAddress> listeners,
        boolean fixed,
        boolean existing,
        Durability durability) {
    public GroupSettings {
        peers = List.copyOf(peers);
        listeners = List.copyOf(listeners);
    }

    /// A group that its members found if nobody has.
    public GroupSettings(
            String name,
            UUID id,
            List<PeerAddress> peers,
            List<PeerAddress> listeners,
            boolean fixed,
            Durability durability) {
        this(name, id, peers, listeners, fixed, false, durability);
    }

    /// A group of voters only, which may change.
    public GroupSettings(String name, UUID id, List<PeerAddress> peers) {
        this(name, id, peers, List.of(), false, Durability.QUORUM);
    }

    /// A member and where its Raft port is.
    public record PeerAddress(String nodeId, String host, int port) {
        /// Reads what [#hostPort()] gives.
        static PeerAddress of(String nodeId, String hostPort) {
            HostAndPort address = HostAndPort.fromString(hostPort);
            return new PeerAddress(nodeId, address.getHost(), address.getPort());
        }

        String hostPort() {
            return HostAndPort.fromParts(host, port).toString();
        }
    }

    /// The same with one member only.
    GroupSettings withOnly(PeerAddress member, boolean listener) {
        return new GroupSettings(
                name,
                id,
                listener ? List.of() : List.of(member),
                listener ? List.of(member) : List.of(),
                fixed,
                existing,
                durability);
    }

    /// Where a member's Raft port is, "host:port"; empty if it is no member.
    String addressOf(String nodeId) {
        return members().stream()
                .filter(member -> member.nodeId().equals(nodeId))
                .findFirst()
                .map(PeerAddress::hostPort)
                .orElse("");
    }

    /// Returns the place of a node that asks to join in a role. Where the members are fixed, a node that
    /// was renamed is found by its address.
    ///
    /// @param address "host:port" by the node's own configuration
    Optional<PeerAddress> placeOf(String nodeId, String address, boolean listener) {
        List<PeerAddress> places = listener ? listeners : peers;
        return new ConfiguredPeers(places)
                .address(nodeId)
                .or(() ->
                        places.stream()
                                .filter(place ->
                                        fixed && place.hostPort().equalsIgnoreCase(address))
                                .findFirst());
    }

    /// Voters and listeners.
    List<PeerAddress> members() {
        return Stream.concat(peers.stream(), listeners.stream()).toList();
    }

    /// The voters' node ids, in order.
    public List<String> voters() {
        return nodeIds(false);
    }

    /// The node ids that are to be members in one role, in order.
    List<String> nodeIds(boolean listener) {
        return (listener ? listeners : peers).stream().map(PeerAddress::nodeId).sorted().toList();
    }

    /// Whether a node is to be a listener.
    boolean listens(String nodeId) {
        return listeners.stream().anyMatch(p -> p.nodeId().equals(nodeId));
    }

    /// Returns the restored state that the group's log would begin with.
    RestoredState restoredState(NodeSettings node) {
        Path store = storeDirectory(node.dataDirectory());
        return id.equals(node.clusterId())
                ? new RestoredState(node.dataDirectory(), store)
                : RestoredState.ofFurtherGroup(node.dataDirectory(), store);
    }

    /// Where the group's state is below a node's data directory.
    public Path storeDirectory(Path dataDirectory) {
        return storeDirectory(dataDirectory, id);
    }

    public static Path storeDirectory(Path dataDirectory, UUID group) {
        return dataDirectory.resolve("groups").resolve(group.toString());
    }
}
