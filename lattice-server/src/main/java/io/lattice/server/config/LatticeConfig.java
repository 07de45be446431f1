package io.lattice.server.config;

import io.lattice.gateway.admission.Capacity;
import io.lattice.gateway.security.TlsFiles;
import io.lattice.gateway.security.TokenKeys;
import io.lattice.gateway.wire.HostPort;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The complete configuration of one node, every default filled in. Immutable; an instance always
/// satisfies the range of each key ([ConfigKeys]) and the rules between keys ([ConfigRules]).
///
/// There is one nested record for each section of `config/lattice.toml`. Sections that belong
/// together are grouped: [Storage] holds `durability` and `paths`, [Tuning] holds `raft`, `batching`,
/// `limits`, `admin` and `auth`; the accessors of the single sections are here as well.
///
/// The constructor throws [IllegalArgumentException], naming all rules that the sections break.
public record LatticeConfig(
        ControlPlane controlPlane,
        Cluster cluster,
        GrpcListener grpc,
        Storage storage,
        Tenants tenants,
        Telemetry telemetry,
        Tuning tuning) {
    /// Least `raft.snapshot_threshold_entries`.
    public static final int SNAPSHOT_ENTRIES_MIN = 100;

    /// Most `limits.request_bytes`. Ratis ships at most 4 MiB at once, and an entry above that leaks a permit of its leader; 3 MiB leave
    /// room for the envelope of a batch.
    public static final int REQUEST_BYTES_MAX = 3 << 20;

    /// Most `limits.txn_ops`.
    public static final int TXN_OPS_MAX = 100_000;

    public LatticeConfig {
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

    /// The same for a node of a cluster with another name.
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
                        cluster.initialState(),
                        cluster.clientUrls(),
                        cluster.nodeIdGiven(),
                        cluster.tls(),
                        cluster.callerTls(),
                        cluster.plainPort());
        return new LatticeConfig(controlPlane, renamed, grpc, storage, tenants, telemetry, tuning);
    }

    /// Section `durability`.
    public Durability durability() {
        return storage.durability();
    }

    /// Section `paths`.
    public Paths paths() {
        return storage.paths();
    }

    /// Section `raft`.
    public Raft raft() {
        return tuning.raft();
    }

    /// Section `batching`.
    public Batching batching() {
        return tuning.batching();
    }

    /// Section `limits`.
    public Limits limits() {
        return tuning.limits();
    }

    /// Section `admin`.
    public Admin admin() {
        return tuning.admin();
    }

    /// Section `auth`.
    public Auth auth() {
        return tuning.auth();
    }

    /// Where manifests (tenants, routing, policies) come from.
    public enum ControlPlaneMode {
        /// One built-in manifest, made from this configuration.
        STANDALONE,
        /// Manifests read from the endpoints of the control plane.
        CLUSTOR
    }

    /// Section `control_plane`.
    ///
    /// @param endpoints etcd v3 endpoints of the control plane; unused in standalone mode, else never empty
    /// @param tls for the connections to the endpoints; null: plain text
    /// @param cacheTtl age up to which a manifest counts as fresh
    /// @param cacheGrace what a manifest may be older than the TTL before it counts as stale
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

        /// The form of `cluster.peers`: `n1=host:2380` or `n1=https://host:2380`.
        @Override
        public String toString() {
            return nodeId + "=" + (scheme.isEmpty() ? "" : scheme + "://") + raftAddress;
        }
    }

    /// Section `cluster`: this node and its peers.
    ///
    /// @param name the cluster's name; nodes of clusters with different names never talk to each other
    /// @param nodeId this node's id, unique and unchanging within the cluster
    /// @param givenMemberName `cluster.member_name`; null if it is not configured
    /// @param raftBind where the Raft port listens
    /// @param moreRaftBinds where it listens besides
    /// @param raftAddress where the peers reach the Raft port; equal to this node's entry in `peers`. With a control plane a
    ///     guess, since the manifest says it
    /// @param peers all voters, this node included; with a control plane empty, else never
    /// @param initialState what the node does when it has no data; with a control plane it is of no effect
    /// @param clientUrls the client URLs that MemberList shows for this node; never empty
    /// @param nodeIdGiven whether the node id was configured; else it is the host name
    /// @param tls for the Raft port unless that is plain text, and for dialling; null: there are no files
    /// @param callerTls for connections to the other nodes; null: as the port's
    /// @param plainPort whether the Raft port listens without TLS
    public record Cluster(
            String name,
            String nodeId,
            @Nullable String givenMemberName,
            HostPort raftBind,
            List<HostPort> moreRaftBinds,
            HostPort raftAddress,
            List<Peer> peers,
            InitialState initialState,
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

        /// All addresses that the Raft port listens on.
        public List<HostPort> raftBinds() {
            return Stream.concat(Stream.of(raftBind), moreRaftBinds.stream()).toList();
        }

        /// The smallest number of voters that is more than half of them.
        public int majority() {
            return peers.size() / 2 + 1;
        }
    }

    /// Whether clients of a port with TLS need a certificate.
    public enum ClientCertificates {
        REQUIRED,
        /// One without is served as one that no tenant lists.
        OPTIONAL,
        /// Nobody is asked for one, and there is no CA for them.
        NONE
    }

    /// When a write is acknowledged.
    public enum DurabilityMode {
        /// When all voters have it on disk.
        SYNC,
        /// When a majority of the voters have it on disk.
        QUORUM,
        /// When a majority of the voters have it in memory.
        ASYNC
    }

    /// When the Raft log is synced to disk.
    public enum FsyncPolicy {
        /// Before an entry counts as stored.
        ALWAYS
    }

    /// Section `durability`.
    ///
    /// @param quorumSize the majority of the voters; 0: whatever that is, by the manifest
    public record Durability(DurabilityMode mode, int quorumSize, FsyncPolicy fsyncPolicy) {
        public Durability {
            ConfigKeys.DURABILITY_MODE.require(mode);
            if (quorumSize != 0) {
                ConfigKeys.DURABILITY_QUORUM_SIZE.require(quorumSize);
            }
            ConfigKeys.DURABILITY_FSYNC_POLICY.require(fsyncPolicy);
        }
    }

    /// Section `paths`. Both are absolute and normalized; neither contains the other.
    ///
    /// @param dataDir RocksDB and its snapshots
    /// @param walDir the Raft log
    public record Paths(Path dataDir, Path walDir) {
        public Paths {
            ConfigKeys.PATHS_DATA_DIR.require(dataDir);
            ConfigKeys.PATHS_WAL_DIR.require(walDir);
        }
    }

    /// Sections `durability` and `paths`.
    public record Storage(Durability durability, Paths paths) {
        public Storage {
            Objects.requireNonNull(durability, "durability");
            Objects.requireNonNull(paths, "paths");
        }
    }

    /// Section `tenants`: what holds for a tenant that its manifest says nothing else about.
    ///
    /// @param defaultTenantOpen whether clients that no tenant lists may use the default tenant
    /// @param qpsLimit requests per second; null: unlimited
    /// @param bytesLimit bytes per second; null: unlimited
    /// @param leaseTtlDefault TTL of a lease that is asked for with TTL 0
    /// @param leaseTtlMax longer TTLs are cut to this
    /// @param watchIdleTimeout a watch stream without watchers is closed after this time
    /// @param tenants all tenants by name, the default one among them, each with what holds for it
    public record Tenants(
            String defaultTenant,
            boolean defaultTenantOpen,
            @Nullable Long qpsLimit,
            @Nullable Long bytesLimit,
            Duration leaseTtlDefault,
            Duration leaseTtlMax,
            Duration watchIdleTimeout,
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
                        "tenants: found no " + defaultTenant + ", which is the default tenant");
            }
        }
    }

    /// Least severe message that is logged.
    public enum LogLevel {
        ERROR,
        WARN,
        INFO,
        DEBUG,
        TRACE
    }

    /// Where who did what is written down.
    ///
    /// @param path of the file that is written to; older ones stand beside it
    /// @param reads whether calls that change nothing are written down too
    /// @param bytesMax size of one file
    /// @param filesMax older files that are kept
    public record AuditLog(Path path, boolean reads, long bytesMax, int filesMax) {
        public AuditLog {
            ConfigKeys.TELEMETRY_AUDIT_LOG.require(path);
            ConfigKeys.TELEMETRY_AUDIT_BYTES.require(bytesMax);
            ConfigKeys.TELEMETRY_AUDIT_FILES.require(filesMax);
        }
    }

    /// Section `telemetry`.
    ///
    /// @param enabled whether metrics are served
    /// @param metricsBind where they are served besides the client port; null: nowhere
    /// @param metricsUrls where they are served as well; `https` with the files of the client port
    /// @param jsonLogs one JSON object a line instead of plain text
    /// @param logOutputs where the log goes
    /// @param slowRequest calls that take at least this long are logged; zero: none
    /// @param auditLog null: there is none
    public record Telemetry(
            boolean enabled,
            @Nullable HostPort metricsBind,
            List<URI> metricsUrls,
            LogLevel logLevel,
            boolean jsonLogs,
            LogOutputs logOutputs,
            Duration slowRequest,
            @Nullable AuditLog auditLog) {
        public Telemetry {
            if (metricsBind != null) {
                ConfigKeys.TELEMETRY_METRICS_BIND.require(metricsBind);
            }
            metricsUrls = ConfigKeys.TELEMETRY_METRICS_URLS.require(List.copyOf(metricsUrls));
            ConfigKeys.TELEMETRY_LOG_LEVEL.require(logLevel);
            ConfigKeys.TELEMETRY_SLOW_REQUEST.require(slowRequest);
        }
    }

    /// Section `raft`.
    ///
    /// @param electionTimeoutMin a follower waits at least this long for its leader
    /// @param electionTimeoutMax and at most this long, drawn at random between the two
    /// @param snapshotThresholdEntries log entries between two snapshots
    /// @param logRetainedEntries log entries kept behind the last snapshot, so that a short absence
    ///     needs no snapshot
    /// @param segmentSizeBytes size of one file of the log
    /// @param corruptionCheckInterval pause between two comparisons of all that the members store; 0: there are none
    /// @param corruptionCheckAtStart whether a node compares its data before it serves
    public record Raft(
            Duration electionTimeoutMin,
            Duration electionTimeoutMax,
            long snapshotThresholdEntries,
            long logRetainedEntries,
            long segmentSizeBytes,
            Duration corruptionCheckInterval,
            boolean corruptionCheckAtStart) {
        public Raft {
            ConfigKeys.RAFT_ELECTION_TIMEOUT_MIN.require(electionTimeoutMin);
            ConfigKeys.RAFT_ELECTION_TIMEOUT_MAX.require(electionTimeoutMax);
            ConfigKeys.RAFT_SNAPSHOT_THRESHOLD.require(snapshotThresholdEntries);
            ConfigKeys.RAFT_LOG_RETAINED.require(logRetainedEntries);
            ConfigKeys.RAFT_SEGMENT_SIZE.require(segmentSizeBytes);
            ConfigKeys.RAFT_CORRUPTION_CHECK_INTERVAL.require(corruptionCheckInterval);
        }
    }

    /// Section `batching`: how concurrent writes become one log entry.
    ///
    /// @param maxBatchBytes encoded size of one batch; a single larger command goes alone
    /// @param maxBatchCommands commands in one batch
    /// @param maxWait how long a batch may wait for more when writes come in a steady stream; 0 for not at all
    /// @param queueCapacity commands that may wait; further ones are refused as "too many requests"
    public record Batching(
            int maxBatchBytes, int maxBatchCommands, Duration maxWait, int queueCapacity) {
        public Batching {
            ConfigKeys.BATCHING_MAX_BYTES.require(maxBatchBytes);
            ConfigKeys.BATCHING_MAX_COMMANDS.require(maxBatchCommands);
            ConfigKeys.BATCHING_MAX_WAIT.require(maxWait);
            ConfigKeys.BATCHING_QUEUE_CAPACITY.require(queueCapacity);
        }
    }

    /// Section `limits`.
    ///
    /// @param requestBytes encoded size of one replicated request
    /// @param txnOps operations in one transaction
    /// @param txnWork the work that one write may take to apply; 0: by the tenants of its group
    /// @param txnWorkPerSecond the work that a tenant's expensive writes may take; 0: unlimited
    /// @param requestTimeout how long a request without its own deadline may take
    /// @param backendQuotaBytes size of the store that Status reports as its quota; 0: unlimited
    /// @param watchProgressInterval how often a watcher that wants to is told that nothing happened
    /// @param groupsMax Raft groups that this node opens
    /// @param storeThreads RocksDB's threads for flushes and compactions, for all groups together
    /// @param capacity what clients may make the node keep
    public record Limits(
            int requestBytes,
            int txnOps,
            long txnWork,
            long txnWorkPerSecond,
            Duration requestTimeout,
            long backendQuotaBytes,
            Duration watchProgressInterval,
            int groupsMax,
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
            ConfigKeys.LIMITS_STORE_THREADS.require(storeThreads);
        }
    }

    /// Section `admin`.
    ///
    /// @param drainTimeout how long a stopping node lets requests in flight finish
    /// @param shutdownTimeout how long a clean stop may take in all; the process ends after that
    /// @param strictReconfigCheck whether members are changed only while enough of them have answered for a while
    /// @param identities the certificates that may do what concerns all tenants; if there are none,
    ///     the clients of the default tenant may
    public record Admin(
            Duration drainTimeout,
            Duration shutdownTimeout,
            boolean strictReconfigCheck,
            List<String> identities) {
        public Admin {
            ConfigKeys.ADMIN_DRAIN_TIMEOUT.require(drainTimeout);
            ConfigKeys.ADMIN_SHUTDOWN_TIMEOUT.require(shutdownTimeout);
            identities = List.copyOf(identities);
            if (!identities.isEmpty()) {
                ConfigKeys.ADMIN_IDENTITIES.require(identities);
            }
        }
    }

    /// What users get when they log in.
    public enum TokenKind {
        /// A random text that the nodes keep in memory.
        SIMPLE,
        /// A signed one that says who it is, which the nodes don't keep.
        JWT
    }

    /// Section `auth`: for tenants that have made users and roles.
    ///
    /// @param tokenTtl how long a token is good; a simple one after its last use
    /// @param bcryptCost two to the power of it are the rounds that hashing a password takes
    /// @param certificateUsers whether the common name of a client's certificate is its user
    /// @param jwt with what tokens are signed; null unless they are
    public record Auth(
            TokenKind token,
            Duration tokenTtl,
            int bcryptCost,
            boolean certificateUsers,
            @Nullable TokenKeys jwt) {
        public Auth {
            ConfigKeys.AUTH_TOKEN.require(token);
            ConfigKeys.AUTH_TOKEN_TTL.require(tokenTtl);
            ConfigKeys.AUTH_BCRYPT_COST.require(bcryptCost);
        }
    }

    /// Sections `raft`, `batching`, `limits`, `admin` and `auth`.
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
