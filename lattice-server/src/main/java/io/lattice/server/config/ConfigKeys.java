package io.lattice.server.config;

import io.lattice.cp.policy.LeaseTtlPolicy;
import io.lattice.cp.policy.QuotaPolicy.SpaceRecovery;
import io.lattice.gateway.admission.Capacity;
import io.lattice.gateway.http.BrowserAccess;
import io.lattice.gateway.http.ClientRules;
import io.lattice.gateway.security.AddressCheck;
import io.lattice.gateway.security.CipherSuites;
import io.lattice.gateway.security.SignMethod;
import io.lattice.gateway.wire.HostPort;
import io.lattice.gateway.wire.ListenAddress;
import io.lattice.gateway.wire.MemberNames;
import io.lattice.server.config.LatticeConfig.ClientCertificates;
import io.lattice.server.config.LatticeConfig.ControlPlaneMode;
import io.lattice.server.config.LatticeConfig.DurabilityMode;
import io.lattice.server.config.LatticeConfig.FsyncPolicy;
import io.lattice.server.config.LatticeConfig.LogLevel;
import io.lattice.server.config.LatticeConfig.Peer;
import io.lattice.server.config.LatticeConfig.TokenKind;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// Defines the configuration keys with their types, ranges and defaults. The keys of an individual
/// tenant's table are in [TenantKeys] instead, and the keys of resource limits are included from
/// [LimitKeys]. The loader, the configuration records and the test of `config/lattice.toml` all
/// share this table.
final class ConfigKeys {
    private static final long KIB = 1024;
    private static final long MIB = 1024 * KIB;
    private static final long GIB = 1024 * MIB;
    private static final long TIB = 1024 * GIB;
    private static final long HOUR_MS = 3_600_000;
    private static final long DAY_MS = 24 * HOUR_MS;

    static final ValueType<String> ANY_NAME =
            ValueType.text(Pattern.compile("\\S(.*\\S)?"), "a name without spaces around it");

