package io.lattice.server.node;

import io.grpc.ServerServiceDefinition;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.protobuf.services.HealthStatusManager;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.routing.RoutingTable;
import io.lattice.gateway.admission.Administration;
import io.lattice.gateway.admission.EpochCheck;
import io.lattice.gateway.admission.FairExecutor;
import io.lattice.gateway.admission.Limit;
import io.lattice.gateway.admission.LiveTenants;
import io.lattice.gateway.admission.Pool;
import io.lattice.gateway.admission.Pools;
import io.lattice.gateway.admission.TenantAdmission;
import io.lattice.gateway.audit.AuditLog;
import io.lattice.gateway.audit.RequestIds;
import io.lattice.gateway.auth.Passwords;
import io.lattice.gateway.http.ClientPort;
import io.lattice.gateway.http.EtcdServices;
import io.lattice.gateway.http.HealthEndpoints;
import io.lattice.gateway.http.Limits;
import io.lattice.gateway.kv.ActiveReads;
import io.lattice.gateway.maintenance.MaintenanceService;
import io.lattice.gateway.rpc.CallLimits;
import io.lattice.gateway.rpc.CheckedRequests;
import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.gateway.rpc.TenantRouter;
import io.lattice.gateway.security.ClientName;
import io.lattice.gateway.security.NodeTls;
import io.lattice.gateway.security.PortTls;
import io.lattice.gateway.security.TlsFiles;
import io.lattice.gateway.security.TlsReloader;
import io.lattice.gateway.wire.HostPort;
import io.lattice.raft.RaftHost;
import io.lattice.raft.RaftMetrics;
import io.lattice.raft.connections.OpenFiles;
import io.lattice.raft.log.DirectoryException;
import io.lattice.raft.metrics.DurationHistogram;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.observability.BuildVersion;
import io.lattice.server.observability.CallMetrics;
import io.lattice.server.observability.Instruments;
import io.lattice.server.observability.NodeSnapshot;
import io.lattice.server.observability.SlowRequests;
import io.lattice.server.observability.Telemetry;
import io.lattice.statemachine.storage.StoreOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One running node: consensus, state, and the client port. Started and stopped once.
public final class LatticeNode {
    private static final Logger LOG = LoggerFactory.getLogger(LatticeNode.class);

    /// Exit status of a process that ended itself because it could not go on without losing or forking data.
    public static final int FATAL_EXIT_STATUS = 70;

    private static final long HALT_NANOS = TimeUnit.SECONDS.toNanos(2);

    /// Reads that may wait for a thread; further ones are refused.
    private static final int SCANS_WAITING_MAX = 10_000;

    /// For a TLS handshake, and for the head of a request.
    private static final Duration HANDSHAKE_TIME = Duration.ofSeconds(10);

    /// For the body of a request to the JSON gateway.
    private static final Duration BODY_TIME = Duration.ofMinutes(1);

    /// For other nodes to take over what this one leads before it stops.
    private static final Duration HAND_OVER_TIME = Duration.ofSeconds(3);

    /// Threads that read the history for watchers that are behind.
    private static final int WATCH_HISTORY_THREADS = 2;

    /// Threads that see for all groups whether a tick of the leases, or a look at what tenants store, is due. Two, since a look may flush
    /// a store.
    private static final int LOOK_THREADS = 2;

    private final OpenFiles files = OpenFiles.ofProcess();
    private final LatticeConfig config;
    private final Manifests manifests;
    private final RaftHost raft;
    private final HostedGroups groups;
    private final ExecutorService scans;
    private final ScheduledExecutorService watchHistory;
    private final ScheduledExecutorService scheduler;
    private final LiveTenants tenants;
    private final Pools pools;
    private final ActiveReads reads;
    private final Passwords passwords;
    private final HealthStatusManager health = new HealthStatusManager();
    private final TlsReloader certificates = new TlsReloader(TlsReloader.INTERVAL);
    private final NodeStatus status;
    private final RequestIds requestIds = new RequestIds();
    private final LongAdder dirtyEpochs = new LongAdder();
    private final CallMetrics calls;
    private final NodeObserver observer;
    private final ClientPort clientPort;
    private final @Nullable Telemetry telemetry;
    private final CountDownLatch stopped = new CountDownLatch(1);
    private volatile boolean removed;

