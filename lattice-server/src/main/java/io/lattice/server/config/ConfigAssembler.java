package io.lattice.server.config;

import io.lattice.gateway.admission.Limit;
import io.lattice.gateway.http.BrowserAccess;
import io.lattice.gateway.http.ClientRules;
import io.lattice.gateway.security.SignMethod;
import io.lattice.gateway.security.TlsFiles;
import io.lattice.gateway.security.TlsMaterial;
import io.lattice.gateway.security.TokenKeys;
import io.lattice.gateway.wire.HostPort;
import io.lattice.gateway.wire.SocketFile;
import io.lattice.raft.connections.Processors;
import io.lattice.server.config.ConfigException.Problem;
import io.lattice.server.config.LatticeConfig.Admin;
import io.lattice.server.config.LatticeConfig.Auth;
import io.lattice.server.config.LatticeConfig.Batching;
import io.lattice.server.config.LatticeConfig.Cluster;
import io.lattice.server.config.LatticeConfig.ControlPlane;
import io.lattice.server.config.LatticeConfig.ControlPlaneMode;
import io.lattice.server.config.LatticeConfig.Durability;
import io.lattice.server.config.LatticeConfig.Limits;
import io.lattice.server.config.LatticeConfig.Paths;
import io.lattice.server.config.LatticeConfig.Peer;
import io.lattice.server.config.LatticeConfig.Raft;
import io.lattice.server.config.LatticeConfig.Storage;
import io.lattice.server.config.LatticeConfig.Telemetry;
import io.lattice.server.config.LatticeConfig.Tenants;
import io.lattice.server.config.LatticeConfig.TokenKind;
import io.lattice.server.config.LatticeConfig.Tuning;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Builds a [LatticeConfig] from the raw settings of all sources. It fills in defaults, derives
/// values from other keys, and collects the problems with single keys, with combinations of keys,
/// and with the files that keys name. An invalid key temporarily takes its default, and the rules
/// that involve it are skipped, so that one mistake is reported only once.
final class ConfigAssembler {
    private static final int DEFAULT_RAFT_PORT = 2380;
    private static final Path HOST_NAME = Path.of("/proc/sys/kernel/hostname");
    private static final String FALLBACK_NODE_ID = "localhost";

    /// The upper bound of the default number of store threads. More threads would only wait for the
    /// disk.
    private static final int STORE_THREADS_MAX = 16;

    private final Settings settings;
    private final TlsAssembler tls;

    ConfigAssembler(Settings settings) {
        this.settings = settings;
        this.tls = new TlsAssembler(settings);
    }

    LatticeConfig assemble() throws ConfigException {
        GrpcListener grpc = grpc(tls.listener());
        ControlPlane controlPlane = controlPlane(grpc);
        boolean placed = controlPlane.mode() == ControlPlaneMode.CLUSTOR;
        boolean joins = settings.has(PlacementKeys.CLUSTER_JOIN);
        Cluster cluster = cluster(grpc, placed || joins);
        Storage storage = storage(placed || joins ? 0 : cluster.majority());
        Tenants tenants = new TenantAssembler(settings).assemble();
        if (placed) {
            manifestsPart();
        }
        Telemetry telemetry =
                new Telemetry(
                        settings.getOrDefault(ConfigKeys.TELEMETRY_ENABLED),
                        settings.getOrDefault(ConfigKeys.TELEMETRY_OWN_PORT)
                                ? settings.getOrDefault(ConfigKeys.TELEMETRY_METRICS_BIND)
                                : null,
                        orElse(settings.get(ConfigKeys.TELEMETRY_METRICS_URLS), List.of()),
                        settings.getOrDefault(ConfigKeys.TELEMETRY_LOG_LEVEL),
                        settings.getOrDefault(ConfigKeys.TELEMETRY_JSON_LOGS),
                        new LogOutputs(
                                settings.getOrDefault(ConfigKeys.TELEMETRY_LOG_OUTPUTS),
                                settings.getOrDefault(ConfigKeys.TELEMETRY_LOG_FILE_BYTES),
                                settings.getOrDefault(ConfigKeys.TELEMETRY_LOG_FILES)),
                        settings.getOrDefault(ConfigKeys.TELEMETRY_SLOW_REQUEST),
                        auditLog(),
                        settings.getOrDefault(PlacementKeys.TENANT_SERIES),
                        Duration.ofDays(
                                settings.getOrDefault(ConfigKeys.TELEMETRY_CERTIFICATE_DAYS)));
        Tuning tuning = tuning();

        for (ConfigRules.Violation violation :
                ConfigRules.check(
                        controlPlane, cluster, grpc, storage, tenants, telemetry, tuning)) {
            if (violation.keys().stream().noneMatch(settings::isBroken)) {
                settings.report(violation.keys().getFirst(), violation.message());
            }
        }
        List<Problem> problems = settings.problems();
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        return new LatticeConfig(
                controlPlane,
                cluster,
                grpc,
                storage,
                tenants,
                telemetry,
                tuning,
                Contradictions.of(settings),
                SharedSettings.of(settings, tuning.auth().jwt()),
                EffectiveSettings.of(settings));
    }

