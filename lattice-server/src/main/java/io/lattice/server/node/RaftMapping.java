package io.lattice.server.node;

import io.grpc.netty.GrpcSslContexts;
import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.admission.NodeIdentities;
import io.lattice.gateway.corruption.CorruptionCheck;
import io.lattice.gateway.rpc.Headers;
import io.lattice.gateway.security.AddressCheck;
import io.lattice.gateway.security.NodeTls;
import io.lattice.gateway.security.PortTls;
import io.lattice.gateway.security.SignatureSchemes;
import io.lattice.gateway.security.SwappableTls;
import io.lattice.gateway.security.TlsFiles;
import io.lattice.gateway.security.TlsMaterial;
import io.lattice.gateway.security.TlsReloader;
import io.lattice.gateway.wire.HostPort;
import io.lattice.raft.GroupMember;
import io.lattice.raft.RaftSettings;
import io.lattice.raft.member.GroupSettings;
import io.lattice.raft.member.NodeSettings;
import io.lattice.raft.peer.PeerSchemes;
import io.lattice.raft.peer.PeerTls;
import io.lattice.raft.ratis.RatisSettings;
import io.lattice.raft.write.Durability;
import io.lattice.raft.write.WriteSettings;
import io.lattice.server.config.InitialState;
import io.lattice.server.config.LatticeConfig;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Converts the node's configuration and manifest (the description of its Raft groups) into the
/// settings objects of the `lattice-raft` module.
final class RaftMapping {
    /// The proposal queue holds at least this many requests of the maximum size, if the heap allows.
    private static final long QUEUED_REQUESTS_MIN = 16;

    private RaftMapping() {}

    /// Returns the settings of a group that this node is placed in.
    static GroupSettings group(LatticeConfig config, Placement placement) {
        return group(config, placement.group(), placement.members());
    }

    /// Returns the settings of a manifest's group, which need not include this node.
    static GroupSettings group(LatticeConfig config, String name, Manifest.Group group) {
        boolean agreed = Placement.isAgreed(config, name);
        return new GroupSettings(
                name,
                Placement.groupId(config.cluster().name(), name, group),
                addresses(group.voters()),
                addresses(group.listeners()),
                agreed,
                agreed && config.cluster().initialState() == InitialState.EXISTING,
                config.cluster().initialState() == InitialState.NEW
                        || config.cluster().initialState() == InitialState.MANAGED,
                durability(config, group));
    }

    /// Returns a group's durability mode. The manifest overrides the configuration, so that the
    /// mode is the same on all nodes.
    private static Durability durability(LatticeConfig config, Manifest.Group group) {
        Manifest.Durability given = group.durability();
        return given != null
                ? switch (given) {
                    case QUORUM -> Durability.QUORUM;
                    case SYNC -> Durability.SYNC;
                    case ASYNC -> Durability.ASYNC;
                }
                : switch (config.durability().mode()) {
                    case QUORUM -> Durability.QUORUM;
                    case SYNC -> Durability.SYNC;
                    case ASYNC -> Durability.ASYNC;
                };
    }

    private static List<GroupSettings.PeerAddress> addresses(List<Manifest.Replica> replicas) {
        return replicas.stream()
                .map(replica -> {
                    HostPort address = address(replica);
                    return new GroupSettings.PeerAddress(
                            replica.nodeId(), address.host(), address.port());
                })
                .toList();
    }

    /// Returns the configured peers except this node.
    static List<GroupSettings.PeerAddress> otherPeers(LatticeConfig.Cluster cluster) {
        return cluster.peers().stream()
                .filter(peer -> !peer.nodeId().equals(cluster.nodeId()))
                .map(peer ->
                        new GroupSettings.PeerAddress(
                                peer.nodeId(),
                                peer.raftAddress().host(),
                                peer.raftAddress().port()))
                .toList();
    }

    /// Returns the TLS setup between the nodes, or null for plain text.
    ///
    /// @param certificates reloads the TLS files when they change, once it is started
    static @Nullable NodeTls tls(LatticeConfig.Cluster cluster, TlsReloader certificates)
            throws IOException {
        TlsFiles port = cluster.tls();
        TlsFiles caller = cluster.callerTls();
        if (port == null) {
            return null;
        }
        return caller == null
                ? certificates.follow("Raft port", port, NodeTls::new)
                : new NodeTls(
                        certificates.follow("Raft port", port, PortTls::forNodes),
                        certificates.follow("calls to other nodes", caller, SwappableTls::new),
                        TlsMaterial.load(caller).isForServers());
    }

    static NodeSettings node(LatticeConfig config) throws IOException {
        LatticeConfig.Cluster cluster = config.cluster();
        return new NodeSettings(
                cluster.nodeId(),
                cluster.name(),
                Placement.clusterId(cluster.name()),
                config.paths().dataDir(),
                config.paths().walDir(),
                NodeSettings.currentBoot());
    }

