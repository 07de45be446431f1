package io.lattice.server.config;

import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.wire.HostPort;
import io.lattice.gateway.wire.ListenAddress;
import io.lattice.server.config.LatticeConfig.Admin;
import io.lattice.server.config.LatticeConfig.Cluster;
import io.lattice.server.config.LatticeConfig.ControlPlane;
import io.lattice.server.config.LatticeConfig.ControlPlaneMode;
import io.lattice.server.config.LatticeConfig.Limits;
import io.lattice.server.config.LatticeConfig.Paths;
import io.lattice.server.config.LatticeConfig.Peer;
import io.lattice.server.config.LatticeConfig.Raft;
import io.lattice.server.config.LatticeConfig.Storage;
import io.lattice.server.config.LatticeConfig.Telemetry;
import io.lattice.server.config.LatticeConfig.Tenants;
import io.lattice.server.config.LatticeConfig.Tuning;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Validates the constraints between configuration keys, and rejects combinations that this version
/// does not support. It checks only values and never accesses the file system. The range of a
/// single key is checked by its [ConfigKey].
final class ConfigRules {
    /// A violated constraint between configuration keys.
    ///
    /// @param keys the keys that contradict each other; the problem is reported for the first one
    record Violation(List<ConfigKey<?>> keys, String found, String allowed) {
        @Override
        public String toString() {
            return keys.getFirst().name() + ": found " + found + "; allowed " + allowed;
        }
    }

    private final List<Violation> violations = new ArrayList<>();

    private ConfigRules() {}

    /// Returns all violations, or an empty list if the sections are consistent.
    static List<Violation> check(
            ControlPlane controlPlane,
            Cluster cluster,
            GrpcListener grpc,
            Storage storage,
            Tenants tenants,
            Telemetry telemetry,
            Tuning tuning) {
        ConfigRules rules = new ConfigRules();
        boolean placed = controlPlane.mode() == ControlPlaneMode.CLUSTOR;
        rules.controlPlane(controlPlane);
        if (placed) {
            rules.placement(cluster);
        } else if (!cluster.join().isEmpty()) {
            rules.join(cluster);
        } else {
            rules.peers(cluster);
            rules.quorum(storage, cluster);
        }
        rules.plainBinds(grpc);
        rules.listener(grpc);
        rules.certifiedAccess(grpc, tenants, tuning.admin());
        rules.metricsUrls(grpc, telemetry);
        rules.ports(cluster, grpc, telemetry);
        rules.paths(storage.paths());
        rules.leases(tenants);
        rules.tenants(tenants);
        rules.timeouts(tuning.raft(), tuning.limits(), tuning.admin());
        return List.copyOf(rules.violations);
    }

    private void add(String found, String allowed, ConfigKey<?>... keys) {
        violations.add(new Violation(List.of(keys), found, allowed));
    }

    private void controlPlane(ControlPlane controlPlane) {
        if (controlPlane.mode() != ControlPlaneMode.CLUSTOR) {
            return;
        }
        if (controlPlane.endpoints().isEmpty()) {
            add(
                    "no endpoints",
                    "at least one if control_plane.mode is \"clustor\"",
                    ConfigKeys.CONTROL_PLANE_ENDPOINTS,
                    ConfigKeys.CONTROL_PLANE_MODE);
        }
        for (URI endpoint : controlPlane.endpoints()) {
            if ("https".equals(endpoint.getScheme()) && controlPlane.tls() == null) {
                add(
                        ValueType.quote(endpoint.toString()) + " without certificates",
                        "https endpoints together with tls_chain_path, tls_key_path and tls_ca_path"
                                + " of control_plane, or of the client port",
                        ConfigKeys.CONTROL_PLANE_ENDPOINTS,
                        ConfigKeys.CONTROL_PLANE_TLS_CHAIN,
                        ConfigKeys.CONTROL_PLANE_TLS_KEY,
                        ConfigKeys.CONTROL_PLANE_TLS_CA,
                        ConfigKeys.GRPC_TLS_CHAIN,
                        ConfigKeys.GRPC_TLS_KEY,
                        ConfigKeys.GRPC_CLIENT_CA);
                return;
            }
        }
    }