    private ControlPlane controlPlane(GrpcListener grpc) {
        return new ControlPlane(
                settings.getOrDefault(ConfigKeys.CONTROL_PLANE_MODE),
                orElse(settings.get(ConfigKeys.CONTROL_PLANE_ENDPOINTS), List.of()),
                tls.controlPlane(grpc),
                settings.getOrDefault(ConfigKeys.CONTROL_PLANE_CACHE_TTL),
                settings.getOrDefault(ConfigKeys.CONTROL_PLANE_CACHE_GRACE));
    }

    /// Reports the keys that must not be configured because the control plane's manifest defines
    /// them.
    private void manifestsPart() {
        if (settings.has(ConfigKeys.CLUSTER_RAFT_ADDRESS)) {
            settings.report(
                    ConfigKeys.CLUSTER_RAFT_ADDRESS,
                    "cannot be set if control_plane.mode is \"clustor\", because the control plane's manifest has the nodes' addresses. Remove this key.");
        }
        for (String tenant : settings.tenants()) {
            settings.report(
                    TenantKeys.table(tenant),
                    "tenants cannot be defined here if control_plane.mode is \"clustor\". Remove this table, and define the tenant in the control plane's manifest.");
        }
    }

    private LatticeConfig.@Nullable AuditLog auditLog() {
        @Nullable Path path = settings.getPath(ConfigKeys.TELEMETRY_AUDIT_LOG);
        return path == null
                ? null
                : new LatticeConfig.AuditLog(
                        path,
                        settings.getOrDefault(ConfigKeys.TELEMETRY_AUDIT_READS),
                        settings.getOrDefault(ConfigKeys.TELEMETRY_AUDIT_BYTES),
                        settings.getOrDefault(ConfigKeys.TELEMETRY_AUDIT_FILES));
    }

    private GrpcListener grpc(@Nullable TlsFiles tls) {
        return new GrpcListener(
                settings.getOrDefault(ConfigKeys.GRPC_BIND),
                orElse(settings.get(ConfigKeys.GRPC_MORE_BINDS), List.of()),
                orElse(settings.get(ConfigKeys.GRPC_PLAIN_BINDS), List.of()),
                orElse(settings.get(ConfigKeys.GRPC_HTTP_BINDS), List.of()),
                settings.getOrDefault(ConfigKeys.GRPC_BIND_AT_ONCE),
                tls,
                settings.getOrDefault(ConfigKeys.GRPC_CLIENT_CERTIFICATES),
                settings.getOrDefault(ConfigKeys.GRPC_MIN_TLS_VERSION),
                settings.getOrDefault(ConfigKeys.GRPC_MAX_TLS_VERSION),
                orElse(settings.get(ConfigKeys.GRPC_CIPHER_SUITES), List.of()),
                settings.getOrDefault(ConfigKeys.GRPC_TLS_RULES_FOR_PEERS),
                orElse(
                        settings.get(ConfigKeys.GRPC_MAX_CONNECTIONS),
                        Limit.connectionsFor(Runtime.getRuntime().maxMemory())),
                settings.getOrDefault(ConfigKeys.GRPC_IDLE_TIMEOUT),
                new ClientRules(
                        settings.getOrDefault(ConfigKeys.GRPC_JSON_GATEWAY),
                        settings.getOrDefault(ConfigKeys.GRPC_CONNECTION_CALLS),
                        settings.getOrDefault(ConfigKeys.GRPC_PING_PAUSE_MIN),
                        settings.getOrDefault(ConfigKeys.GRPC_PING_AFTER),
                        settings.getOrDefault(ConfigKeys.GRPC_PING_TIMEOUT)),
                new BrowserAccess(
                        settings.getOrDefault(ConfigKeys.GRPC_CORS_ORIGINS),
                        settings.getOrDefault(ConfigKeys.GRPC_SERVE_OTHER_ORIGINS),
                        settings.getOrDefault(ConfigKeys.GRPC_ALLOWED_HOSTS)));
    }

