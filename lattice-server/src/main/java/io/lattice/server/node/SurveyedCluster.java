package io.lattice.server.node;

import com.google.common.base.Throwables;
import com.google.common.collect.Sets;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.lattice.cp.client.CallFailures;
import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.security.TlsReloader;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.proto.recovery.NodeSurvey;
import io.lattice.proto.recovery.SurveyRequest;
import io.lattice.raft.ClusterLife;
import io.lattice.raft.NodeChannels;
import io.lattice.server.catalog.Manifests;
import io.lattice.server.config.LatticeConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLException;

/// What the nodes of a cluster have, as one of them finds it.
///
/// @param self the id of that node
/// @param nodes that node, and those that have described themselves, by id
/// @param responders the id of the node that has responded at each address
/// @param obstacles why the survey may have missed a running node, as sentences
public record SurveyedCluster(
        String self,
        SortedMap<String, NodeSurvey> nodes,
        Map<String, String> responders,
        List<String> obstacles) {
    private static final Duration TIMEOUT = Duration.ofSeconds(8);

    /// Asks the nodes on their Raft ports, with this node's certificate. It reads this node's directories if it does
    /// not respond, and changes nothing.
    ///
    /// @param hints further Raft addresses at which to ask
    /// @param restored the directory into which this node is restored
    /// @param scratch a directory for temporary files
    public static SurveyedCluster of(
            LatticeConfig given, Collection<String> hints, Path restored, Path scratch)
            throws IOException, InterruptedException {
        LatticeConfig config = LatticeNode.named(given);
        LatticeConfig.Cluster cluster = config.cluster();
        SurveyedCluster found =
                new SurveyedCluster(
                        cluster.nodeId(),
                        new TreeMap<>(),
                        new HashMap<>(),
                        new CopyOnWriteArrayList<>());
        try (TlsReloader certificates = new TlsReloader(TlsReloader.INTERVAL);
                NodeChannels channels =
                        new NodeChannels(
                                Placement.clusterId(cluster.name()),
                                new ClusterLife(),
                                RaftMapping.peerTls(
                                        cluster, RaftMapping.tls(cluster, certificates)))) {
            Manifest manifest = Manifests.peek(config, certificates, scratch);
            Set<String> addresses = new LinkedHashSet<>();
            addresses.add(cluster.raftAddress().toString());
            cluster.peers().forEach(peer -> addresses.add(peer.raftAddress().toString()));
            cluster.join().forEach(address -> addresses.add(address.toString()));
            manifest.nodes().values().forEach(node -> addresses.add(node.raftAddress()));
            addresses.addAll(hints);
            found.askAll(channels, addresses);
            found.askAll(channels, Sets.difference(found.namedAddresses(), addresses));
            NodeSurvey own = found.nodes.get(found.self);
            if (own == null) {
                found.nodes.put(
                        found.self, NodeSurveys.ofStopped(config, manifest, restored, scratch));
            } else if (!own.getRaftAddress().equals(cluster.raftAddress().toString())) {
                found.obstacles.add(
                        "Node %s runs at %s, but this configuration has %s. Stop that node if this one replaces it."
                                .formatted(
                                        found.self, own.getRaftAddress(), cluster.raftAddress()));
            }
        }
        return found;
    }

    /// Returns whether this node has no data, and the others have refused the name of its cluster.
    public boolean lacksClusterName() {
        return nodes.values().stream().allMatch(node -> node.getCopiesCount() == 0)
                && obstacles.stream().anyMatch(text -> text.contains("another cluster.name"));
    }

    /// Returns whether a node has responded at an address. It may have several, for example behind a proxy.
    public boolean respondsAt(String nodeId, String address) {
        return nodeId.equals(responders.get(address));
    }

    private Set<String> namedAddresses() {
        Set<String> named = new TreeSet<>();
        for (NodeSurvey node : nodes.values()) {
            node.getGroupsMap()
                    .values()
                    .forEach(group -> named.addAll(group.getAddressesMap().values()));
            node.getCopiesMap()
                    .values()
                    .forEach(copy -> named.addAll(copy.getAddressesMap().values()));
        }
        return named;
    }

    private void askAll(NodeChannels channels, Set<String> addresses) throws InterruptedException {
        Blocking.askAll(addresses, address -> ask(channels.to(address), address))
                .forEach((address, node) -> {
                    nodes.putIfAbsent(node.getNodeId(), node);
                    responders.put(address, node.getNodeId());
                });
    }

    private NodeSurvey ask(ManagedChannel channel, String address) {
        try {
            return GroupsGrpc.newBlockingStub(channel)
                    .withDeadline(Blocking.deadline(TIMEOUT))
                    .survey(SurveyRequest.getDefaultInstance());
        } catch (StatusRuntimeException e) {
            boolean reached =
                    channel.getState(false) == ConnectivityState.READY
                            || Throwables.getCausalChain(e).stream()
                                    .anyMatch(SSLException.class::isInstance);
            if (reached) {
                obstacles.add(
                        "A process runs at %s, but does not describe its data: %s."
                                .formatted(
                                        address,
                                        e.getStatus().getCode() == Status.Code.UNIMPLEMENTED
                                                ? "it is starting, or has an older version"
                                                : CallFailures.describe(e.getStatus())));
            }
            throw e;
        }
    }
}