    static final ValueType<String> NAME =
            ValueType.text(
                    Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,62}"),
                    "1 to 63 letters, digits, '.', '_' or '-', starting with a letter or digit");

    /// A node id may be as long as a fully qualified host name, which some etcd deployments use as
    /// the member name.
    static final ValueType<String> NODE_ID =
            ValueType.text(
                    MemberNames.NODE_ID,
                    "1 to 255 letters, digits, '.', '_' or '-', starting with a letter or digit");

    /// A common name or subject alternative name of a certificate.
    static final ValueType<String> IDENTITY =
            ValueType.text(
                    Pattern.compile("\\S(.{0,253}\\S)?"),
                    "1 to 255 characters without spaces around them");

    /// It has a section of its own, because older versions ignore the variables of unknown sections.
    static final ConfigKey<Integer> UPGRADE_HELD_LEVEL =
            ConfigKey.optional("upgrade.held_level", ValueType.int32(0, 1_000));

    static final ConfigKey<ControlPlaneMode> CONTROL_PLANE_MODE =
            ConfigKey.withDefault(
                    "control_plane.mode",
                    ValueType.choice(ControlPlaneMode.class),
                    ControlPlaneMode.STANDALONE);
    static final ConfigKey<List<URI>> CONTROL_PLANE_ENDPOINTS =
            ConfigKey.optional("control_plane.endpoints", ValueType.list(ValueType.url()));
    static final ConfigKey<Path> CONTROL_PLANE_TLS_CHAIN =
            ConfigKey.optional("control_plane.tls_chain_path", ValueType.path());
    static final ConfigKey<Path> CONTROL_PLANE_TLS_KEY =
            ConfigKey.optional("control_plane.tls_key_path", ValueType.path());
    static final ConfigKey<Path> CONTROL_PLANE_TLS_CA =
            ConfigKey.optional("control_plane.tls_ca_path", ValueType.path());
    static final ConfigKey<Duration> CONTROL_PLANE_CACHE_TTL =
            ConfigKey.withDefault(
                    "control_plane.cache_ttl_seconds",
                    ValueType.seconds(1, 86_400),
                    Duration.ofMinutes(5));
    static final ConfigKey<Duration> CONTROL_PLANE_CACHE_GRACE =
            ConfigKey.withDefault(
                    "control_plane.cache_grace_ms",
                    ValueType.millis(0, DAY_MS),
                    Duration.ofSeconds(30));

    static final ConfigKey<String> CLUSTER_NAME =
            ConfigKey.withDefault("cluster.name", NAME, "lattice");
    static final ConfigKey<String> CLUSTER_NODE_ID = ConfigKey.optional("cluster.node_id", NODE_ID);
    static final ConfigKey<String> CLUSTER_MEMBER_NAME =
            ConfigKey.optional(
                    "cluster.member_name",
                    ValueType.text(
                            Pattern.compile("[\\P{Cc}\t]{1,4096}"),
                            "1 to 4096 characters without control characters"));
    static final ConfigKey<HostPort> CLUSTER_RAFT_BIND =
            ConfigKey.optional("cluster.raft_bind", ValueType.bind());
    static final ConfigKey<List<HostPort>> CLUSTER_MORE_RAFT_BINDS =
            ConfigKey.optional("cluster.more_raft_binds", ValueType.list(ValueType.bind()));
    static final ConfigKey<HostPort> CLUSTER_RAFT_ADDRESS =
            ConfigKey.optional("cluster.raft_address", ValueType.hostPort());
    static final ConfigKey<List<Peer>> CLUSTER_PEERS =
            ConfigKey.optional("cluster.peers", ValueType.list(ValueType.peer(NODE_ID)));
    static final ConfigKey<InitialState> CLUSTER_INITIAL_STATE =
            ConfigKey.withDefault(
                    "cluster.initial_state",
                    ValueType.choice(InitialState.class),
                    InitialState.NEW);
    static final ConfigKey<Boolean> CLUSTER_ALLOW_REPEATED_FORCE =
            ConfigKey.withDefault("cluster.allow_repeated_force", ValueType.bool(), false);
    static final ConfigKey<List<URI>> CLUSTER_CLIENT_URLS =
            ConfigKey.optional("cluster.client_urls", ValueType.list(ValueType.listenUrl()));
    static final ConfigKey<Boolean> CLUSTER_INSECURE =
            ConfigKey.withDefault("cluster.insecure", ValueType.bool(), false);
    static final ConfigKey<PeerCertificates> CLUSTER_PEER_CERTIFICATES =
            ConfigKey.withDefault(
                    "cluster.peer_certificates",
                    ValueType.choice(PeerCertificates.class),
                    PeerCertificates.CHECKED);
    static final ConfigKey<AddressCheck.Rule> CLUSTER_CALLER_ADDRESSES =
            ConfigKey.withDefault(
                    "cluster.caller_addresses",
                    ValueType.choice(AddressCheck.Rule.class),
                    AddressCheck.Rule.EXCEPT_NODES);
    static final ConfigKey<Path> CLUSTER_TLS_CHAIN =
            ConfigKey.optional("cluster.tls_chain_path", ValueType.path());
    static final ConfigKey<Path> CLUSTER_TLS_KEY =
            ConfigKey.optional("cluster.tls_key_path", ValueType.path());
    static final ConfigKey<Path> CLUSTER_TLS_CA =
            ConfigKey.optional("cluster.tls_ca_path", ValueType.path());
    static final ConfigKey<Path> CLUSTER_CALLER_CHAIN =
            ConfigKey.optional("cluster.caller_chain_path", ValueType.path());
    static final ConfigKey<Path> CLUSTER_CALLER_KEY =
            ConfigKey.optional("cluster.caller_key_path", ValueType.path());
    static final ConfigKey<List<String>> CLUSTER_PEER_NAMES =
            ConfigKey.optional("cluster.peer_common_names", ValueType.list(ANY_NAME));
    static final ConfigKey<List<String>> CLUSTER_PEER_HOSTS =
            ConfigKey.optional("cluster.peer_hosts", ValueType.list(ANY_NAME));
    static final ConfigKey<Path> CLUSTER_CRL =
            ConfigKey.optional("cluster.crl_path", ValueType.path());

    static final ConfigKey<ListenAddress> GRPC_BIND =
            ConfigKey.withDefault(
                    "listeners.grpc.bind",
                    ValueType.listenAddress(),
                    new HostPort("0.0.0.0", 2379));
    static final ConfigKey<List<ListenAddress>> GRPC_MORE_BINDS =
            ConfigKey.optional(
                    "listeners.grpc.more_binds", ValueType.list(ValueType.listenAddress()));
    static final ConfigKey<List<ListenAddress>> GRPC_PLAIN_BINDS =
            ConfigKey.optional(
                    "listeners.grpc.plain_binds", ValueType.list(ValueType.listenAddress()));
    static final ConfigKey<List<ListenAddress>> GRPC_HTTP_BINDS =
            ConfigKey.optional(
                    "listeners.grpc.http_binds", ValueType.list(ValueType.listenAddress()));
    static final ConfigKey<Boolean> GRPC_BIND_AT_ONCE =
            ConfigKey.withDefault("listeners.grpc.bind_at_once", ValueType.bool(), false);
    static final ConfigKey<Boolean> GRPC_INSECURE =
            ConfigKey.withDefault("listeners.grpc.insecure", ValueType.bool(), false);
    static final ConfigKey<Path> GRPC_TLS_CHAIN =
            ConfigKey.optional("listeners.grpc.tls_chain_path", ValueType.path());
    static final ConfigKey<Path> GRPC_TLS_KEY =
            ConfigKey.optional("listeners.grpc.tls_key_path", ValueType.path());
    static final ConfigKey<Path> GRPC_CLIENT_CA =
            ConfigKey.optional("listeners.grpc.client_ca_path", ValueType.path());
    static final ConfigKey<List<String>> GRPC_CLIENT_HOSTS =
            ConfigKey.optional("listeners.grpc.client_hosts", ValueType.list(ANY_NAME));
    static final ConfigKey<Path> GRPC_CLIENT_CRL =
            ConfigKey.optional("listeners.grpc.client_crl_path", ValueType.path());
    static final ConfigKey<ClientCertificates> GRPC_CLIENT_CERTIFICATES =
            ConfigKey.withDefault(
                    "listeners.grpc.client_certificates",
                    ValueType.choice(ClientCertificates.class),
                    ClientCertificates.EXCEPT_HEALTH);
    static final ConfigKey<TlsVersion> GRPC_MIN_TLS_VERSION =
            ConfigKey.withDefault(
                    "listeners.grpc.min_tls_version",
                    ValueType.choice(TlsVersion.class),
                    TlsVersion.TLS_1_2);
    static final ConfigKey<TlsVersion> GRPC_MAX_TLS_VERSION =
            ConfigKey.withDefault(
                    "listeners.grpc.max_tls_version",
                    ValueType.choice(TlsVersion.class),
                    TlsVersion.TLS_1_3);
    static final ConfigKey<Boolean> GRPC_TLS_RULES_FOR_PEERS =
            ConfigKey.withDefault("listeners.grpc.tls_rules_for_peers", ValueType.bool(), false);
    static final ConfigKey<List<String>> GRPC_CIPHER_SUITES =
            ConfigKey.optional(
                    "listeners.grpc.cipher_suites",
                    ValueType.list(
                            ValueType.text(
                                    Pattern.compile(String.join("|", CipherSuites.SOUND)),
                                    "one of " + String.join(", ", CipherSuites.SOUND))));
    static final ConfigKey<Integer> GRPC_MAX_CONNECTIONS =
            ConfigKey.optional("listeners.grpc.max_connections", ValueType.int32(1, 1_000_000));
    static final ConfigKey<Duration> GRPC_IDLE_TIMEOUT =
            ConfigKey.withDefault(
                    "listeners.grpc.idle_timeout_ms",
                    ValueType.millis(1_000, DAY_MS),
                    Duration.ofMinutes(5));
    static final ConfigKey<Boolean> GRPC_JSON_GATEWAY =
            ConfigKey.withDefault("listeners.grpc.json_gateway", ValueType.bool(), true);
    static final ConfigKey<Integer> GRPC_CONNECTION_CALLS =
            ConfigKey.withDefault(
                    "listeners.grpc.connection_calls_max",
                    ValueType.int32(0, Integer.MAX_VALUE),
                    ClientRules.DEFAULT.callsMax());
    static final ConfigKey<Duration> GRPC_PING_PAUSE_MIN =
            ConfigKey.withDefault(
                    "listeners.grpc.ping_pause_min_ms",
                    ValueType.millis(1, DAY_MS),
                    ClientRules.DEFAULT.pingPauseMin());
    static final ConfigKey<Duration> GRPC_PING_AFTER =
            ConfigKey.withDefault(
                    "listeners.grpc.ping_after_ms",
                    ValueType.millis(1_000, DAY_MS),
                    ClientRules.DEFAULT.pingAfter());
    static final ConfigKey<Duration> GRPC_PING_TIMEOUT =
            ConfigKey.withDefault(
                    "listeners.grpc.ping_timeout_ms",
                    ValueType.millis(100, DAY_MS),
                    ClientRules.DEFAULT.pingTimeout());
    static final ConfigKey<List<String>> GRPC_CORS_ORIGINS =
            ConfigKey.withDefault(
                    "listeners.grpc.cors_origins", ValueType.list(ANY_NAME), List.of());
    static final ConfigKey<Boolean> GRPC_SERVE_OTHER_ORIGINS =
            ConfigKey.withDefault("listeners.grpc.serve_other_origins", ValueType.bool(), false);
    static final ConfigKey<List<String>> GRPC_ALLOWED_HOSTS =
            ConfigKey.withDefault(
                    "listeners.grpc.allowed_hosts", ValueType.list(ANY_NAME), BrowserAccess.ANY);

    static final ConfigKey<DurabilityMode> DURABILITY_MODE =
            ConfigKey.withDefault(
                    "durability.mode",
                    ValueType.choice(DurabilityMode.class),
                    DurabilityMode.QUORUM);
    static final ConfigKey<Integer> DURABILITY_QUORUM_SIZE =
            ConfigKey.optional("durability.quorum_size", ValueType.int32(1, 64));
    static final ConfigKey<FsyncPolicy> DURABILITY_FSYNC_POLICY =
            ConfigKey.withDefault(
                    "durability.fsync_policy",
                    ValueType.choice(FsyncPolicy.class),
                    FsyncPolicy.ALWAYS);

    static final ConfigKey<Path> PATHS_DATA_DIR =
            ConfigKey.required("paths.data_dir", ValueType.path());
    static final ConfigKey<Path> PATHS_WAL_DIR =
            ConfigKey.required("paths.wal_dir", ValueType.path());

    static final ConfigKey<String> TENANTS_DEFAULT_TENANT =
            ConfigKey.withDefault("tenants.default_tenant", NAME, "default");
    static final ConfigKey<Boolean> TENANTS_DEFAULT_OPEN =
            ConfigKey.withDefault("tenants.default_tenant_open", ValueType.bool(), true);
    static final ConfigKey<Long> TENANTS_QPS_LIMIT =
            ConfigKey.optional("tenants.default_qps_limit", ValueType.integer(1, 1_000_000_000));
    static final ConfigKey<Long> TENANTS_BYTES_LIMIT =
            ConfigKey.optional("tenants.default_bytes_limit", ValueType.integer(KIB, TIB));
    static final ConfigKey<SpaceRecovery> TENANTS_SPACE_RECOVERY =
            ConfigKey.withDefault(
                    "tenants.space_recovery",
                    ValueType.choice(SpaceRecovery.class),
                    SpaceRecovery.MANUAL);
    static final ConfigKey<Retention.Mode> TENANTS_COMPACTION_MODE =
            ConfigKey.withDefault(
                    "tenants.auto_compaction_mode",
                    ValueType.choice(Retention.Mode.class),
                    Retention.Mode.PERIODIC);
    static final ConfigKey<Retention> TENANTS_COMPACTION_RETENTION =
            ConfigKey.withDefault(
                    "tenants.auto_compaction_retention", Retention.TYPE, Retention.NONE);
    static final ConfigKey<Duration> TENANTS_LEASE_TTL_DEFAULT =
            ConfigKey.withDefault(
                    "tenants.lease_ttl_default_ms",
                    ValueType.millis(1_000, 365 * DAY_MS),
                    Duration.ofMinutes(1));
    static final ConfigKey<Duration> TENANTS_LEASE_TTL_MAX =
            ConfigKey.optional(
                    "tenants.lease_ttl_max_ms",
                    ValueType.millis(1_000, LeaseTtlPolicy.LONGEST.toMillis()));
    static final ConfigKey<Duration> TENANTS_WATCH_IDLE_TIMEOUT =
            ConfigKey.withDefault(
                    "tenants.watch_idle_timeout_ms",
                    ValueType.millis(1_000, DAY_MS),
                    Duration.ofMinutes(5));

    static final ConfigKey<TokenKind> AUTH_TOKEN =
            ConfigKey.withDefault(
                    "auth.token", ValueType.choice(TokenKind.class), TokenKind.SIMPLE);
    static final ConfigKey<Duration> AUTH_TOKEN_TTL =
            ConfigKey.withDefault(
                    "auth.token_ttl_seconds",
                    ValueType.seconds(1, 3_153_600_000L),
                    Duration.ofMinutes(5));
    static final ConfigKey<Integer> AUTH_BCRYPT_COST =
            ConfigKey.withDefault("auth.bcrypt_cost", ValueType.int32(4, 31), 10);
    static final ConfigKey<Boolean> AUTH_CERTIFICATE_USERS =
            ConfigKey.withDefault("auth.certificate_users", ValueType.bool(), true);
    static final ConfigKey<Boolean> AUTH_LOCKOUT_CHECK =
            ConfigKey.withDefault("auth.lockout_check", ValueType.bool(), true);
    static final ConfigKey<String> AUTH_JWT_SIGN_METHOD =
            ConfigKey.withDefault(
                    "auth.jwt_sign_method",
                    ValueType.text(
                            Pattern.compile(String.join("|", SignMethod.names())),
                            "one of " + String.join(", ", SignMethod.names())),
                    SignMethod.RS256.text());
    static final ConfigKey<Path> AUTH_JWT_PRIVATE_KEY =
            ConfigKey.optional("auth.jwt_private_key_path", ValueType.path());
    static final ConfigKey<Path> AUTH_JWT_PUBLIC_KEY =
            ConfigKey.optional("auth.jwt_public_key_path", ValueType.path());

    static final ConfigKey<Boolean> TELEMETRY_ENABLED =
            ConfigKey.withDefault("telemetry.enabled", ValueType.bool(), true);
    static final ConfigKey<Boolean> TELEMETRY_OWN_PORT =
            ConfigKey.withDefault("telemetry.own_port", ValueType.bool(), true);
    static final ConfigKey<HostPort> TELEMETRY_METRICS_BIND =
            ConfigKey.withDefault(
                    "telemetry.metrics_bind",
                    ValueType.hostPort(),
                    new HostPort("127.0.0.1", 9090));
    static final ConfigKey<List<URI>> TELEMETRY_METRICS_URLS =
            ConfigKey.optional("telemetry.metrics_urls", ValueType.list(ValueType.listenUrl()));
    static final ConfigKey<LogLevel> TELEMETRY_LOG_LEVEL =
            ConfigKey.withDefault(
                    "telemetry.log_level", ValueType.choice(LogLevel.class), LogLevel.INFO);
    static final ConfigKey<Boolean> TELEMETRY_JSON_LOGS =
            ConfigKey.withDefault("telemetry.json_logs", ValueType.bool(), true);
    static final ConfigKey<List<String>> TELEMETRY_LOG_OUTPUTS =
            ConfigKey.withDefault(
                    "telemetry.log_outputs",
                    ValueType.someOf(
                            ValueType.text(
                                    Pattern.compile("stdout|stderr|/.*[^/]"),
                                    "\"stdout\", \"stderr\" or the absolute path of a file")),
                    List.of(LogOutputs.STDOUT));
    static final ConfigKey<Long> TELEMETRY_LOG_FILE_BYTES =
            ConfigKey.withDefault(
                    "telemetry.log_file_bytes_max", ValueType.integer(MIB, TIB), 100 * MIB);
    static final ConfigKey<Integer> TELEMETRY_LOG_FILES =
            ConfigKey.withDefault("telemetry.log_files_max", ValueType.int32(1, 20), 10);
    static final ConfigKey<Duration> TELEMETRY_SLOW_REQUEST =
            ConfigKey.withDefault(
                    "telemetry.slow_request_ms",
                    ValueType.millis(0, HOUR_MS),
                    Duration.ofMillis(500));
    static final ConfigKey<Path> TELEMETRY_AUDIT_LOG =
            ConfigKey.optional("telemetry.audit_log_path", ValueType.path());
    static final ConfigKey<Integer> TELEMETRY_CERTIFICATE_DAYS =
            ConfigKey.withDefault(
                    "telemetry.certificate_warning_days", ValueType.int32(0, 365), 21);
    static final ConfigKey<Boolean> TELEMETRY_AUDIT_READS =
            ConfigKey.withDefault("telemetry.audit_reads", ValueType.bool(), false);
    static final ConfigKey<Long> TELEMETRY_AUDIT_BYTES =
            ConfigKey.withDefault(
                    "telemetry.audit_log_bytes_max", ValueType.integer(MIB, TIB), 100 * MIB);
    static final ConfigKey<Integer> TELEMETRY_AUDIT_FILES =
            ConfigKey.withDefault("telemetry.audit_log_files_max", ValueType.int32(1, 20), 10);

    static final ConfigKey<Duration> RAFT_ELECTION_TIMEOUT_MIN =
            ConfigKey.withDefault(
                    "raft.election_timeout_min_ms",
                    ValueType.millis(50, 60_000),
                    Duration.ofMillis(500));
    static final ConfigKey<Duration> RAFT_ELECTION_TIMEOUT_MAX =
            ConfigKey.withDefault(
                    "raft.election_timeout_max_ms",
                    ValueType.millis(100, 120_000),
                    Duration.ofSeconds(1));
    static final ConfigKey<Long> RAFT_SNAPSHOT_THRESHOLD =
            ConfigKey.withDefault(
                    "raft.snapshot_threshold_entries",
                    ValueType.integer(LatticeConfig.SNAPSHOT_ENTRIES_MIN, 1_000_000_000),
                    100_000L);
    static final ConfigKey<Long> RAFT_LOG_RETAINED =
            ConfigKey.withDefault(
                    "raft.log_retained_entries", ValueType.integer(0, 1_000_000_000), 100_000L);
    static final ConfigKey<Long> RAFT_SEGMENT_SIZE =
            ConfigKey.withDefault(
                    "raft.segment_size_bytes", ValueType.integer(4 * MIB, GIB), 8 * MIB);

    static final ConfigKey<Duration> RAFT_CORRUPTION_CHECK_INTERVAL =
            ConfigKey.withDefault(
                    "raft.corruption_check_interval_ms",
                    ValueType.millis(0, DAY_MS),
                    Duration.ofMinutes(1));
    static final ConfigKey<Boolean> RAFT_CORRUPTION_CHECK_AT_START =
            ConfigKey.withDefault("raft.corruption_check_at_start", ValueType.bool(), true);
    static final ConfigKey<Boolean> RAFT_COMPARE_HEALTH =
            ConfigKey.withDefault("raft.compare_health", ValueType.bool(), true);
    static final ConfigKey<Boolean> RAFT_AVOID_LEADERSHIP =
            ConfigKey.withDefault("raft.avoid_leadership", ValueType.bool(), false);

    static final ConfigKey<Boolean> RAFT_SELF_REPAIR =
            ConfigKey.withDefault("raft.self_repair", ValueType.bool(), true);

    static final ConfigKey<Integer> BATCHING_MAX_BYTES =
            ConfigKey.withDefault(
                    "batching.max_batch_bytes",
                    ValueType.int32((int) (64 * KIB), (int) (3 * MIB)),
                    (int) MIB);
    static final ConfigKey<Integer> BATCHING_MAX_COMMANDS =
            ConfigKey.withDefault("batching.max_batch_commands", ValueType.int32(1, 65_536), 4_096);
    static final ConfigKey<Duration> BATCHING_MAX_WAIT =
            ConfigKey.withDefault(
                    "batching.max_wait_ms", ValueType.millis(0, 50), Duration.ofMillis(8));
    static final ConfigKey<Integer> BATCHING_QUEUE_CAPACITY =
            ConfigKey.withDefault("batching.queue_capacity", ValueType.int32(1, 1_000_000), 16_384);

    static final ConfigKey<Integer> LIMITS_REQUEST_BYTES =
            ConfigKey.withDefault(
                    "limits.request_bytes",
                    ValueType.int32((int) KIB, LatticeConfig.REQUEST_BYTES_MAX),
                    1_572_864);
    static final ConfigKey<Integer> LIMITS_TXN_OPS =
            ConfigKey.withDefault(
                    "limits.txn_ops", ValueType.int32(1, LatticeConfig.TXN_OPS_MAX), 128);
    static final ConfigKey<Long> LIMITS_TXN_WORK =
            ConfigKey.optional("limits.txn_work", ValueType.integer(10_000, 1_000_000_000));
    static final ConfigKey<Long> LIMITS_TXN_WORK_PER_SECOND =
            ConfigKey.withDefault(
                    "limits.txn_work_per_second", ValueType.integer(0, 1_000_000_000), 25_000L);
    static final ConfigKey<Duration> LIMITS_REQUEST_TIMEOUT =
            ConfigKey.withDefault(
                    "limits.request_timeout_ms",
                    ValueType.millis(100, HOUR_MS),
                    Duration.ofSeconds(7));
    static final ConfigKey<Long> LIMITS_BACKEND_QUOTA =
            ConfigKey.withDefault(
                    "limits.backend_quota_bytes", ValueType.integer(0, 1_024 * TIB), 2 * GIB);
    static final ConfigKey<Duration> LIMITS_WATCH_PROGRESS_INTERVAL =
            ConfigKey.withDefault(
                    "limits.watch_progress_interval_ms",
                    ValueType.millis(100, DAY_MS),
                    Duration.ofMinutes(10));
    static final ConfigKey<Integer> LIMITS_GROUPS =
            ConfigKey.withDefault("limits.groups_max", ValueType.int32(1, 10_000), 256);
    static final ConfigKey<Long> LIMITS_MEMORY =
            ConfigKey.optional("limits.memory_bytes", ValueType.integer(384L << 20, 1L << 40));
    static final ConfigKey<Integer> LIMITS_STORE_THREADS =
            ConfigKey.optional("limits.store_threads", ValueType.int32(2, 256));

    static final ConfigKey<Duration> ADMIN_DRAIN_TIMEOUT =
            ConfigKey.withDefault(
                    "admin.drain_timeout_ms", ValueType.millis(0, HOUR_MS), Duration.ofSeconds(5));
    static final ConfigKey<Duration> ADMIN_SHUTDOWN_TIMEOUT =
            ConfigKey.withDefault(
                    "admin.shutdown_timeout_ms",
                    ValueType.millis(1_000, HOUR_MS),
                    Duration.ofSeconds(20));
    static final ConfigKey<Boolean> ADMIN_STRICT_RECONFIG_CHECK =
            ConfigKey.withDefault("admin.strict_reconfig_check", ValueType.bool(), true);
    static final ConfigKey<List<String>> ADMIN_IDENTITIES =
            ConfigKey.optional("admin.identities", ValueType.someOf(IDENTITY));

    /// All keys: those above in the order of the reference file, then [BackupKeys],
    /// [PlacementKeys] and those of each [Limit].
    static final List<ConfigKey<?>> ALL =
            withLimits(
                    CONTROL_PLANE_MODE,
                    CONTROL_PLANE_ENDPOINTS,
                    CONTROL_PLANE_TLS_CHAIN,
                    CONTROL_PLANE_TLS_KEY,
                    CONTROL_PLANE_TLS_CA,
                    CONTROL_PLANE_CACHE_TTL,
                    CONTROL_PLANE_CACHE_GRACE,
                    CLUSTER_NAME,
                    CLUSTER_NODE_ID,
                    CLUSTER_MEMBER_NAME,
                    CLUSTER_RAFT_BIND,
                    CLUSTER_MORE_RAFT_BINDS,
                    CLUSTER_RAFT_ADDRESS,
                    CLUSTER_PEERS,
                    CLUSTER_INITIAL_STATE,
                    CLUSTER_ALLOW_REPEATED_FORCE,
                    CLUSTER_CLIENT_URLS,
                    CLUSTER_INSECURE,
                    CLUSTER_PEER_CERTIFICATES,
                    CLUSTER_CALLER_ADDRESSES,
                    CLUSTER_TLS_CHAIN,
                    CLUSTER_TLS_KEY,
                    CLUSTER_TLS_CA,
                    CLUSTER_CALLER_CHAIN,
                    CLUSTER_CALLER_KEY,
                    CLUSTER_PEER_NAMES,
                    CLUSTER_PEER_HOSTS,
                    CLUSTER_CRL,
                    GRPC_BIND,
                    GRPC_MORE_BINDS,
                    GRPC_PLAIN_BINDS,
                    GRPC_HTTP_BINDS,
                    GRPC_BIND_AT_ONCE,
                    GRPC_INSECURE,
                    GRPC_TLS_CHAIN,
                    GRPC_TLS_KEY,
                    GRPC_CLIENT_CA,
                    GRPC_CLIENT_HOSTS,
                    GRPC_CLIENT_CRL,
                    GRPC_CLIENT_CERTIFICATES,
                    GRPC_MIN_TLS_VERSION,
                    GRPC_MAX_TLS_VERSION,
                    GRPC_CIPHER_SUITES,
                    GRPC_TLS_RULES_FOR_PEERS,
                    GRPC_MAX_CONNECTIONS,
                    GRPC_IDLE_TIMEOUT,
                    GRPC_JSON_GATEWAY,
                    GRPC_CONNECTION_CALLS,
                    GRPC_PING_PAUSE_MIN,
                    GRPC_PING_AFTER,
                    GRPC_PING_TIMEOUT,
                    GRPC_CORS_ORIGINS,
                    GRPC_SERVE_OTHER_ORIGINS,
                    GRPC_ALLOWED_HOSTS,
                    DURABILITY_MODE,
                    DURABILITY_QUORUM_SIZE,
                    DURABILITY_FSYNC_POLICY,
                    PATHS_DATA_DIR,
                    PATHS_WAL_DIR,
                    TENANTS_DEFAULT_TENANT,
                    TENANTS_DEFAULT_OPEN,
                    TENANTS_QPS_LIMIT,
                    TENANTS_BYTES_LIMIT,
                    TENANTS_SPACE_RECOVERY,
                    TENANTS_COMPACTION_MODE,
                    TENANTS_COMPACTION_RETENTION,
                    TENANTS_LEASE_TTL_DEFAULT,
                    TENANTS_LEASE_TTL_MAX,
                    TENANTS_WATCH_IDLE_TIMEOUT,
                    AUTH_TOKEN,
                    AUTH_TOKEN_TTL,
                    AUTH_BCRYPT_COST,
                    AUTH_CERTIFICATE_USERS,
                    AUTH_LOCKOUT_CHECK,
                    AUTH_JWT_SIGN_METHOD,
                    AUTH_JWT_PRIVATE_KEY,
                    AUTH_JWT_PUBLIC_KEY,
                    TELEMETRY_ENABLED,
                    TELEMETRY_OWN_PORT,
                    TELEMETRY_METRICS_BIND,
                    TELEMETRY_METRICS_URLS,
                    TELEMETRY_LOG_LEVEL,
                    TELEMETRY_JSON_LOGS,
                    TELEMETRY_LOG_OUTPUTS,
                    TELEMETRY_LOG_FILE_BYTES,
                    TELEMETRY_LOG_FILES,
                    TELEMETRY_SLOW_REQUEST,
                    TELEMETRY_AUDIT_LOG,
                    TELEMETRY_AUDIT_READS,
                    TELEMETRY_CERTIFICATE_DAYS,
                    TELEMETRY_AUDIT_BYTES,
                    TELEMETRY_AUDIT_FILES,
                    RAFT_ELECTION_TIMEOUT_MIN,
                    RAFT_ELECTION_TIMEOUT_MAX,
                    RAFT_SNAPSHOT_THRESHOLD,
                    RAFT_LOG_RETAINED,
                    RAFT_SEGMENT_SIZE,
                    RAFT_CORRUPTION_CHECK_INTERVAL,
                    RAFT_CORRUPTION_CHECK_AT_START,
                    RAFT_COMPARE_HEALTH,
                    RAFT_AVOID_LEADERSHIP,
                    RAFT_SELF_REPAIR,
                    BATCHING_MAX_BYTES,
                    BATCHING_MAX_COMMANDS,
                    BATCHING_MAX_WAIT,
                    BATCHING_QUEUE_CAPACITY,
                    LIMITS_REQUEST_BYTES,
                    LIMITS_TXN_OPS,
                    LIMITS_TXN_WORK,
                    LIMITS_TXN_WORK_PER_SECOND,
                    LIMITS_REQUEST_TIMEOUT,
                    LIMITS_BACKEND_QUOTA,
                    LIMITS_WATCH_PROGRESS_INTERVAL,
                    LIMITS_GROUPS,
                    LIMITS_MEMORY,
                    LIMITS_STORE_THREADS,
                    ADMIN_DRAIN_TIMEOUT,
                    ADMIN_SHUTDOWN_TIMEOUT,
                    ADMIN_STRICT_RECONFIG_CHECK,
                    ADMIN_IDENTITIES,
                    UPGRADE_HELD_LEVEL);

    private ConfigKeys() {}

    private static List<ConfigKey<?>> withLimits(ConfigKey<?>... keys) {
        List<ConfigKey<?>> all = new ArrayList<>(List.of(keys));
        all.addAll(BackupKeys.all());
        all.addAll(PlacementKeys.all());
        all.addAll(LimitKeys.in(Capacity.TENANTS_SECTION));
        all.addAll(LimitKeys.in(Capacity.NODE_SECTION));
        return List.copyOf(all);
    }
}
