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
    record Violation(List<ConfigKey<?>> keys, String message) {
        @Override
        public String toString() {
            return keys.getFirst().name() + ": " + message;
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

    private void add(String message, ConfigKey<?>... keys) {
        violations.add(new Violation(List.of(keys), message));
    }

    private void controlPlane(ControlPlane controlPlane) {
        if (controlPlane.mode() != ControlPlaneMode.CLUSTOR) {
            return;
        }
        if (controlPlane.endpoints().isEmpty()) {
            add(
                    "at least one endpoint is required if control_plane.mode is \"clustor\"",
                    ConfigKeys.CONTROL_PLANE_ENDPOINTS,
                    ConfigKeys.CONTROL_PLANE_MODE);
        }
        for (URI endpoint : controlPlane.endpoints()) {
            if ("https".equals(endpoint.getScheme()) && controlPlane.tls() == null) {
                add(
                        "%s uses https, but there are no TLS files for it. Set tls_chain_path, tls_key_path and tls_ca_path in [control_plane], or give the client port a certificate, a key and a CA."
                                .formatted(ValueType.quote(endpoint.toString())),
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
                    "cannot be set if control_plane.mode is \"clustor\", because the control plane's manifest places the nodes. Remove this key.",
                    PlacementKeys.CLUSTER_JOIN,
                    ConfigKeys.CONTROL_PLANE_MODE);
        }
        if (!cluster.peers().isEmpty()) {
            add(
                    "cannot be set if control_plane.mode is \"clustor\", because the control plane's manifest places the nodes. Remove this key.",
                    ConfigKeys.CLUSTER_PEERS,
                    ConfigKeys.CONTROL_PLANE_MODE);
        }
    }

    private void join(Cluster cluster) {
        if (!cluster.peers().isEmpty()) {
            add(
                    "cannot be used together with cluster.peers. Set cluster.peers on the members of group g1, and cluster.join on all other nodes.",
                    PlacementKeys.CLUSTER_JOIN,
                    ConfigKeys.CLUSTER_PEERS);
        }
        if (cluster.join().stream().anyMatch(HostPort::isWildcard)) {
            add(
                    "%s contains a wildcard address. List addresses that this node can connect to."
                            .formatted(cluster.join()),
                    PlacementKeys.CLUSTER_JOIN);
        }
    }

    private void peers(Cluster cluster) {
        if (cluster.peers().isEmpty()) {
            add(
                    "the list is empty. It must contain at least this node.",
                    ConfigKeys.CLUSTER_PEERS,
                    PlacementKeys.CLUSTER_JOIN);
        }
        Set<String> ids = new HashSet<>();
        Set<HostPort> addresses = new HashSet<>();
        for (Peer peer : cluster.peers()) {
            if (!ids.add(peer.nodeId())) {
                add(
                        "the node ID %s is listed more than once".formatted(peer.nodeId()),
                        ConfigKeys.CLUSTER_PEERS);
            }
            if (!addresses.add(peer.raftAddress())) {
                add(
                        "the address %s is listed more than once".formatted(peer.raftAddress()),
                        ConfigKeys.CLUSTER_PEERS);
            }
            if (peer.raftAddress().isWildcard()) {
                add(
                        "%s is a wildcard address. List addresses that the other nodes can connect to."
                                .formatted(peer.raftAddress()),
                        ConfigKeys.CLUSTER_PEERS);
            }
        }
        if (cluster.initialState() == InitialState.EXISTING && cluster.peers().size() == 1) {
            add(
                    "cannot join an \"existing\" cluster, because cluster.peers lists no other nodes. List all members of that cluster there, including this node. With \"new\", this node would create a separate cluster.",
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
                                        "%s does not include this node, whose cluster.node_id is %s. Add an entry for it, or correct cluster.node_id."
                                                .formatted(cluster.peers(), cluster.nodeId()),
                                        ConfigKeys.CLUSTER_PEERS,
                                        ConfigKeys.CLUSTER_NODE_ID,
                                        PlacementKeys.CLUSTER_JOIN));
        if (cluster.raftAddress().isWildcard()
                || cluster.raftAddress().port() == HostPort.ANY_PORT) {
            add(
                    "the other nodes cannot connect to %s. Give an address with a specific host and port."
                            .formatted(cluster.raftAddress()),
                    ConfigKeys.CLUSTER_RAFT_ADDRESS);
        }
    }

    private void raftAddress(Cluster cluster, Peer self) {
        if (!self.raftAddress().equals(cluster.raftAddress())) {
            add(
                    "%s differs from %s, the address of %s in cluster.peers. Use the same address, or remove this key."
                            .formatted(cluster.raftAddress(), self.raftAddress(), self.nodeId()),
                    ConfigKeys.CLUSTER_RAFT_ADDRESS,
                    ConfigKeys.CLUSTER_PEERS,
                    ConfigKeys.CLUSTER_NODE_ID);
        }
        boolean others = cluster.peers().size() > 1;
        if (others
                && cluster.raftBinds().stream().allMatch(HostPort::isLoopback)
                && !self.raftAddress().isLoopback()) {
            add(
                    "%s is a loopback address, but the other nodes connect to this node at %s. Listen on that address, or on 0.0.0.0."
                            .formatted(cluster.raftBind(), self.raftAddress()),
                    ConfigKeys.CLUSTER_RAFT_BIND,
                    ConfigKeys.CLUSTER_PEERS,
                    ConfigKeys.CLUSTER_NODE_ID);
        }
    }

    private void plainBinds(GrpcListener grpc) {
        if (grpc.insecure() && !grpc.plainBinds().isEmpty()) {
            add(
                    "cannot be set if the client port has no TLS. Move %s to listeners.grpc.more_binds."
                            .formatted(grpc.plainBinds()),
                    ConfigKeys.GRPC_PLAIN_BINDS,
                    ConfigKeys.GRPC_INSECURE);
        }
        for (ListenAddress plain : grpc.plainBinds()) {
            if (grpc.binds().stream().anyMatch(plain::collidesWith)) {
                add(
                        "%s cannot serve plain text, because the same port already serves TLS. Choose another port."
                                .formatted(plain),
                        ConfigKeys.GRPC_PLAIN_BINDS,
                        ConfigKeys.GRPC_BIND,
                        ConfigKeys.GRPC_MORE_BINDS);
            }
        }
    }

    private void listener(GrpcListener grpc) {
        if (grpc.minTlsVersion().compareTo(grpc.maxTlsVersion()) > 0) {
            add(
                    "%s is lower than listeners.grpc.min_tls_version, which is %s"
                            .formatted(grpc.maxTlsVersion(), grpc.minTlsVersion()),
                    ConfigKeys.GRPC_MAX_TLS_VERSION,
                    ConfigKeys.GRPC_MIN_TLS_VERSION);
        }
        if (!grpc.allBinds().containsAll(grpc.httpBinds())
                || grpc.httpBinds().containsAll(grpc.allBinds())) {
            add(
                    "invalid value %s: expected some of the client port's addresses %s, but not all, because gRPC needs one"
                            .formatted(grpc.httpBinds(), grpc.allBinds()),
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
                        "%s needs the certificate of the client port, which has no TLS. Use an http URL, or turn on TLS for clients."
                                .formatted(ValueType.quote(url.toString())),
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
                    "the administrators %s cannot be identified, because the client port does not ask for client certificates. Turn on TLS with client certificates, or remove this setting."
                            .formatted(admin.identities()),
                    ConfigKeys.ADMIN_IDENTITIES,
                    ConfigKeys.GRPC_INSECURE,
                    ConfigKeys.GRPC_CLIENT_CERTIFICATES);
        }
        if (!tenants.defaultTenantOpen()) {
            add(
                    "cannot be false, because the client port does not ask for client certificates. Turn on TLS with client certificates, or set this to true.",
                    ConfigKeys.TENANTS_DEFAULT_OPEN,
                    ConfigKeys.GRPC_INSECURE,
                    ConfigKeys.GRPC_CLIENT_CERTIFICATES);
        }
    }

    private void ports(Cluster cluster, GrpcListener grpc, Telemetry telemetry) {
        for (ListenAddress bind : grpc.allBinds()) {
            if (bind.collidesWith(cluster.raftBind())) {
                add(
                        "%s uses the same port as listeners.grpc.bind %s. Choose another port."
                                .formatted(cluster.raftBind(), bind),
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
                        "%s uses the same port as listeners.grpc.bind %s. Choose another port."
                                .formatted(metrics, bind),
                        ConfigKeys.TELEMETRY_METRICS_BIND,
                        ConfigKeys.GRPC_BIND,
                        ConfigKeys.GRPC_MORE_BINDS,
                        ConfigKeys.GRPC_PLAIN_BINDS);
            }
        }
        if (metrics.collidesWith(cluster.raftBind())) {
            add(
                    "%s uses the same port as cluster.raft_bind %s. Choose another port."
                            .formatted(metrics, cluster.raftBind()),
                    ConfigKeys.TELEMETRY_METRICS_BIND,
                    ConfigKeys.CLUSTER_RAFT_BIND);
        }
    }

    private void quorum(Storage storage, Cluster cluster) {
        int quorum = storage.durability().quorumSize();
        if (quorum != cluster.majority()) {
            add(
                    "invalid value %d: expected %d, the majority of the %d voter(s) in cluster.peers. Correct it, or remove this key."
                            .formatted(quorum, cluster.majority(), cluster.peers().size()),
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
                            ? " is the same directory as paths.data_dir"
                            : wal.startsWith(data)
                                    ? " is inside paths.data_dir " + data
                                    : " contains paths.data_dir " + data;
            add(
                    ValueType.quote(wal.toString())
                            + relation
                            + ". Use two separate directories, neither inside the other.",
                    ConfigKeys.PATHS_WAL_DIR,
                    ConfigKeys.PATHS_DATA_DIR);
        }
    }

    private void leases(Tenants tenants) {
        if (tenants.leaseTtlDefault().compareTo(tenants.leaseTtlMax()) > 0) {
            add(
                    "%d is too large: it must be at most tenants.lease_ttl_max_ms, which is %d"
                            .formatted(
                                    tenants.leaseTtlDefault().toMillis(),
                                    tenants.leaseTtlMax().toMillis()),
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
                        "the tenant name %s happens to hash to the same keyspace as tenant %s. Choose another name for the new tenant."
                                .formatted(ValueType.quote(name), other),
                        TenantKeys.of(name, TenantKeys.IDENTITIES));
            }
            TenantConfig tenant = Objects.requireNonNull(tenants.tenants().get(name));
            for (String serverName : tenant.serverNames()) {
                String holder = serverNames.putIfAbsent(serverName, name);
                if (holder != null && !holder.equals(name)) {
                    add(
                            "%s already selects tenant %s. A server name can belong to only one tenant."
                                    .formatted(ValueType.quote(serverName), holder),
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
                    "%d is too small: it must be more than raft.election_timeout_min_ms, which is %d"
                            .formatted(electionMax, electionMin),
                    ConfigKeys.RAFT_ELECTION_TIMEOUT_MAX,
                    ConfigKeys.RAFT_ELECTION_TIMEOUT_MIN);
        }
        long request = limits.requestTimeout().toMillis();
        if (request < 2 * electionMax) {
            add(
                    "%d is too small: it must be at least %d, twice raft.election_timeout_max_ms, so that a request can wait out an election"
                            .formatted(request, 2 * electionMax),
                    ConfigKeys.LIMITS_REQUEST_TIMEOUT,
                    ConfigKeys.RAFT_ELECTION_TIMEOUT_MAX);
        }
        if (admin.drainTimeout().compareTo(admin.shutdownTimeout()) >= 0) {
            add(
                    "%d is too large: it must be less than admin.shutdown_timeout_ms, which is %d"
                            .formatted(
                                    admin.drainTimeout().toMillis(),
                                    admin.shutdownTimeout().toMillis()),
                    ConfigKeys.ADMIN_DRAIN_TIMEOUT,
                    ConfigKeys.ADMIN_SHUTDOWN_TIMEOUT);
        }
    }
}