    private LatticeNode(LatticeConfig config, Function<Pool, ResponseMemory> answers)
            throws IOException, InterruptedException {
        this.config = config;
        int scanThreads = Math.max(2, Runtime.getRuntime().availableProcessors());
        this.scans =
                new ThreadPoolExecutor(
                        scanThreads,
                        scanThreads,
                        0,
                        TimeUnit.SECONDS,
                        new ArrayBlockingQueue<>(SCANS_WAITING_MAX),
                        Thread.ofPlatform().name("lattice-scan-", 0).daemon().factory());
        PortTls clientTls = clientTls(config.grpc().tls());
        NodeTls peerTls = RaftMapping.tls(config.cluster(), certificates);
        this.manifests = Manifests.open(config, certificates);
        Manifest manifest = manifests.source().current();
        List<Placement> placements = Placement.toOpen(config, manifest);
        this.watchHistory =
                Executors.newScheduledThreadPool(
                        WATCH_HISTORY_THREADS,
                        Thread.ofPlatform().name("lattice-watch-", 0).daemon().factory());
        this.scheduler =
                Executors.newScheduledThreadPool(
                        LOOK_THREADS,
                        Thread.ofPlatform().name("lattice-looks-", 0).daemon().factory());
        this.pools = new Pools(config.limits().capacity());
        this.reads = new ActiveReads(answers.apply(pools.of(Limit.RESPONSE_BYTES)), scheduler);
        this.passwords = new Passwords(config.auth().bcryptCost(), pools.of(Limit.PASSWORD_HASHES));
        this.tenants = new LiveTenants(manifests.source(), config.tenants().defaultTenant());
        TenantPools tenantPools = new TenantPools(pools, tenants);
        this.raft =
                RaftHost.start(
                        RaftMapping.settings(config, placements, peerTls),
                        open ->
                                StoreOptions.shared(
                                        Math.max(open, placements.size()),
                                        files.tables(),
                                        config.limits().storeThreads()),
                        config.raft().snapshotThresholdEntries(),
                        LatticeNode::fatal);
        this.groups =
                new HostedGroups(
                        raft,
                        new HostedGroup.NodeContext(
                                config,
                                manifests.source(),
                                tenants,
                                tenantPools,
                                fair(manifest, scans, scanThreads, SCANS_WAITING_MAX),
                                reads,
                                watchHistory,
                                // The limit on streams bounds the passes that wait.
                                fair(
                                        manifest,
                                        watchHistory,
                                        WATCH_HISTORY_THREADS,
                                        Integer.MAX_VALUE),
                                passwords,
                                scheduler,
                                LatticeNode::fatal),
                        manifests.agreed());
        this.calls =
                new CallMetrics(
                        EtcdServices.DESCRIPTORS,
                        new SlowRequests(config.telemetry().slowRequest(), requestIds));
        this.observer =
                new NodeObserver(
                        config,
                        groups,
                        tenants,
                        manifests,
                        BuildVersion.lattice(),
                        MaintenanceService.ETCD_VERSION);
        this.status = new NodeStatus(groups, tenants, manifests.source());
        HealthEndpoints endpoints = new HealthEndpoints(status);
        // Before the groups, which may take long: whoever asks whether the process lives has to get
        // an answer meanwhile.
        this.telemetry = openTelemetry(endpoints, clientTls);
        openGroups(placements);
        // Before a manifest that came meanwhile has this node leave what it has opened.
        List<ServerServiceDefinition> services = services();
        manifests.follow(changed -> {
            tenants.refresh();
            tenantPools.divide();
            groups.follow(changed);
        });
        groups.lookAtMembers();
        tenants.refresh();
        tenantPools.divide();
        groups.follow(manifests.source().current());
        this.clientPort =
                openClientPort(
                        clientTls,
                        services,
                        new TenantAdmission(
                                tenants,
                                new EpochCheck(new RoutingTable(manifests.source()), dirtyEpochs),
                                clientTls == null
                                        ? TenantAdmission.PlainText.ALL
                                        : config.grpc().plainBinds().isEmpty()
                                                ? TenantAdmission.PlainText.NONE
                                                : TenantAdmission.PlainText.UNLISTED,
                                clientTls != null && !clientTls.needsCertificate(),
                                new Administration(
                                        Set.copyOf(config.admin().identities()),
                                        config.tenants().defaultTenantOpen())),
                        endpoints);
        status.serving(true);
        certificates.start();
        groups.start();
    }

    private @Nullable Telemetry openTelemetry(
            HealthEndpoints endpoints, @Nullable PortTls clientTls) throws IOException {
        boolean open = false;
        try {
            Telemetry opened =
                    config.telemetry().enabled() ? telemetry(endpoints, clientTls) : null;
            open = true;
            return opened;
        } finally {
            if (!open) {
                raft.close();
            }
        }
    }

    private void openGroups(List<Placement> placements) throws IOException, InterruptedException {
        boolean open = false;
        try {
            groups.open(placements);
            open = true;
        } finally {
            if (!open) {
                groups.stopChanging();
                observer.close();
                if (telemetry != null) {
                    telemetry.close();
                }
                raft.close();
            }
        }
    }