    /// With a control plane, placement comes from the manifest, and nothing here may contradict it.
    private void placement(Cluster cluster) {
        if (!cluster.join().isEmpty()) {
            add(
                    cluster.join().toString(),
                    "nothing if control_plane.mode is \"clustor\": the manifest places the nodes",
                    PlacementKeys.CLUSTER_JOIN,
                    ConfigKeys.CONTROL_PLANE_MODE);
        }
        if (!cluster.peers().isEmpty()) {
            add(
                    cluster.peers().toString(),
                    "nothing if control_plane.mode is \"clustor\": the manifest places the nodes",
                    ConfigKeys.CLUSTER_PEERS,
                    ConfigKeys.CONTROL_PLANE_MODE);
        }
    }

    private void join(Cluster cluster) {
        if (!cluster.peers().isEmpty()) {
            add(
                    cluster.join() + " together with cluster.peers",
                    "cluster.peers on a member of group g1, and cluster.join on any other node",
                    PlacementKeys.CLUSTER_JOIN,
                    ConfigKeys.CLUSTER_PEERS);
        }
        if (cluster.join().stream().anyMatch(HostPort::isWildcard)) {
            add(
                    cluster.join().toString(),
                    "addresses that this node can dial",
                    PlacementKeys.CLUSTER_JOIN);
        }
    }

    private void peers(Cluster cluster) {
        if (cluster.peers().isEmpty()) {
            add(
                    "no peers",
                    "at least this node itself",
                    ConfigKeys.CLUSTER_PEERS,
                    PlacementKeys.CLUSTER_JOIN);
        }
        Set<String> ids = new HashSet<>();
        Set<HostPort> addresses = new HashSet<>();
        for (Peer peer : cluster.peers()) {
            if (!ids.add(peer.nodeId())) {
                add(
                        "the node id " + peer.nodeId() + " twice",
                        "each node id once",
                        ConfigKeys.CLUSTER_PEERS);
            }
            if (!addresses.add(peer.raftAddress())) {
                add(
                        "the address " + peer.raftAddress() + " twice",
                        "each address once",
                        ConfigKeys.CLUSTER_PEERS);
            }
            if (peer.raftAddress().isWildcard()) {
                add(
                        "the address " + peer.raftAddress(),
                        "addresses that the other nodes can dial",
                        ConfigKeys.CLUSTER_PEERS);
            }
        }
        if (cluster.initialState() == InitialState.EXISTING && cluster.peers().size() == 1) {
            add(
                    "\"existing\" without other nodes in cluster.peers",
                    "all members of the cluster that this node is to join in cluster.peers, including this node."
                            + " With \"new\", it creates a separate cluster",
                    ConfigKeys.CLUSTER_INITIAL_STATE,
                    ConfigKeys.CLUSTER_PEERS);
        }
        cluster.peers().stream()
                .filter(peer -> peer.nodeId().equals(cluster.nodeId()))
                .findFirst()
                .ifPresentOrElse(
                        self -> raftAddress(cluster, self),
                        () ->
                                add(
                                        cluster.peers() + " without this node",
                                        "a list with an entry for cluster.node_id "
                                                + cluster.nodeId(),
                                        ConfigKeys.CLUSTER_PEERS,
                                        ConfigKeys.CLUSTER_NODE_ID,
                                        PlacementKeys.CLUSTER_JOIN));
        if (cluster.raftAddress().isWildcard()
                || cluster.raftAddress().port() == HostPort.ANY_PORT) {
            add(
                    cluster.raftAddress().toString(),
                    "an address that the other nodes can dial",
                    ConfigKeys.CLUSTER_RAFT_ADDRESS);
        }
    }

    private void raftAddress(Cluster cluster, Peer self) {
        if (!self.raftAddress().equals(cluster.raftAddress())) {
            add(
                    cluster.raftAddress().toString(),
                    self.raftAddress()
                            + ", the address of "
                            + self.nodeId()
                            + " in cluster.peers (or leave the key out)",
                    ConfigKeys.CLUSTER_RAFT_ADDRESS,
                    ConfigKeys.CLUSTER_PEERS,
                    ConfigKeys.CLUSTER_NODE_ID);
        }
        boolean others = cluster.peers().size() > 1;
        if (others
                && cluster.raftBinds().stream().allMatch(HostPort::isLoopback)
                && !self.raftAddress().isLoopback()) {
            add(
                    cluster.raftBind() + ", which the other nodes can't reach",
                    "an address of the interface of " + self.raftAddress(),
                    ConfigKeys.CLUSTER_RAFT_BIND,
                    ConfigKeys.CLUSTER_PEERS,
                    ConfigKeys.CLUSTER_NODE_ID);
        }
    }