    /// Builds the `cluster` section.
    ///
    /// @param placed whether the manifest assigns this node to its groups, and not `cluster.peers`
    private Cluster cluster(GrpcListener grpc, boolean placed) {
        @Nullable List<Peer> givenPeers = settings.get(ConfigKeys.CLUSTER_PEERS);
        boolean alone = !placed && (givenPeers == null || givenPeers.isEmpty());
        @Nullable String givenId = settings.get(ConfigKeys.CLUSTER_NODE_ID);
        String nodeId = givenId != null ? givenId : hostName();
        // A node without peers needs no remote access, so its Raft port binds to loopback.
        HostPort raftBind =
                orElse(
                        settings.get(ConfigKeys.CLUSTER_RAFT_BIND),
                        new HostPort(alone ? "127.0.0.1" : "0.0.0.0", DEFAULT_RAFT_PORT));
        HostPort raftAddress = raftAddress(nodeId, raftBind, orElse(givenPeers, List.of()));
        List<Peer> peers =
                alone ? List.of(new Peer(nodeId, raftAddress)) : orElse(givenPeers, List.of());
        @Nullable List<URI> urls = settings.get(ConfigKeys.CLUSTER_CLIENT_URLS);
        @Nullable TlsFiles raftTls = tls.raftPort(grpc, peers.size() == 1, Cluster.hasUrls(peers));
        return new Cluster(
                settings.getOrDefault(ConfigKeys.CLUSTER_NAME),
                nodeId,
                settings.get(ConfigKeys.CLUSTER_MEMBER_NAME),
                raftBind,
                orElse(settings.get(ConfigKeys.CLUSTER_MORE_RAFT_BINDS), List.of()),
                raftAddress,
                peers,
                orElse(settings.get(PlacementKeys.CLUSTER_JOIN), List.of()),
                settings.getOrDefault(ConfigKeys.CLUSTER_INITIAL_STATE),
                settings.getOrDefault(ConfigKeys.CLUSTER_ALLOW_REPEATED_FORCE),
                urls == null || urls.isEmpty() ? List.of(clientUrl(grpc, raftAddress)) : urls,
                givenId != null,
                raftTls,
                tls.caller(raftTls),
                raftTls == null || settings.getOrDefault(ConfigKeys.CLUSTER_INSECURE));
    }

    private HostPort raftAddress(String nodeId, HostPort raftBind, List<Peer> peers) {
        @Nullable HostPort given = settings.get(ConfigKeys.CLUSTER_RAFT_ADDRESS);
        if (given != null) {
            return given;
        }
        return peers.stream()
                .filter(peer -> peer.nodeId().equals(nodeId))
                .map(Peer::raftAddress)
                .findFirst()
                .orElseGet(() ->
                        raftBind.isWildcard()
                                ? new HostPort(hostName(), raftBind.port())
                                : raftBind);
    }

    private static URI clientUrl(GrpcListener grpc, HostPort raftAddress) {
        return switch (grpc.bind()) {
            case SocketFile file -> file.url(!grpc.insecure());
            case HostPort port -> clientAddress(grpc, port, raftAddress).url(!grpc.insecure());
        };
    }

    private static HostPort clientAddress(GrpcListener grpc, HostPort bind, HostPort raftAddress) {
        HostPort address = bind;
        if (address.isWildcard()) {
            // A single node's Raft address is on loopback, but its clients may be remote.
            Optional<String> reachable =
                    raftAddress.isLoopback()
                            ? ReachableHost.find(certificate(grpc.tls()))
                            : Optional.empty();
            address = new HostPort(reachable.orElse(raftAddress.host()), address.port());
        }
        return address.fromElsewhere();
    }