    /// Starts a node and returns once it serves clients ([GroupReadiness]).
    ///
    /// @throws IOException if a directory, a port or a file of the configuration can't be used
    public static LatticeNode start(LatticeConfig config) throws IOException, InterruptedException {
        return start(config, ResponseMemory::new);
    }

    /// The same with other time limits for clients that read slowly.
    static LatticeNode start(LatticeConfig config, Function<Pool, ResponseMemory> answers)
            throws IOException, InterruptedException {
        try {
            LatticeNode node = new LatticeNode(named(config), answers);
            String nodeId = node.config.cluster().nodeId();
            if (node.groups.all().isEmpty()) {
                LOG.info(
                        "node {} serves no clients: it keeps its vote until its removal is complete",
                        nodeId);
            } else {
                LOG.info(
                        "ready to serve client requests: node {} on {}",
                        nodeId,
                        config.grpc().allBinds());
            }
            var _ = node.groups.removed().thenRun(node::stopRemoved);
            return node;
        } catch (DirectoryException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /// A lone node that nobody gave an id goes by the one that its data has: the host name of a container changes.
    static LatticeConfig named(LatticeConfig config) throws IOException {
        LatticeConfig.Cluster cluster = config.cluster();
        if (cluster.nodeIdGiven() || cluster.peers().size() != 1) {
            return config;
        }
        return RaftHost.nodeOf(config.paths().dataDir())
                .filter(id -> !id.equals(cluster.nodeId()))
                .map(config::withNodeId)
                .orElse(config);
    }

    /// With several tenants, one thread is left to the others whatever one of them does. With a control plane there may be
    /// several at any time.
    private FairExecutor fair(Manifest manifest, Executor threads, int count, int waitingMax) {
        boolean alone =
                config.controlPlane().mode() == LatticeConfig.ControlPlaneMode.STANDALONE
                        && manifest.tenants().size() == 1;
        return new FairExecutor(threads, count, alone ? count : count - 1, waitingMax);
    }

    private Telemetry telemetry(HealthEndpoints endpoints, @Nullable PortTls clientTls)
            throws IOException {
        observer.start();
        return Telemetry.serve(
                TelemetryMapping.ports(config.telemetry(), clientTls),
                observer::poll,
                new Instruments(
                        calls,
                        () -> durations(RaftMetrics::syncs),
                        () -> durations(RaftMetrics::applies),
                        dirtyEpochs,
                        observer::links,
                        endpoints.checks()),
                RaftMetrics::ratis,
                endpoints);
    }

    private List<DurationHistogram> durations(Function<RaftMetrics, DurationHistogram> of) {
        return groups.all().stream().map(group -> of.apply(group.raft().metrics())).toList();
    }

    /// Null if none is wanted.
    private @Nullable AuditLog auditLog(TenantAdmission admission) {
        LatticeConfig.AuditLog audit = config.telemetry().auditLog();
        return audit == null
                ? null
                : new AuditLog(audit.reads(), requestIds, admission::tenantName);
    }

    private List<ServerServiceDefinition> services() {
        TenantRouter router = new TenantRouter(groups::methods);

        return Stream.concat(
                        groups.services().stream().map(router::route),
                        Stream.of(health.getHealthService().bindService()))
                .toList();
    }

    private ClientPort openClientPort(
            @Nullable PortTls tls,
            List<ServerServiceDefinition> services,
            TenantAdmission admission,
            HealthEndpoints endpoints)
            throws IOException {
        CheckedRequests checks =
                new CheckedRequests(
                        config.limits().requestBytes() + HostedGroup.MESSAGE_OVERHEAD_BYTES);
        health.setStatus(HealthStatusManager.SERVICE_NAME_ALL_SERVICES, ServingStatus.SERVING);
        AuditLog audit = auditLog(admission);
        CallLimits limits = new CallLimits(admission, tenants, pools, reads.memory());
        var _ =
                scheduler.scheduleWithFixedDelay(
                        limits::endDenied,
                        HostedGroup.ACCESS_POLL_MS,
                        HostedGroup.ACCESS_POLL_MS,
                        TimeUnit.MILLISECONDS);
        int connections = connectionsMax();
        return ClientPort.start(
                new ClientPort.Listeners(
                        HostPort.toSocketAddresses(config.grpc().binds()),
                        HostPort.toSocketAddresses(config.grpc().plainBinds()),
                        tls),
                new Limits(
                        connections,
                        config.grpc().idleTimeout(),
                        HANDSHAKE_TIME,
                        BODY_TIME,
                        checks.transportBytesMax(),
                        connections < config.grpc().maxConnections()
                                ? "the limit of open files"
                                : "max_connections"),
                services.stream().map(checks::check).toList(),
                audit == null ? List.of(admission, limits) : List.of(audit, admission, limits),
                audit == null
                        ? List.of(admission, new ClientName())
                        : List.of(audit, admission, new ClientName()),
                calls,
                config.grpc().browsers(),
                endpoints,
                telemetry == null ? null : telemetry::exposition);
    }

    /// As many as are configured, if files are left for log and store then.
    private int connectionsMax() {
        int stores = Math.max(1, groups.all().size());
        int tables =
                stores
                        * StoreOptions.shared(
                                        stores, files.tables(), config.limits().storeThreads())
                                .maxOpenFiles();
        int possible = files.clients(OpenFiles.openNow(), tables);
        int configured = config.grpc().maxConnections();
        if (possible < configured) {
            LOG.warn(
                    "this process may have {} files open (ulimit -n), so it takes {} connections of"
                            + " clients and not {}, as listeners.grpc.max_connections says",
                    files.limit(),
                    possible,
                    configured);
        }
        return Math.min(possible, configured);
    }

    private @Nullable PortTls clientTls(@Nullable TlsFiles files) throws IOException {
        if (files == null) {
            return null;
        }
        List<String> versions =
                switch (config.grpc().minTlsVersion()) {
                    case TLS_1_2 -> List.of("TLSv1.2", "TLSv1.3");
                    case TLS_1_3 -> List.of("TLSv1.3");
                };
        PortTls.Certificates clients =
                switch (config.grpc().clientCertificates()) {
                    case REQUIRED -> PortTls.Certificates.NEEDED;
                    case OPTIONAL -> PortTls.Certificates.TAKEN;
                    case NONE -> PortTls.Certificates.NONE;
                };
        return certificates.follow(
                "client port",
                files,
                material ->
                        PortTls.forClients(
                                material, clients, versions, config.grpc().cipherSuites()));
    }

    /// Has the process end when memory runs out, whoever notices. The runtime does that by itself for its heap only.
    public static void endWithoutMemory() {
        Thread.setDefaultUncaughtExceptionHandler((thread, e) -> {
            if (e instanceof OutOfMemoryError) {
                fatal("memory has run out", e);
            } else {
                LOG.error("uncaught in {}", thread.getName(), e);
            }
        });
    }

    /// Ends the process at once: after this, going on could lose what was acknowledged or make replicas differ.
    private static void fatal(String what, Throwable cause) {
        // Logging may block, on a full disk for example, and must not keep the process alive.
        Thread.ofPlatform()
                .daemon()
                .name("lattice-halt")
                .start(() -> {
                    LockSupport.parkNanos(HALT_NANOS);
                    Runtime.getRuntime().halt(FATAL_EXIT_STATUS);
                });
        try {
            LOG.error("ending the process: {}", what, cause);
        } finally {
            Runtime.getRuntime().halt(FATAL_EXIT_STATUS);
        }
    }

    private void stopRemoved() {
        removed = true;
        LOG.error(
                "node {} was removed from the cluster: it stops; to add it again as a new member,"
                        + " move {} and {} aside",
                config.cluster().nodeId(),
                config.paths().walDir(),
                config.paths().dataDir());
        // Not on the thread that looks after the members: stopping ends it.
        Thread.ofPlatform().name("lattice-removed").start(this::stop);
    }

    /// Reads whose clients take their time.
    ActiveReads reads() {
        return reads;
    }

    /// Waits until [#stop] is done.
    ///
    /// @return whether it stopped because it was removed from the cluster
    public boolean awaitStopped() throws InterruptedException {
        stopped.await();
        return removed;
    }

    /// Stops in order: health says so, leaderships are handed over, no new calls, those under way finish, then consensus and the state.
    /// Watches, keepalives and calls that wait for a lock or to lead are ended, as they would not end by themselves.
    public void stop() {
        LOG.info("stopping");
        observer.drain(NodeSnapshot.Drain.DRAINING);
        health.enterTerminalState();
        status.serving(false);
        certificates.close();
        try {
            groups.stopChanging();
            raft.handOver(HAND_OVER_TIME);
            groups.stopWatches();
            clientPort.shutdown();
            groups.stopWaiting();
            if (!clientPort.drain(config.admin().drainTimeout())) {
                LOG.info("calls are still under way after the drain timeout: they were cut off");
            }
            // Not earlier: leases go on while calls are drained.
            groups.stop();
            observer.drain(NodeSnapshot.Drain.STOPPED);
            observer.close();
            if (telemetry != null) {
                telemetry.close();
            }
            manifests.close();
            raft.close();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException e) {
            LOG.error("the node did not stop cleanly", e);
        } finally {
            scans.shutdownNow();
            watchHistory.shutdownNow();
            scheduler.shutdownNow();
            passwords.close();
            stopped.countDown();
        }
        LOG.info("stopped");
    }
}