    private void plainBinds(GrpcListener grpc) {
        if (grpc.insecure() && !grpc.plainBinds().isEmpty()) {
            add(
                    grpc.plainBinds() + " on a port without TLS",
                    "listeners.grpc.more_binds, which is in plain text then",
                    ConfigKeys.GRPC_PLAIN_BINDS,
                    ConfigKeys.GRPC_INSECURE);
        }
        for (ListenAddress plain : grpc.plainBinds()) {
            if (grpc.binds().stream().anyMatch(plain::collidesWith)) {
                add(
                        plain + ", where listeners.grpc.bind has TLS",
                        "another port",
                        ConfigKeys.GRPC_PLAIN_BINDS,
                        ConfigKeys.GRPC_BIND,
                        ConfigKeys.GRPC_MORE_BINDS);
            }
        }
    }

    private void listener(GrpcListener grpc) {
        if (grpc.minTlsVersion().compareTo(grpc.maxTlsVersion()) > 0) {
            add(
                    grpc.maxTlsVersion().toString(),
                    "at least listeners.grpc.min_tls_version, which is " + grpc.minTlsVersion(),
                    ConfigKeys.GRPC_MAX_TLS_VERSION,
                    ConfigKeys.GRPC_MIN_TLS_VERSION);
        }
        if (!grpc.allBinds().containsAll(grpc.httpBinds())
                || grpc.httpBinds().containsAll(grpc.allBinds())) {
            add(
                    grpc.httpBinds().toString(),
                    "some of the addresses of the client port, but not all: " + grpc.allBinds(),
                    ConfigKeys.GRPC_HTTP_BINDS,
                    ConfigKeys.GRPC_BIND,
                    ConfigKeys.GRPC_MORE_BINDS,
                    ConfigKeys.GRPC_PLAIN_BINDS);
        }
    }

    private void metricsUrls(GrpcListener grpc, Telemetry telemetry) {
        for (URI url : telemetry.metricsUrls()) {
            if (grpc.insecure() && ListenAddress.isSecured(url)) {
                add(
                        ValueType.quote(url.toString()),
                        "http URLs, since the client port has no TLS files to share",
                        ConfigKeys.TELEMETRY_METRICS_URLS,
                        ConfigKeys.GRPC_INSECURE);
            }
        }
    }

    /// Rejects certificate-based access rules on a port without client certificates, where they
    /// would lock out either all clients or none.
    private void certifiedAccess(GrpcListener grpc, Tenants tenants, LatticeConfig.Admin admin) {
        if (!grpc.insecure()
                && grpc.clientCertificates() != LatticeConfig.ClientCertificates.NONE) {
            return;
        }
        if (!admin.identities().isEmpty()) {
            add(
                    admin.identities() + " on a port without client certificates",
                    "nothing, or a port with TLS that asks for client certificates",
                    ConfigKeys.ADMIN_IDENTITIES,
                    ConfigKeys.GRPC_INSECURE,
                    ConfigKeys.GRPC_CLIENT_CERTIFICATES);
        }
        if (!tenants.defaultTenantOpen()) {
            add(
                    "false on a port without client certificates",
                    "true, or a port with TLS that asks for client certificates",
                    ConfigKeys.TENANTS_DEFAULT_OPEN,
                    ConfigKeys.GRPC_INSECURE,
                    ConfigKeys.GRPC_CLIENT_CERTIFICATES);
        }
    }

    private void ports(Cluster cluster, GrpcListener grpc, Telemetry telemetry) {
        for (ListenAddress bind : grpc.allBinds()) {
            if (bind.collidesWith(cluster.raftBind())) {
                add(
                        cluster.raftBind() + ", which collides with listeners.grpc.bind " + bind,
                        "another port",
                        ConfigKeys.CLUSTER_RAFT_BIND,
                        ConfigKeys.GRPC_BIND,
                        ConfigKeys.GRPC_MORE_BINDS,
                        ConfigKeys.GRPC_PLAIN_BINDS);
            }
        }
        @Nullable HostPort metrics = telemetry.metricsBind();
        if (!telemetry.enabled() || metrics == null) {
            return;
        }
        for (ListenAddress bind : grpc.allBinds()) {
            if (metrics.collidesWith(bind)) {
                add(
                        metrics + ", which collides with listeners.grpc.bind " + bind,
                        "another port",
                        ConfigKeys.TELEMETRY_METRICS_BIND,
                        ConfigKeys.GRPC_BIND,
                        ConfigKeys.GRPC_MORE_BINDS,
                        ConfigKeys.GRPC_PLAIN_BINDS);
            }
        }
        if (metrics.collidesWith(cluster.raftBind())) {
            add(
                    metrics + ", which collides with cluster.raft_bind " + cluster.raftBind(),
                    "another port",
                    ConfigKeys.TELEMETRY_METRICS_BIND,
                    ConfigKeys.CLUSTER_RAFT_BIND);
        }
    }

