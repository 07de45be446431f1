package io.lattice.server.node;

import com.google.common.base.Throwables;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.Maps;
import com.google.common.collect.Multimap;
import com.google.common.collect.SetMultimap;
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
import io.lattice.proto.recovery.GroupCopy;
import io.lattice.proto.recovery.NodeSurvey;
import io.lattice.proto.recovery.SurveyRequest;
import io.lattice.raft.ClusterLife;
import io.lattice.raft.NodeChannels;
import io.lattice.raft.RaftHost;
import io.lattice.raft.RefusalCause;
import io.lattice.server.catalog.Manifests;
import io.lattice.server.config.BackupConfig;
import io.lattice.server.config.LatticeConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import javax.net.ssl.SSLException;

/// Asks the nodes of a cluster on their Raft ports what they have, with this node's certificate. It reads this node's
/// directories if it does not respond, and changes nothing. Used by one thread.
public final class Surveyor implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final TlsReloader certificates = new TlsReloader(TlsReloader.INTERVAL);
    private final LatticeConfig config;
    private final Path scratch;
    private final Manifest manifest;
    private final NodeChannels channels;

    private final Set<String> asked = new HashSet<>();
    private final Map<String, NodeSurvey> nodes = new TreeMap<>();
    private final Map<String, String> responders = new HashMap<>();
    private final Set<String> obstacles = new ConcurrentSkipListSet<>();
    private volatile boolean nameRefused;

    /// Asks the nodes that this one knows of.
    ///
    /// @param hints further Raft addresses at which to ask
    /// @param scratch a directory for temporary files
    public Surveyor(LatticeConfig given, Collection<String> hints, Path scratch)
            throws IOException, InterruptedException {
        this.config = LatticeNode.named(given);
        this.scratch = scratch;
        this.manifest = Manifests.peek(config, certificates, scratch);
        LatticeConfig.Cluster cluster = config.cluster();
        this.channels =
                new NodeChannels(
                        Placement.clusterId(cluster.name()),
                        new ClusterLife(),
                        RaftMapping.peerTls(cluster, RaftMapping.tls(cluster, certificates)));
        Set<String> addresses = new HashSet<>(hints);
        addresses.add(cluster.raftAddress().toString());
        cluster.peers().forEach(peer -> addresses.add(peer.raftAddress().toString()));
        cluster.join().forEach(address -> addresses.add(address.toString()));
        manifest.nodes().values().forEach(node -> addresses.add(node.raftAddress()));
        discover(addresses);
    }

    /// Asks at some addresses, and at all that the responses name.
    public void discover(Collection<String> hints) throws InterruptedException {
        Set<String> fresh = new TreeSet<>(hints);
        do {
            fresh.removeAll(asked);
            asked.addAll(fresh);
            askAll(fresh, SurveyRequest.getDefaultInstance()).forEach(nodes::putIfAbsent);
            for (NodeSurvey node : nodes.values()) {
                node.getGroupsMap()
                        .values()
                        .forEach(group -> fresh.addAll(group.getAddressesMap().values()));
                node.getCopiesMap()
                        .values()
                        .forEach(copy -> fresh.addAll(copy.getAddressesMap().values()));
            }
        } while (!asked.containsAll(fresh));
    }

    /// Returns the variables of this node's backup if it runs. Otherwise it returns those of another node, unless this one is
    /// configured with a backup.
    public Map<String, String> backupVariables() {
        String self = config.cluster().nodeId();
        Map<String, String> named =
                nodes.values().stream()
                        .filter(node ->
                                node.getNodeId().equals(self) || config.backup().to() == null)
                        .filter(node -> node.getBackupVariablesCount() > 0)
                        .min(Comparator.comparing(node -> !node.getNodeId().equals(self)))
                        .map(NodeSurvey::getBackupVariablesMap)
                        .orElse(Map.of());
        return Maps.filterKeys(named, BackupConfig::isLocationVariable);
    }

    /// Returns whether this node has never started, and the others have refused the name of its cluster.
    public boolean lacksClusterName() throws IOException {
        return nodes.isEmpty()
                && RaftHost.nodeOf(config.paths().dataDir()).isEmpty()
                && nameRefused;
    }

    /// Asks each node again, for its fingerprints of the other copies' last revisions.
    ///
    /// @param saved the backup's last revisions, by tenant
    /// @param restored the directory into which this node is restored
    public SurveyedCluster compare(Multimap<String, Long> saved, Path restored)
            throws IOException, InterruptedException {
        String self = config.cluster().nodeId();
        String address = config.cluster().raftAddress().toString();
        NavigableMap<String, NodeSurvey> later = new TreeMap<>();
        NodeSurvey own = nodes.get(self);
        if (own == null) {
            own = new NodeSurveys(config, manifest, request(saved)).ofStopped(restored, scratch);
            nodes.put(self, own);
            later.put(self, own);
            discover(List.of());
        } else if (!own.getRaftAddress().equals(address)) {
            obstacles.add(
                    "Node %s runs at %s, but this configuration has %s. Stop that node if this one replaces it."
                            .formatted(self, own.getRaftAddress(), address));
        }
        later.putAll(askAll(Set.copyOf(responders.keySet()), request(saved)));
        for (String gone : Sets.difference(nodes.keySet(), later.keySet())) {
            obstacles.add(
                    "Node %s has stopped responding. Run this command again.".formatted(gone));
        }
        nodes.forEach(later::putIfAbsent);
        later.forEach(nodes::putIfAbsent);
        return new SurveyedCluster(self, later, nodes, responders, List.copyOf(obstacles));
    }

    private SurveyRequest request(Multimap<String, Long> saved) {
        SetMultimap<String, Long> ends = LinkedHashMultimap.create(saved);
        for (NodeSurvey node : nodes.values()) {
            for (GroupCopy copy : node.getCopiesMap().values()) {
                copy.getTenantsMap()
                        .forEach((name, data) ->
                                ends.putAll(
                                        name,
                                        List.of(
                                                data.getRevision(),
                                                data.getRevision()
                                                        - data.getUncommittedRevisions())));
            }
        }
        return SurveyRequest.newBuilder()
                .putAllEnds(
                        Maps.transformValues(
                                ends.asMap(),
                                all ->
                                        SurveyRequest.Revisions.newBuilder()
                                                .addAllRevisions(all)
                                                .build()))
                .build();
    }

    private Map<String, NodeSurvey> askAll(Set<String> addresses, SurveyRequest request)
            throws InterruptedException {
        Map<String, NodeSurvey> responses = new HashMap<>();
        Blocking.askAll(addresses, address -> ask(address, request))
                .forEach((address, node) -> {
                    responses.putIfAbsent(node.getNodeId(), node);
                    responders.put(address, node.getNodeId());
                });
        return responses;
    }

    private NodeSurvey ask(String address, SurveyRequest request) {
        ManagedChannel channel = channels.to(address);
        try {
            return GroupsGrpc.newBlockingStub(channel)
                    .withDeadline(Blocking.deadline(TIMEOUT))
                    .survey(request);
        } catch (StatusRuntimeException e) {
            if (RefusalCause.OTHER_CLUSTER.explains(e)) {
                nameRefused = true;
            }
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

    @Override
    public void close() {
        channels.close();
        certificates.close();
    }
}