    private static @Nullable X509Certificate certificate(@Nullable TlsFiles files) {
        try {
            return files == null ? null : TlsMaterial.load(files).chain().getFirst();
        } catch (IOException reported) {
            return null;
        }
    }

    /// Builds the `durability` and `paths` sections.
    ///
    /// @param majority the default of `quorum_size`
    private Storage storage(int majority) {
        Durability durability =
                new Durability(
                        settings.getOrDefault(ConfigKeys.DURABILITY_MODE),
                        orElse(settings.get(ConfigKeys.DURABILITY_QUORUM_SIZE), majority),
                        settings.getOrDefault(ConfigKeys.DURABILITY_FSYNC_POLICY));
        Path data = directory(ConfigKeys.PATHS_DATA_DIR);
        Path wal = directory(ConfigKeys.PATHS_WAL_DIR);
        Paths paths = new Paths(data, wal);
        return new Storage(
                durability, paths, BackupKeys.read(settings, paths), SourceKeys.readAll(settings));
    }

    /// A path that cannot be examined passes, because the start then reports the system's reason.
    private static boolean isOtherThanDirectory(Path path) {
        try {
            return !Files.readAttributes(path, BasicFileAttributes.class).isDirectory();
        } catch (IOException e) {
            return false;
        }
    }

    private Path directory(ConfigKey<Path> key) {
        @Nullable Path path = settings.getPath(key);
        if (path == null) {
            return Path.of(key.name()).toAbsolutePath();
        }
        if (isOtherThanDirectory(path)) {
            settings.reportSurroundings(
                    key,
                    "%s exists, but is not a directory. Give a directory, or a path where one can be created."
                            .formatted(ValueType.quote(path.toString())));
        }
        return path;
    }

    private boolean avoidsLeadership() {
        boolean avoids = settings.getOrDefault(ConfigKeys.RAFT_AVOID_LEADERSHIP);
        if (avoids && !settings.getOrDefault(ConfigKeys.RAFT_COMPARE_HEALTH)) {
            settings.report(
                    ConfigKeys.RAFT_AVOID_LEADERSHIP,
                    "cannot be true while raft.compare_health is false. Turn raft.compare_health on, or turn this setting off.");
        }
        return avoids;
    }

    private Tuning tuning() {
        return new Tuning(
                new Raft(
                        settings.getOrDefault(ConfigKeys.RAFT_ELECTION_TIMEOUT_MIN),
                        settings.getOrDefault(ConfigKeys.RAFT_ELECTION_TIMEOUT_MAX),
                        settings.getOrDefault(ConfigKeys.RAFT_SNAPSHOT_THRESHOLD),
                        settings.getOrDefault(ConfigKeys.RAFT_LOG_RETAINED),
                        settings.getOrDefault(ConfigKeys.RAFT_SEGMENT_SIZE),
                        settings.getOrDefault(ConfigKeys.RAFT_CORRUPTION_CHECK_INTERVAL),
                        settings.getOrDefault(ConfigKeys.RAFT_CORRUPTION_CHECK_AT_START),
                        settings.getOrDefault(ConfigKeys.RAFT_COMPARE_HEALTH),
                        avoidsLeadership(),
                        settings.getOrDefault(ConfigKeys.RAFT_SELF_REPAIR)),
                new Batching(
                        settings.getOrDefault(ConfigKeys.BATCHING_MAX_BYTES),
                        settings.getOrDefault(ConfigKeys.BATCHING_MAX_COMMANDS),
                        settings.getOrDefault(ConfigKeys.BATCHING_MAX_WAIT),
                        settings.getOrDefault(ConfigKeys.BATCHING_QUEUE_CAPACITY)),
                new Limits(
                        settings.getOrDefault(ConfigKeys.LIMITS_REQUEST_BYTES),
                        settings.getOrDefault(ConfigKeys.LIMITS_TXN_OPS),
                        orElse(settings.get(ConfigKeys.LIMITS_TXN_WORK), 0L),
                        settings.getOrDefault(ConfigKeys.LIMITS_TXN_WORK_PER_SECOND),
                        settings.getOrDefault(ConfigKeys.LIMITS_REQUEST_TIMEOUT),
                        settings.getOrDefault(ConfigKeys.LIMITS_BACKEND_QUOTA),
                        settings.getOrDefault(ConfigKeys.LIMITS_WATCH_PROGRESS_INTERVAL),
                        settings.getOrDefault(ConfigKeys.LIMITS_GROUPS),
                        orElse(settings.get(ConfigKeys.LIMITS_MEMORY), 0L),
                        orElse(settings.get(ConfigKeys.LIMITS_STORE_THREADS), storeThreads()),
                        LimitKeys.read(settings)),
                new Admin(
                        settings.getOrDefault(ConfigKeys.ADMIN_DRAIN_TIMEOUT),
                        settings.getOrDefault(ConfigKeys.ADMIN_SHUTDOWN_TIMEOUT),
                        settings.getOrDefault(ConfigKeys.ADMIN_STRICT_RECONFIG_CHECK),
                        orElse(settings.get(ConfigKeys.ADMIN_IDENTITIES), List.of()),
                        settings.getOrDefault(PlacementKeys.AUTOMATIC),
                        settings.get(ConfigKeys.UPGRADE_HELD_LEVEL)),
                new Auth(
                        settings.getOrDefault(ConfigKeys.AUTH_TOKEN),
                        settings.getOrDefault(ConfigKeys.AUTH_TOKEN_TTL),
                        settings.getOrDefault(ConfigKeys.AUTH_BCRYPT_COST),
                        settings.getOrDefault(ConfigKeys.AUTH_CERTIFICATE_USERS),
                        settings.getOrDefault(ConfigKeys.AUTH_LOCKOUT_CHECK),
                        tokenKeys()));
    }