    /// Returns the node-wide Raft settings.
    ///
    /// @param placements this node's group assignments
    /// @param tls the TLS setup of the Raft port; null for plain text
    static RaftSettings settings(
            LatticeConfig config, List<Placement> placements, @Nullable PeerTls tls)
            throws IOException {
        LatticeConfig.Cluster cluster = config.cluster();
        LatticeConfig.Batching batching = config.batching();
        return new RaftSettings(
                node(config),
                new RatisSettings(
                        // Only a single node in a cluster of its own has nobody to wait for.
                        !config.cluster().peers().isEmpty()
                                && placements.stream().allMatch(Placement::alone),
                        cluster.raftBind().isWildcard() ? "" : cluster.raftBind().host(),
                        cluster.raftBind().port(),
                        HostPort.toSocketAddresses(cluster.moreRaftBinds()),
                        config.raft().electionTimeoutMin(),
                        config.raft().electionTimeoutMax(),
                        config.raft().segmentSizeBytes(),
                        config.raft().logRetainedEntries(),
                        RatisSettings.SYNC_PAUSE),
                new WriteSettings(
                        config.limits().requestTimeout(),
                        batching.maxBatchCommands(),
                        batching.maxBatchBytes(),
                        batching.maxWait(),
                        batching.queueCapacity(),
                        queueBytesMax(config)),
                tls);
    }

    /// Returns the byte limit of the in-memory proposal queue. A limit on the count is not enough,
    /// because each command may be as large as the request size limit.
    private static long queueBytesMax(LatticeConfig config) {
        long wanted = Math.max(64L << 20, QUEUED_REQUESTS_MIN * RequestSize.bytesMax(config));
        return Math.clamp(Runtime.getRuntime().maxMemory() / 8, 8L << 20, wanted);
    }

    static @Nullable PeerTls peerTls(LatticeConfig.Cluster cluster, @Nullable NodeTls tls)
            throws IOException {
        return tls == null
                ? null
                : new PeerTls(
                        outgoing(tls.connections()),
                        tls.connections().keyManager(),
                        tls.connections().trustManager(),
                        tls.callsAsServer(),
                        cluster.plainPort() ? null : tls.port()::context,
                        schemes(cluster),
                        PeerTls.Callers.ANY,
                        addressCheck(cluster, new ConfiguredNodes(cluster, tls.connections())));
    }

    private static AddressCheck addressCheck(
            LatticeConfig.Cluster cluster, AddressCheck.Nodes nodes) {
        return new AddressCheck(Objects.requireNonNull(cluster.tls()).peers().addresses(), nodes);
    }

    /// Returns the TLS of a node that knows its tenants, and keeps their certificates off the Raft port.
    static @Nullable PeerTls guardedTls(
            LatticeConfig.Cluster cluster, @Nullable NodeTls tls, NodeIdentities nodes)
            throws IOException {
        if (tls == null) {
            return null;
        }
        tls.connections().observe(certificate -> nodes.add(nodes.of(certificate)));
        return Objects.requireNonNull(peerTls(cluster, tls))
                .refusing(nodes::refusal, addressCheck(cluster, nodes));
    }

    private static SslContext outgoing(SwappableTls tls) throws IOException {
        SslContextBuilder builder =
                SslContextBuilder.forClient()
                        .keyManager(tls.keyManager())
                        .trustManager(tls.trustManager());
        return SignatureSchemes.acceptAll(
                GrpcSslContexts.configure(builder, tls.provider()).build());
    }

    private static PeerSchemes schemes(LatticeConfig.Cluster cluster) {
        PeerSchemes schemes =
                cluster.dialsByUrl()
                        ? PeerSchemes.byUrl(!cluster.plainPort())
                        : PeerSchemes.alwaysTls();
        schemes.learn(
                urls(cluster.peers().stream()),
                urls(
                        cluster.peers().stream()
                                .filter(peer -> peer.nodeId().equals(cluster.nodeId()))));
        return schemes;
    }

    private static List<String> urls(Stream<LatticeConfig.Peer> peers) {
        return peers.filter(peer -> !peer.scheme().isEmpty())
                .map(peer -> peer.scheme() + "://" + peer.raftAddress())
                .toList();
    }

    static CorruptionCheck.Settings corruptionCheck(LatticeConfig config) {
        return new CorruptionCheck.Settings(
                config.raft().corruptionCheckAtStart(), config.raft().corruptionCheckInterval());
    }

    private static HostPort address(Manifest.Replica replica) {
        HostPort address = HostPort.parse(replica.raftAddress());
        if (address == null) {
            throw new IllegalArgumentException(
                    "invalid Raft address \"%s\" for node %s: expected host:port"
                            .formatted(replica.raftAddress(), replica.nodeId()));
        }
        return address;
    }

    /// Returns the cluster id that the clients of a group see.
    static long clusterId(LatticeConfig config, Placement placement, GroupMember member) {
        return member.publicId() != 0
                ? member.publicId()
                : Headers.id(
                        Placement.groupId(
                                        config.cluster().name(),
                                        placement.group(),
                                        placement.members())
                                .toString());
    }
}
