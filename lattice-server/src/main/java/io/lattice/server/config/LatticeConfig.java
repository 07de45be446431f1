package io.lattice.server.config;

import io.lattice.gateway.admission.Capacity;
import io.lattice.gateway.security.TlsFiles;
import io.lattice.gateway.security.TokenKeys;
import io.lattice.gateway.wire.HostPort;
import io.lattice.statemachine.keyspace.FeatureLevel;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The complete configuration of one node, with every default filled in. It is immutable, and
/// always satisfies the range of each key ([ConfigKeys]) and the rules between keys
/// ([ConfigRules]).
///
/// Each section of `config/lattice.toml` has its own record. Related sections are grouped:
/// [Storage] holds `durability`, `paths`, `backup`, `encryption` and `sources`, and [Tuning] holds `raft`,
/// `batching`, `limits`, `admin` and `auth`. This record also has a direct accessor for each grouped
/// section.
///
/// The constructor throws an [IllegalArgumentException] that names all violated rules.
///
/// @param contradictions the settings that do not mean what they say, but do not prevent a start
/// @param sharedSettings the values that must be the same on all nodes, as texts by key
/// @param settings a line for each key with its value, without any secret
public record LatticeConfig(
        ControlPlane controlPlane,
        Cluster cluster,
        GrpcListener grpc,
        Storage storage,
        Tenants tenants,
        Telemetry telemetry,
        Tuning tuning,
        List<ConfigException.Problem> contradictions,
        Map<String, String> sharedSettings,
        List<String> settings) {
    /// The minimum value of `raft.snapshot_threshold_entries`.
    public static final int SNAPSHOT_ENTRIES_MIN = 100;

    /// The maximum value of `limits.request_bytes`.
    public static final int REQUEST_BYTES_MAX = 32 << 20;

    /// The maximum value of `limits.txn_ops`.
    public static final int TXN_OPS_MAX = 100_000;

    public LatticeConfig {
        contradictions = List.copyOf(contradictions);
        sharedSettings = Map.copyOf(sharedSettings);
        settings = List.copyOf(settings);
        List<ConfigRules.Violation> violations =
                ConfigRules.check(controlPlane, cluster, grpc, storage, tenants, telemetry, tuning);
        if (!violations.isEmpty()) {
            throw new IllegalArgumentException(
                    violations.stream()
                            .map(ConfigRules.Violation::toString)
                            .collect(Collectors.joining("; ")));
        }
    }

    /// Returns the same configuration with another id for this node, also in the list of peers.
    public LatticeConfig withNodeId(String nodeId) {
        List<Peer> peers =
                cluster.peers().stream()
                        .map(peer ->
                                peer.nodeId().equals(cluster.nodeId())
                                        ? new Peer(nodeId, peer.raftAddress(), peer.scheme())
                                        : peer)
                        .toList();
        return with(cluster.name(), nodeId, peers);
    }

    /// Returns the same configuration with another cluster name.
    public LatticeConfig withClusterName(String name) {
        return with(name, cluster.nodeId(), cluster.peers());
    }

    private LatticeConfig with(String clusterName, String nodeId, List<Peer> peers) {
        Cluster renamed =
                new Cluster(
                        clusterName,
                        nodeId,
                        cluster.givenMemberName(),
                        cluster.raftBind(),
                        cluster.moreRaftBinds(),
                        cluster.raftAddress(),
                        peers,
                        cluster.join(),
                        cluster.initialState(),
                        cluster.allowRepeatedForce(),
                        cluster.clientUrls(),
                        cluster.nodeIdGiven(),
                        cluster.tls(),
                        cluster.callerTls(),
                        cluster.plainPort());
        return new LatticeConfig(
                controlPlane,
                renamed,
                grpc,
                storage,
                tenants,
                telemetry,
                tuning,
                contradictions,
                sharedSettings,
                settings);
    }

    /// Returns the `durability` section.
    public Durability durability() {
        return storage.durability();
    }

    /// Returns the `paths` section.
    public Paths paths() {
        return storage.paths();
    }

    /// Returns the `backup` and `encryption` sections.
    public BackupConfig backup() {
        return storage.backup();
    }

    /// Returns the sections `sources.NAME` by name.
    public Map<String, SourceConfig> sources() {
        return storage.sources();
    }

    /// Returns the `raft` section.
    public Raft raft() {
        return tuning.raft();
    }

    /// Returns the `batching` section.
    public Batching batching() {
        return tuning.batching();
    }

    /// Returns the `limits` section.
    public Limits limits() {
        return tuning.limits();
    }

    /// Returns the `admin` section.
    public Admin admin() {
        return tuning.admin();
    }

    /// Returns the `auth` section.
    public Auth auth() {
        return tuning.auth();
    }

    /// The source of the manifest, which describes the cluster's tenants, routing and policies.
    public enum ControlPlaneMode {
        /// The node derives one built-in manifest from this configuration.
        STANDALONE,
        /// The node reads manifests from the endpoints of the control plane.
        CLUSTOR
    }

    /// The configuration section `control_plane`, which says where the node gets its manifest (the
    /// description of tenants and Raft groups) and how long it may cache it.
    ///
    /// @param endpoints the etcd v3 endpoints of the control plane; unused in standalone mode,
    ///     otherwise never empty
    /// @param tls the TLS files for connections to the endpoints; null for plain text
    /// @param cacheTtl the age up to which a manifest counts as fresh
    /// @param cacheGrace how far a manifest's age may exceed the TTL before it counts as stale
    public record ControlPlane(
            ControlPlaneMode mode,
            List<URI> endpoints,
            @Nullable TlsFiles tls,
            Duration cacheTtl,
            Duration cacheGrace) {
        public ControlPlane {
            ConfigKeys.CONTROL_PLANE_MODE.require(mode);
            endpoints = ConfigKeys.CONTROL_PLANE_ENDPOINTS.require(List.copyOf(endpoints));
            ConfigKeys.CONTROL_PLANE_CACHE_TTL.require(cacheTtl);
            ConfigKeys.CONTROL_PLANE_CACHE_GRACE.require(cacheGrace);
        }
    }

    /// One voter of the static peer list.
    ///
    /// @param nodeId the peer's `cluster.node_id`
    /// @param raftAddress where the other nodes reach its Raft port
    /// @param scheme "http" or "https" if the peer is given by its URL, else empty
    public record Peer(String nodeId, HostPort raftAddress, String scheme) {
        public Peer {
            ConfigKeys.CLUSTER_NODE_ID.require(nodeId);
            Objects.requireNonNull(raftAddress, "raftAddress");
        }

        /// Creates a peer that is given by its address.
        public Peer(String nodeId, HostPort raftAddress) {
            this(nodeId, raftAddress, "");
        }

        /// Returns the peer as written in `cluster.peers`: `n1=host:2380` or
        /// `n1=https://host:2380`.
        @Override
        public String toString() {
            return nodeId + "=" + (scheme.isEmpty() ? "" : scheme + "://") + raftAddress;
        }
    }

    /// The configuration section `cluster`, which describes this node and its peers.
    ///
    /// @param name the cluster's name; nodes of clusters with different names never talk to each
    ///     other
    /// @param nodeId this node's id, unique and unchanging within the cluster
    /// @param givenMemberName `cluster.member_name`; null if it is not configured
    /// @param raftBind the address that the Raft port listens on
    /// @param moreRaftBinds additional addresses that the Raft port listens on
    /// @param raftAddress the address at which peers reach the Raft port; equal to this node's
    ///     entry in `peers`. With a control plane it is only a guess, because the manifest defines
    ///     it
    /// @param peers all voters, including this node; empty if and only if there is a control plane
    /// @param join the Raft addresses at which a node outside the first group asks for the catalog;
    ///     empty on a member of that group
    /// @param initialState what the node does when it has no data; ignored with a control plane
    /// @param allowRepeatedForce whether `--force-new-cluster` is obeyed in two starts in a row
    /// @param clientUrls the client URLs that MemberList shows for this node; never empty
    /// @param nodeIdGiven whether the node id was configured; otherwise it is the host name
    /// @param tls the TLS files for dialling peers, and for the Raft port unless that is plain
    ///     text; null if there are none
    /// @param callerTls separate TLS files for dialling peers; null to use those of the Raft port
    /// @param plainPort whether the Raft port listens without TLS
    public record Cluster(
            String name,
            String nodeId,
            @Nullable String givenMemberName,
            HostPort raftBind,
            List<HostPort> moreRaftBinds,
            HostPort raftAddress,
            List<Peer> peers,
            List<HostPort> join,
            InitialState initialState,
            boolean allowRepeatedForce,
            List<URI> clientUrls,
            boolean nodeIdGiven,
            @Nullable TlsFiles tls,
            @Nullable TlsFiles callerTls,
            boolean plainPort) {
        public Cluster {
            ConfigKeys.CLUSTER_NAME.require(name);
            ConfigKeys.CLUSTER_NODE_ID.require(nodeId);
            ConfigKeys.CLUSTER_RAFT_BIND.require(raftBind);
            moreRaftBinds = ConfigKeys.CLUSTER_MORE_RAFT_BINDS.require(List.copyOf(moreRaftBinds));
            ConfigKeys.CLUSTER_RAFT_ADDRESS.require(raftAddress);
            peers = ConfigKeys.CLUSTER_PEERS.require(List.copyOf(peers));
            join = List.copyOf(join);
            clientUrls = ConfigKeys.CLUSTER_CLIENT_URLS.require(List.copyOf(clientUrls));
        }

        /// Returns the name that MemberList shows for this node.
        public String memberName() {
            return givenMemberName != null ? givenMemberName : nodeId;
        }

        /// Returns whether each member is dialled with or without TLS as its peer URL says.
        public boolean dialsByUrl() {
            return hasUrls(peers);
        }

        static boolean hasUrls(List<Peer> peers) {
            return peers.stream().anyMatch(peer -> !peer.scheme().isEmpty());
        }

        /// Returns all addresses that the Raft port listens on.
        public List<HostPort> raftBinds() {
            return Stream.concat(Stream.of(raftBind), moreRaftBinds.stream()).toList();
        }

        /// Returns the quorum size, the smallest number of voters that is more than half of them.
        public int majority() {
            return peers.size() / 2 + 1;
        }
    }

    /// Whether clients of a port with TLS need a certificate.
    public enum ClientCertificates {
        /// The handshake fails without a certificate.
        STRICT,
        /// Only the health endpoints need no certificate.
        EXCEPT_HEALTH,
        /// Only the health, version and metrics endpoints need no certificate.
        REQUIRED,
        /// A client without a certificate is treated like a client that no tenant lists.
        OPTIONAL,
        /// Clients are not asked for a certificate, and no client CA is configured.
        NONE
    }

    /// The condition under which a write is acknowledged.
    public enum DurabilityMode {
        /// Acknowledge when all voters have the write on disk.
        SYNC,
        /// Acknowledge when a majority of the voters have the write on disk.
        QUORUM,
        /// Acknowledge when a majority of the voters have the write in memory.
        ASYNC
    }

    /// The policy for when the Raft log is fsynced.
    public enum FsyncPolicy {
        /// Fsync before an entry counts as stored.
        ALWAYS
    }

    /// The configuration section `durability`, which determines when a write is acknowledged.
    ///
    /// @param quorumSize the majority of the voters; 0 if it follows from the control plane's
    ///     manifest
    public record Durability(DurabilityMode mode, int quorumSize, FsyncPolicy fsyncPolicy) {
        public Durability {
            ConfigKeys.DURABILITY_MODE.require(mode);
            if (quorumSize != 0) {
                ConfigKeys.DURABILITY_QUORUM_SIZE.require(quorumSize);
            }
            ConfigKeys.DURABILITY_FSYNC_POLICY.require(fsyncPolicy);
        }
    }

    /// The configuration section `paths`, which names the node's directories. Both paths are
    /// absolute and normalized, and neither contains the other.
    ///
    /// @param dataDir the directory of RocksDB and its snapshots
    /// @param walDir the directory of the Raft log
    public record Paths(Path dataDir, Path walDir) {
        public Paths {
            ConfigKeys.PATHS_DATA_DIR.require(dataDir);
            ConfigKeys.PATHS_WAL_DIR.require(walDir);
        }
    }

    /// Groups the configuration sections `durability`, `paths`, `backup` and `encryption`.
    public record Storage(
            Durability durability,
            Paths paths,
            BackupConfig backup,
            Map<String, SourceConfig> sources) {
        public Storage {
            sources = Map.copyOf(sources);
            Objects.requireNonNull(durability, "durability");
            Objects.requireNonNull(paths, "paths");
            Objects.requireNonNull(backup, "backup");
        }
    }

    /// The configuration section `tenants`. It holds the configured tenants, and the defaults for
    /// settings that a tenant does not define itself.
    ///
    /// @param defaultTenantOpen whether clients that no tenant lists may use the default tenant
    /// @param qpsLimit the limit on requests per second; null for unlimited
    /// @param bytesLimit the limit on bytes per second; null for unlimited
    /// @param leaseTtlDefault the TTL of a lease that is requested with TTL 0
    /// @param leaseTtlMax the maximum lease TTL; longer TTLs are reduced to it
    /// @param watchIdleTimeout a watch stream without watchers is closed after this time
    /// @param tenants the effective settings of all tenants by name, including the default tenant
    /// @param defaults the settings of a tenant that has no table
    public record Tenants(
            String defaultTenant,
            boolean defaultTenantOpen,
            @Nullable Long qpsLimit,
            @Nullable Long bytesLimit,
            Duration leaseTtlDefault,
            Duration leaseTtlMax,
            Duration watchIdleTimeout,
            TenantConfig defaults,
            Map<String, TenantConfig> tenants) {
        public Tenants {
            ConfigKeys.TENANTS_DEFAULT_TENANT.require(defaultTenant);
            if (qpsLimit != null) {
                ConfigKeys.TENANTS_QPS_LIMIT.require(qpsLimit);
            }
            if (bytesLimit != null) {
                ConfigKeys.TENANTS_BYTES_LIMIT.require(bytesLimit);
            }
            ConfigKeys.TENANTS_LEASE_TTL_DEFAULT.require(leaseTtlDefault);
            ConfigKeys.TENANTS_LEASE_TTL_MAX.require(leaseTtlMax);
            ConfigKeys.TENANTS_WATCH_IDLE_TIMEOUT.require(watchIdleTimeout);
            tenants = Map.copyOf(tenants);
            tenants.keySet().forEach(ConfigKeys.TENANTS_DEFAULT_TENANT::require);
            if (!tenants.containsKey(defaultTenant)) {
                throw new IllegalArgumentException(
                        "tenants: the default tenant " + defaultTenant + " is missing");
            }
        }
    }

    /// The lowest severity of messages that are logged.
    public enum LogLevel {
        ERROR,
        WARN,
        INFO,
        DEBUG,
        TRACE
    }

    /// The settings of the audit log, which records which client made which call.
    ///
    /// @param path the current log file; rotated files are kept in the same directory
    /// @param reads whether read-only calls are logged too
    /// @param bytesMax the maximum size of one file
    /// @param filesMax the number of rotated files to keep
    public record AuditLog(Path path, boolean reads, long bytesMax, int filesMax) {
        public AuditLog {
            ConfigKeys.TELEMETRY_AUDIT_LOG.require(path);
            ConfigKeys.TELEMETRY_AUDIT_BYTES.require(bytesMax);
            ConfigKeys.TELEMETRY_AUDIT_FILES.require(filesMax);
        }
    }

    /// The configuration section `telemetry`, which covers metrics and logging.
    ///
    /// @param enabled whether metrics are served
    /// @param metricsBind the address that serves metrics in addition to the client port; null for
    ///     none
    /// @param metricsUrls further URLs that serve metrics; `https` uses the client port's TLS files
    /// @param jsonLogs whether to log one JSON object per line instead of plain text
    /// @param logOutputs the destinations of the log
    /// @param slowRequest calls that take at least this long are logged; zero disables this
    /// @param auditLog the audit log settings; null if there is no audit log
    /// @param tenantsMax the number of tenants that have metrics of their own
    /// @param certificateWarning how long before its end a certificate is reported
    public record Telemetry(
            boolean enabled,
            @Nullable HostPort metricsBind,
            List<URI> metricsUrls,
            LogLevel logLevel,
            boolean jsonLogs,
            LogOutputs logOutputs,
            Duration slowRequest,
            @Nullable AuditLog auditLog,
            int tenantsMax,
            Duration certificateWarning) {
        public Telemetry {
            if (metricsBind != null) {
                ConfigKeys.TELEMETRY_METRICS_BIND.require(metricsBind);
            }
            metricsUrls = ConfigKeys.TELEMETRY_METRICS_URLS.require(List.copyOf(metricsUrls));
            ConfigKeys.TELEMETRY_LOG_LEVEL.require(logLevel);
            ConfigKeys.TELEMETRY_SLOW_REQUEST.require(slowRequest);
        }
    }

    /// The configuration section `raft`, which tunes elections, snapshots, the log and corruption
    /// checks.
    ///
    /// @param electionTimeoutMin the lower bound of the randomized election timeout
    /// @param electionTimeoutMax the upper bound of the randomized election timeout
    /// @param snapshotThresholdEntries the number of log entries between two snapshots
    /// @param logRetainedEntries the number of log entries kept before the last snapshot, so that a
    ///     briefly absent follower can catch up without a snapshot
    /// @param segmentSizeBytes the size of one log segment file
    /// @param corruptionCheckInterval the pause between two comparisons of all the members' data; 0
    ///     disables them
    /// @param corruptionCheckAtStart whether a node compares its data with its peers before it
    ///     serves
    /// @param compareHealth whether a node that is much worse than its peers stops leading and serving
    /// @param avoidLeadership whether this node leads only while no other healthy voter can
    /// @param selfRepair whether a member replaces its damaged store with the leader's data
    public record Raft(
            Duration electionTimeoutMin,
            Duration electionTimeoutMax,
            long snapshotThresholdEntries,
            long logRetainedEntries,
            long segmentSizeBytes,
            Duration corruptionCheckInterval,
            boolean corruptionCheckAtStart,
            boolean compareHealth,
            boolean avoidLeadership,
            boolean selfRepair) {
        public Raft {
            ConfigKeys.RAFT_ELECTION_TIMEOUT_MIN.require(electionTimeoutMin);
            ConfigKeys.RAFT_ELECTION_TIMEOUT_MAX.require(electionTimeoutMax);
            ConfigKeys.RAFT_SNAPSHOT_THRESHOLD.require(snapshotThresholdEntries);
            ConfigKeys.RAFT_LOG_RETAINED.require(logRetainedEntries);
            ConfigKeys.RAFT_SEGMENT_SIZE.require(segmentSizeBytes);
            ConfigKeys.RAFT_CORRUPTION_CHECK_INTERVAL.require(corruptionCheckInterval);
        }
    }

    /// The configuration section `batching`, which controls how concurrent writes are combined into
    /// one Raft log entry.
    ///
    /// @param maxBatchBytes the maximum encoded size of a batch; a larger command is sent alone
    /// @param maxBatchCommands the maximum number of commands in a batch
    /// @param maxWait how long a batch may wait for more commands on a busy node; 0
    ///     disables waiting
    /// @param queueCapacity the maximum number of queued commands; further ones are rejected with
    ///     "too many requests"
    public record Batching(
            int maxBatchBytes, int maxBatchCommands, Duration maxWait, int queueCapacity) {
        public Batching {
            ConfigKeys.BATCHING_MAX_BYTES.require(maxBatchBytes);
            ConfigKeys.BATCHING_MAX_COMMANDS.require(maxBatchCommands);
            ConfigKeys.BATCHING_MAX_WAIT.require(maxWait);
            ConfigKeys.BATCHING_QUEUE_CAPACITY.require(queueCapacity);
        }
    }

    /// The configuration section `limits`, which bounds request sizes and the node's resource use.
    ///
    /// @param requestBytes the maximum encoded size of one replicated request
    /// @param txnOps the maximum number of operations in one transaction
    /// @param txnWork the maximum work that applying one write may take; with 0, the limit depends
    ///     on whether several tenants share the Raft group
    /// @param txnWorkPerSecond the work per second allowed for a tenant's expensive writes; 0 for
    ///     unlimited
    /// @param requestTimeout the timeout of a request that has no deadline of its own
    /// @param backendQuotaBytes the store size that Status reports as the quota; 0 for unlimited
    /// @param watchProgressInterval the interval of progress notifications to idle watchers that
    ///     requested them
    /// @param groupsMax the maximum number of Raft groups that this node opens
    /// @param memoryBytes the memory budget of the process; 0 if it is not set
    /// @param storeThreads the number of RocksDB flush and compaction threads, shared by all groups
    /// @param capacity the limits on resources that clients can make the node hold
    public record Limits(
            int requestBytes,
            int txnOps,
            long txnWork,
            long txnWorkPerSecond,
            Duration requestTimeout,
            long backendQuotaBytes,
            Duration watchProgressInterval,
            int groupsMax,
            long memoryBytes,
            int storeThreads,
            Capacity capacity) {
        public Limits {
            ConfigKeys.LIMITS_REQUEST_BYTES.require(requestBytes);
            ConfigKeys.LIMITS_TXN_OPS.require(txnOps);
            if (txnWork != 0) {
                ConfigKeys.LIMITS_TXN_WORK.require(txnWork);
            }
            ConfigKeys.LIMITS_TXN_WORK_PER_SECOND.require(txnWorkPerSecond);
            ConfigKeys.LIMITS_REQUEST_TIMEOUT.require(requestTimeout);
            ConfigKeys.LIMITS_BACKEND_QUOTA.require(backendQuotaBytes);
            ConfigKeys.LIMITS_WATCH_PROGRESS_INTERVAL.require(watchProgressInterval);
            ConfigKeys.LIMITS_GROUPS.require(groupsMax);
            if (memoryBytes != 0) {
                ConfigKeys.LIMITS_MEMORY.require(memoryBytes);
            }
            ConfigKeys.LIMITS_STORE_THREADS.require(storeThreads);
        }
    }

    /// The configuration section `admin`, which covers shutdown and cluster administration.
    ///
    /// @param drainTimeout how long a stopping node lets requests in flight finish
    /// @param shutdownTimeout how long a graceful stop may take in total; the process ends after
    ///     that
    /// @param strictReconfigCheck whether membership changes require that enough members have been
    ///     responding for a while
    /// @param identities the certificate identities allowed to run operations that affect all
    ///     tenants; if empty, the clients of the default tenant are allowed
    /// @param balances whether this node balances the tenants while it leads the first group
    /// @param heldLevel the feature level above which this node's groups must not rise, or null
    public record Admin(
            Duration drainTimeout,
            Duration shutdownTimeout,
            boolean strictReconfigCheck,
            List<String> identities,
            boolean balances,
            @Nullable Integer heldLevel) {
        public Admin {
            ConfigKeys.ADMIN_DRAIN_TIMEOUT.require(drainTimeout);
            ConfigKeys.ADMIN_SHUTDOWN_TIMEOUT.require(shutdownTimeout);
            identities = List.copyOf(identities);
            if (!identities.isEmpty()) {
                ConfigKeys.ADMIN_IDENTITIES.require(identities);
            }
        }

        /// Returns the feature level to which this node lets its groups rise.
        public int allowedLevel() {
            return heldLevel == null ? FeatureLevel.own() : Math.min(heldLevel, FeatureLevel.own());
        }
    }

    /// The kind of token that users receive when they authenticate.
    public enum TokenKind {
        /// A random string that the nodes keep in memory.
        SIMPLE,
        /// A signed JSON Web Token that names the user. The nodes do not store it.
        JWT
    }

    /// The configuration section `auth`, which applies to tenants that have created users and
    /// roles.
    ///
    /// @param tokenTtl how long a token is valid; for a simple token, counted from its last use
    /// @param bcryptCost the base-2 logarithm of the number of rounds for hashing a password
    /// @param certificateUsers whether the common name of a client's certificate is its user name
    /// @param lockoutCheck whether a change of users that locks its caller out is refused
    /// @param jwt the keys for signing tokens; null unless tokens are JWTs
    public record Auth(
            TokenKind token,
            Duration tokenTtl,
            int bcryptCost,
            boolean certificateUsers,
            boolean lockoutCheck,
            @Nullable TokenKeys jwt) {
        public Auth {
            ConfigKeys.AUTH_TOKEN.require(token);
            ConfigKeys.AUTH_TOKEN_TTL.require(tokenTtl);
            ConfigKeys.AUTH_BCRYPT_COST.require(bcryptCost);
        }
    }

    /// Groups the configuration sections `raft`, `batching`, `limits`, `admin` and `auth`.
    public record Tuning(Raft raft, Batching batching, Limits limits, Admin admin, Auth auth) {
        public Tuning {
            Objects.requireNonNull(raft, "raft");
            Objects.requireNonNull(batching, "batching");
            Objects.requireNonNull(limits, "limits");
            Objects.requireNonNull(admin, "admin");
            Objects.requireNonNull(auth, "auth");
        }
    }
}