    private static int storeThreads() {
        return Math.clamp(Processors.usable(), 2, STORE_THREADS_MAX);
    }

    /// Returns the JWT signing keys, or null unless tokens are signed.
    private @Nullable TokenKeys tokenKeys() {
        if (settings.getOrDefault(ConfigKeys.AUTH_TOKEN) != TokenKind.JWT) {
            return null;
        }
        String method = settings.getOrDefault(ConfigKeys.AUTH_JWT_SIGN_METHOD);
        @Nullable Path privateKey = settings.getPath(ConfigKeys.AUTH_JWT_PRIVATE_KEY);
        @Nullable Path publicKey = settings.getPath(ConfigKeys.AUTH_JWT_PUBLIC_KEY);
        try {
            return TokenKeys.load(SignMethod.of(method).orElseThrow(), privateKey, publicKey);
        } catch (IOException | GeneralSecurityException e) {
            boolean alone = privateKey == null && publicKey != null;
            ConfigKey<Path> key =
                    alone ? ConfigKeys.AUTH_JWT_PUBLIC_KEY : ConfigKeys.AUTH_JWT_PRIVATE_KEY;
            String message =
                    "cannot load the JWT keys for auth.jwt_sign_method \"%s\": %s"
                            .formatted(
                                    method,
                                    e instanceof NoSuchFileException
                                            ? e.getMessage() + " does not exist"
                                            : e.getMessage());
            if (settings.has(key)) {
                settings.reportSurroundings(key, message);
            } else {
                settings.report(key, message);
            }
            return null;
        }
    }

    /// Returns this machine's host name. Reports a problem if the name cannot be used as a node id.
    private String hostName() {
        String name;
        try {
            // Reads the kernel's host name, because the resolver could return an alias.
            name = Files.readString(HOST_NAME).strip();
        } catch (IOException e) {
            settings.reportSurroundings(
                    ConfigKeys.CLUSTER_NODE_ID,
                    "not set, and the host name, which is the default, cannot be read (%s). Set it to %s."
                            .formatted(e, ConfigKeys.CLUSTER_NODE_ID.type().expected()));
            return FALLBACK_NODE_ID;
        }
        if (ConfigKeys.CLUSTER_NODE_ID.type().accepts().test(name)) {
            return name;
        }
        settings.reportSurroundings(
                ConfigKeys.CLUSTER_NODE_ID,
                "not set, and the host name %s, which is the default, is not a valid node ID. Set it to %s."
                        .formatted(
                                ValueType.quote(name),
                                ConfigKeys.CLUSTER_NODE_ID.type().expected()));
        return FALLBACK_NODE_ID;
    }

    private static <T> T orElse(@Nullable T value, T other) {
        return value != null ? value : other;
    }
}