    private void quorum(Storage storage, Cluster cluster) {
        int quorum = storage.durability().quorumSize();
        if (quorum != cluster.majority()) {
            add(
                    Integer.toString(quorum),
                    cluster.majority()
                            + ", the majority of the "
                            + cluster.peers().size()
                            + " voter(s) in cluster.peers (or leave the key out)",
                    ConfigKeys.DURABILITY_QUORUM_SIZE,
                    ConfigKeys.CLUSTER_PEERS,
                    PlacementKeys.CLUSTER_JOIN);
        }
    }

    private void paths(Paths paths) {
        Path data = paths.dataDir();
        Path wal = paths.walDir();
        if (data.startsWith(wal) || wal.startsWith(data)) {
            String relation =
                    data.equals(wal)
                            ? ", the same directory as paths.data_dir"
                            : wal.startsWith(data)
                                    ? ", which lies in paths.data_dir " + data
                                    : ", which contains paths.data_dir " + data;
            add(
                    ValueType.quote(wal.toString()) + relation,
                    "a directory of its own",
                    ConfigKeys.PATHS_WAL_DIR,
                    ConfigKeys.PATHS_DATA_DIR);
        }
    }

    private void leases(Tenants tenants) {
        if (tenants.leaseTtlDefault().compareTo(tenants.leaseTtlMax()) > 0) {
            add(
                    Long.toString(tenants.leaseTtlDefault().toMillis()),
                    "at most tenants.lease_ttl_max_ms, which is "
                            + tenants.leaseTtlMax().toMillis(),
                    ConfigKeys.TENANTS_LEASE_TTL_DEFAULT,
                    ConfigKeys.TENANTS_LEASE_TTL_MAX);
        }
    }

    private void tenants(Tenants tenants) {
        Map<Integer, String> keyspaces = new HashMap<>();
        Map<String, String> serverNames = new HashMap<>();
        for (String name : new TreeSet<>(tenants.tenants().keySet())) {
            String other = keyspaces.put(StandaloneManifest.keyspace(name), name);
            if (other != null) {
                add(
                        ValueType.quote(name),
                        "another name: by chance this one makes the same keyspace as " + other,
                        TenantKeys.of(name, TenantKeys.IDENTITIES));
            }
            TenantConfig tenant = Objects.requireNonNull(tenants.tenants().get(name));
            for (String serverName : tenant.serverNames()) {
                String holder = serverNames.putIfAbsent(serverName, name);
                if (holder != null && !holder.equals(name)) {
                    add(
                            ValueType.quote(serverName),
                            "names that stand for no other tenant; this one stands for " + holder,
                            TenantKeys.of(name, TenantKeys.SERVER_NAMES),
                            TenantKeys.of(holder, TenantKeys.SERVER_NAMES));
                }
            }
        }
    }

    private void timeouts(Raft raft, Limits limits, Admin admin) {
        long electionMin = raft.electionTimeoutMin().toMillis();
        long electionMax = raft.electionTimeoutMax().toMillis();
        if (electionMin >= electionMax) {
            add(
                    Long.toString(electionMax),
                    "more than raft.election_timeout_min_ms, which is " + electionMin,
                    ConfigKeys.RAFT_ELECTION_TIMEOUT_MAX,
                    ConfigKeys.RAFT_ELECTION_TIMEOUT_MIN);
        }
        long request = limits.requestTimeout().toMillis();
        if (request < 2 * electionMax) {
            add(
                    Long.toString(request),
                    "at least "
                            + 2 * electionMax
                            + ", twice raft.election_timeout_max_ms, so that a request outlives an"
                            + " election",
                    ConfigKeys.LIMITS_REQUEST_TIMEOUT,
                    ConfigKeys.RAFT_ELECTION_TIMEOUT_MAX);
        }
        if (admin.drainTimeout().compareTo(admin.shutdownTimeout()) >= 0) {
            add(
                    Long.toString(admin.drainTimeout().toMillis()),
                    "less than admin.shutdown_timeout_ms, which is "
                            + admin.shutdownTimeout().toMillis(),
                    ConfigKeys.ADMIN_DRAIN_TIMEOUT,
                    ConfigKeys.ADMIN_SHUTDOWN_TIMEOUT);
        }
    }
}
