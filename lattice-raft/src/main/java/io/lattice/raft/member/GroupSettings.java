package io.lattice.raft.member;

import com.google.common.net.HostAndPort;
import io.lattice.raft.write.Durability;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.storage.FileTrees;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/// The desired configuration of one Raft group, as this node knows it.
///
/// @param name the human-readable name
/// @param id the group's id, the same on all members
/// @param peers the voters, according to the node's configuration or the manifest (the control
///     plane's description of the cluster)
/// @param listeners the members that replicate the group's data and do not vote
/// @param fixed whether the voters are listed in every node's configuration, rather than in a
///     manifest that may change while the group is being founded (bootstrapped)
/// @param existing whether other nodes have already founded the group; a node without data then
///     joins it and never founds it
/// @param unanimous whether founding the group needs all voters, even if they are fixed
/// @param durability when writes are acknowledged
public record GroupSettings(
        String name,
        UUID id,
        List<PeerAddress> peers,
        List<PeerAddress> listeners,
        boolean fixed,
        boolean existing,
        boolean unanimous,
        Durability durability) {
    public GroupSettings {
        peers = List.copyOf(peers);
        listeners = List.copyOf(listeners);
    }

    /// Creates the settings of a group that its members found if it does not exist yet.
    public GroupSettings(
            String name,
            UUID id,
            List<PeerAddress> peers,
            List<PeerAddress> listeners,
            boolean fixed,
            Durability durability) {
        this(name, id, peers, listeners, fixed, false, false, durability);
    }

    /// Creates the settings of a group that has only voters, and whose voters may change.
    public GroupSettings(String name, UUID id, List<PeerAddress> peers) {
        this(name, id, peers, List.of(), false, Durability.QUORUM);
    }

    /// The node id of a group member, with the host and port of its Raft endpoint.
    public record PeerAddress(String nodeId, String host, int port) {
        /// Parses an address in the format of [#hostPort()].
        static PeerAddress of(String nodeId, String hostPort) {
            HostAndPort address = HostAndPort.fromString(hostPort);
            return new PeerAddress(nodeId, address.getHost(), address.getPort());
        }

        String hostPort() {
            return HostAndPort.fromParts(host, port).toString();
        }
    }

    /// Returns a copy of these settings that has only the given member.
    GroupSettings withOnly(PeerAddress member, boolean listener) {
        return new GroupSettings(
                name,
                id,
                listener ? List.of() : List.of(member),
                listener ? List.of(member) : List.of(),
                fixed,
                existing,
                unanimous,
                durability);
    }

    GroupSettings asExisting() {
        return new GroupSettings(name, id, peers, listeners, fixed, true, unanimous, durability);
    }

    /// Returns a member's Raft address as "host:port"; empty if the node is not a member.
    String addressOf(String nodeId) {
        return members().stream()
                .filter(member -> member.nodeId().equals(nodeId))
                .findFirst()
                .map(PeerAddress::hostPort)
                .orElse("");
    }

    /// Returns the configured entry of a node that asks to join in the given role. If the members
    /// are fixed, a renamed node is found by its address.
    ///
    /// @param address "host:port" according to the joining node's own configuration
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

    /// Returns the voters followed by the listeners.
    List<PeerAddress> members() {
        return Stream.concat(peers.stream(), listeners.stream()).toList();
    }

    /// Returns the voters' node ids, sorted.
    public List<String> voters() {
        return nodeIds(false);
    }

    /// Returns the node ids of the configured listeners or voters, sorted.
    List<String> nodeIds(boolean listener) {
        return (listener ? listeners : peers).stream().map(PeerAddress::nodeId).sorted().toList();
    }

    /// Returns whether a node is configured as a listener.
    boolean listens(String nodeId) {
        return listeners.stream().anyMatch(p -> p.nodeId().equals(nodeId));
    }

    /// Returns the state restored from a snapshot that the group's log would start from.
    RestoredState restoredState(NodeSettings node) {
        Path store = storeDirectory(node.dataDirectory());
        return id.equals(node.clusterId())
                ? new RestoredState(node.dataDirectory(), store)
                : RestoredState.ofFurtherGroup(node.dataDirectory(), name, store);
    }

    /// Returns whether a node has a store or a restored state of the group.
    public boolean hasStateOn(NodeSettings node) {
        return FileTrees.existsUnchecked(storeDirectory(node.dataDirectory()))
                || restoredState(node).isWaiting();
    }

    /// Returns the directory of the group's store within a node's data directory.
    public Path storeDirectory(Path dataDirectory) {
        return storeDirectory(dataDirectory, id);
    }

    public static Path storeDirectory(Path dataDirectory, UUID group) {
        return dataDirectory.resolve("groups").resolve(group.toString());
    }
}
