package io.lattice.server.node;

import io.grpc.ServerServiceDefinition;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.protobuf.services.HealthStatusManager;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.routing.RoutingTable;
import io.lattice.gateway.admission.EpochCheck;
import io.lattice.gateway.admission.Limit;
import io.lattice.gateway.admission.LiveTenants;
import io.lattice.gateway.admission.NodeIdentities;
import io.lattice.gateway.admission.Pool;
import io.lattice.gateway.admission.Pools;
import io.lattice.gateway.admission.ServerNameUrls;
import io.lattice.gateway.admission.TenantAdmission;
import io.lattice.gateway.audit.AuditLog;
import io.lattice.gateway.audit.RequestIds;
import io.lattice.gateway.auth.Passwords;
import io.lattice.gateway.http.ClientPort;
import io.lattice.gateway.http.EtcdServices;
import io.lattice.gateway.http.HealthEndpoints;
import io.lattice.gateway.inspect.LoadMeter;
import io.lattice.gateway.inspect.NodeViews;
import io.lattice.gateway.kv.ActiveReads;
import io.lattice.gateway.maintenance.MaintenanceService;
import io.lattice.gateway.routing.RelayService;
import io.lattice.gateway.routing.RoutingCounts;
import io.lattice.gateway.routing.TenantRouter;
import io.lattice.gateway.rpc.CallLimits;
import io.lattice.gateway.rpc.CheckedRequests;
import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.gateway.rpc.ServiceMethods;
import io.lattice.gateway.security.ClientName;
import io.lattice.gateway.security.NodeTls;
import io.lattice.gateway.security.PortTls;
import io.lattice.gateway.security.TlsReloader;
import io.lattice.proto.etcdserverpb.ClusterGrpc;
import io.lattice.proto.inspect.InspectGrpc;
import io.lattice.raft.ClusterLife;
import io.lattice.raft.RaftHost;
import io.lattice.raft.RaftMetrics;
import io.lattice.raft.connections.OpenFiles;
import io.lattice.raft.log.DirectoryException;
import io.lattice.raft.metrics.DurationHistogram;
import io.lattice.raft.peer.PeerTls;
import io.lattice.server.backup.shipping.BackupShipper;
import io.lattice.server.backup.shipping.ErasureMarker;
import io.lattice.server.catalog.Manifests;
import io.lattice.server.catalog.SeenIdentities;
import io.lattice.server.catalog.SeenNames;
import io.lattice.server.config.GrpcListener;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.observability.BuildVersion;
import io.lattice.server.observability.CallMetrics;
import io.lattice.server.observability.EtcdLog;
import io.lattice.server.observability.Instruments;
import io.lattice.server.observability.NodeSnapshot;
import io.lattice.server.observability.SlowRequests;
import io.lattice.server.observability.Telemetry;
import io.lattice.statemachine.storage.StoreOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One running Lattice node. It wires together the Raft groups, their stores, the client port and
/// telemetry, and defines the order in which they start and stop. An instance is started and
/// stopped once.
public final class LatticeNode {
    private static final Logger LOG = LoggerFactory.getLogger(LatticeNode.class);

    /// The time allowed for transferring leadership to other nodes before this node stops.
    private static final Duration HAND_OVER_TIME = Duration.ofSeconds(3);

    private final OpenFiles files = OpenFiles.ofProcess();
    private final ClusterLife life = new ClusterLife();
    private final LatticeConfig config;
    private final Manifests manifests;
    private final ClusterAccess access;
    private final RelayService relay;
    private final TenantRouter router;
    private final RaftHost raft;
    private final HostedGroups groups;
    private final NodeThreads threads;
    private final LiveTenants tenants;
    private final Pools pools;
    private final ActiveReads reads;
    private final Passwords passwords;
    private final HealthStatusManager health = new HealthStatusManager();
    private final TlsReloader certificates = new TlsReloader(TlsReloader.INTERVAL);
    private final PendingJoins joins;
    private final NodeStatus status;
    private final RequestIds requestIds = new RequestIds();
    private final RoutingCounts routing = new RoutingCounts();
    private final CallMetrics calls;
    private final NodeObserver observer;
    private final ClientPort clientPort;
    private final @Nullable Telemetry telemetry;
    private final @Nullable BackupShipper backup;
    private final CountDownLatch stopped = new CountDownLatch(1);
    private volatile boolean removed;

    private LatticeNode(
            LatticeConfig config, ClientSockets sockets, Function<Pool, ResponseMemory> answers)
            throws IOException, InterruptedException {
        this.config = config;
        PortTls clientTls = ClientPortMapping.tls(config, certificates);
        NodeTls peerTls = RaftMapping.tls(config.cluster(), certificates);
        if (peerTls != null && config.grpc().tlsRulesForPeers()) {
            peerTls.port().restrict(config.grpc().tlsProtocols(), config.grpc().cipherSuites());
        }
        this.manifests = Manifests.open(config, certificates);
        SeenIdentities seen =
                new SeenIdentities(
                        config.paths().dataDir(),
                        manifests.source(),
                        Set.copyOf(config.admin().identities()));
        SeenNames names = new SeenNames(config.paths().dataDir(), config.tenants().defaultTenant());
        this.tenants =
                new LiveTenants(
                        () -> names.update(seen.update()), config.tenants().defaultTenant());
        NodeIdentities nodes =
                new NodeIdentities(
                        tenants,
                        ClientPortMapping.administration(config),
                        peerTls == null ? null : peerTls.connections());
        PeerTls dialing = RaftMapping.guardedTls(config.cluster(), peerTls, nodes);
        this.backup =
                config.backup().to() == null ? null : new BackupShipper(config.backup(), life);
        this.access =
                new ClusterAccess(
                        config,
                        manifests,
                        tenants,
                        seen,
                        names,
                        nodes,
                        life,
                        dialing,
                        backup == null ? ErasureMarker.NONE : backup.erasures());
        Manifest manifest = manifests.source().current();
        List<Placement> placements = Placement.toOpen(config, manifest);
        this.threads = new NodeThreads(config);
        this.pools = new Pools(config.limits().capacity());
        this.reads = new ActiveReads(answers.apply(pools.of(Limit.RESPONSE_BYTES)));
        threads.repeat("the check of slow reads", ActiveReads.POLL_PAUSE, reads::poll);
        this.passwords = new Passwords(config.auth().bcryptCost(), pools.of(Limit.PASSWORD_HASHES));
        TenantPools tenantPools = new TenantPools(pools, tenants);
        this.raft =
                RaftHost.start(
                        RaftMapping.settings(config, placements, dialing),
                        open ->
                                StoreOptions.shared(
                                        StoreOptions.shares(placements.size(), open),
                                        files.tables(),
                                        config.limits().storeThreads()),
                        config.raft().snapshotThresholdEntries(),
                        ProcessHalt::halt);
        this.groups =
                new HostedGroups(
                        raft,
                        new NodeContext(
                                config,
                                manifests.source(),
                                tenants,
                                access,
                                threads,
                                tenantPools,
                                reads,
                                passwords),
                        manifests.agreed());
        access.offer(raft, groups);
        PeerPages.offer(raft, groups, config);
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
                        access.adminParts().backups().imports(),
                        BuildVersion.lattice(),
                        MaintenanceService.ETCD_VERSION);
        this.joins = new PendingJoins(groups, access);
        this.status = new NodeStatus(groups, tenants, manifests.source(), joins);
        HealthEndpoints endpoints = new HealthEndpoints(status);
        // Opening the groups may take long, and liveness probes need a response in the meantime.
        this.telemetry = openTelemetry(endpoints, clientTls);
        openGroups();
        Consumer<Manifest> follow =
                changed -> {
                    tenants.refresh();
                    tenantPools.divide();
                    if (changed.tenants().size() > 1) {
                        threads.share();
                    }
                    groups.follow(changed);
                };
        manifests.follow(follow);
        groups.lookAtMembers();
        access.start();
        follow.accept(manifests.source().current());
        this.relay = new RelayService(tenants, groups::methods, access::isDecidable);
        raft.serve(relay.bindService(), life);
        sockets.bind(config.grpc());
        EpochCheck epochs =
                new EpochCheck(new RoutingTable(tenants::manifest), routing.dirtyEpochs());
        TenantAdmission admission = ClientPortMapping.admission(config, tenants, epochs, clientTls);
        this.router =
                new TenantRouter(
                        tenants,
                        groups::methods,
                        access::isDecidable,
                        epochs,
                        access.members(),
                        reads.memory(),
                        routing,
                        config.limits().requestTimeout());
        this.clientPort =
                openClientPort(
                        new ClientPort.Listeners(sockets.bound(), clientTls, config.grpc().rules()),
                        admission,
                        endpoints);
        joins.start(tenants.get().all());
        status.serving(true);
        certificates.start();
        groups.start();
        if (backup != null) {
            backup.start(
                    access.adminParts().directory()::hosted,
                    manifests::confirmedDocuments,
                    access.formerNames()::toBackUp);
        }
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

    private void openGroups() throws IOException, InterruptedException {
        boolean open = false;
        try {
            access.awaitOwnPlace();
            groups.open(Placement.toOpen(config, manifests.source().current()));
            open = true;
        } finally {
            if (!open) {
                groups.stopChanging();
                access.close();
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
        return start(config, new ClientSockets());
    }

    /// Starts a node on sockets that may be bound already. They are closed if the start fails.
    public static LatticeNode start(LatticeConfig config, ClientSockets sockets)
            throws IOException, InterruptedException {
        return start(config, sockets, ResponseMemory::new);
    }

    /// Starts a node with custom timeouts for clients that read slowly.
    static LatticeNode start(LatticeConfig config, Function<Pool, ResponseMemory> answers)
            throws IOException, InterruptedException {
        return start(config, new ClientSockets(), answers);
    }

    private static LatticeNode start(
            LatticeConfig config, ClientSockets sockets, Function<Pool, ResponseMemory> answers)
            throws IOException, InterruptedException {
        boolean started = false;
        try {
            LatticeNode node = new LatticeNode(named(config), sockets, answers);
            started = true;
            String nodeId = node.config.cluster().nodeId();
            if (node.groups.all().isEmpty() && !node.groups.isSpare()) {
                LOG.info(
                        "node {} serves no clients: it keeps its vote until its removal is complete",
                        nodeId);
            } else {
                GrpcListener grpc = config.grpc();
                List<String> main = sockets.shown(grpc.binds());
                node.observer.serving(
                        grpc.insecure() ? List.of() : main,
                        grpc.insecure() ? main : sockets.shown(grpc.plainBinds()));
            }
            var _ = node.groups.removed().thenRun(node::stopRemoved);
            return node;
        } catch (DirectoryException e) {
            throw new IOException(e.getMessage(), e);
        } finally {
            if (!started) {
                sockets.close();
            }
        }
    }

    /// Returns the configuration with the node id stored in the data directory, if this is a single
    /// node without a configured id. The default id is the host name, which changes in containers.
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
                        routing,
                        observer::links,
                        endpoints.checks()),
                RaftMetrics::ratis,
                endpoints);
    }

    private List<DurationHistogram> durations(Function<RaftMetrics, DurationHistogram> of) {
        return groups.all().stream().map(group -> of.apply(group.raft().metrics())).toList();
    }

    /// Returns the audit log, or null if none is configured.
    private @Nullable AuditLog auditLog(TenantAdmission admission) {
        LatticeConfig.AuditLog audit = config.telemetry().auditLog();
        return audit == null
                ? null
                : new AuditLog(
                        audit.reads(), requestIds, admission::tenantName, admission::isMaintenance);
    }

    private List<ServerServiceDefinition> services(TenantAdmission admission, LoadMeter load) {
        NodeViews views =
                new NodeViews(
                        admission,
                        load,
                        new NodeReports(config, groups, manifests, access, observer));
        return Stream.concat(
                        EtcdServices.API.stream()
                                .map(router::route)
                                .map(ServiceMethods.intercepting(InspectGrpc.SERVICE_NAME, views))
                                .map(
                                        ServiceMethods.intercepting(
                                                ClusterGrpc.SERVICE_NAME,
                                                new ServerNameUrls(tenants))),
                        Stream.of(health.getHealthService().bindService()))
                .toList();
    }

    private ClientPort openClientPort(
            ClientPort.Listeners listeners, TenantAdmission admission, HealthEndpoints endpoints)
            throws IOException {
        RequestSize.warnIfReduced(config);
        CheckedRequests checks = new CheckedRequests(RequestSize.messageBytesMax(config));
        health.setStatus(HealthStatusManager.SERVICE_NAME_ALL_SERVICES, ServingStatus.SERVING);
        AuditLog audit = auditLog(admission);
        CallLimits limits = new CallLimits(admission, tenants, pools, reads.memory());
        Duration pause = NodeContext.ACCESS_POLL_PAUSE;
        threads.repeat("the check of the clients' access", pause, limits::endDenied);
        threads.repeat("the check of the relayed clients' access", pause, relay::endDenied);
        LoadMeter load = new LoadMeter(config.cluster().nodeId(), System::nanoTime);
        return ClientPort.start(
                listeners,
                ClientPortMapping.limits(config, checks, files, groups.all().size()),
                services(admission, load).stream().map(checks::check).toList(),
                audit == null
                        ? List.of(admission, load, limits)
                        : List.of(audit, admission, load, limits),
                audit == null
                        ? List.of(admission, new ClientName())
                        : List.of(audit, admission, new ClientName()),
                calls,
                config.grpc().browsers(),
                endpoints,
                telemetry == null ? null : telemetry::exposition);
    }

    private void stopRemoved() {
        removed = true;
        LOG.error(
                "node {} was removed from the cluster: it stops; to add it again as a new member,"
                        + " move {} and {} aside",
                config.cluster().nodeId(),
                config.paths().walDir(),
                config.paths().dataDir());
        EtcdLog.removed();
        // Uses a separate thread, because stopping shuts down the thread that polls the membership.
        Thread.ofPlatform().name("lattice-removed").start(this::stop);
    }

    /// Returns the reads in flight whose clients consume the response slowly.
    ActiveReads reads() {
        return reads;
    }

    /// Waits until [#stop] has finished.
    ///
    /// @return whether the node stopped because it was removed from the cluster
    public boolean awaitStopped() throws InterruptedException {
        stopped.await();
        return removed;
    }

    /// Stops the node gracefully. The node reports itself unhealthy, transfers its leaderships,
    /// rejects further calls, drains the calls in flight, and finally closes Raft and the stores.
    /// Watches, keep-alives, and waiting lock and election calls are ended, because they would not
    /// end by themselves.
    public void stop() {
        LOG.info("stopping");
        observer.drain(NodeSnapshot.Drain.DRAINING);
        health.enterTerminalState();
        status.serving(false);
        joins.close();
        certificates.close();

        try {
            groups.stopChanging();
            raft.handOver(HAND_OVER_TIME);
            relay.shutdown();
            groups.stopWatches();
            clientPort.shutdown();
            groups.stopWaiting();
            router.stop();
            long began = System.nanoTime();
            Duration drainTimeout = config.admin().drainTimeout();
            boolean drained = clientPort.drain(drainTimeout);
            if (!relay.drain(drainTimeout.minusNanos(System.nanoTime() - began)) || !drained) {
                LOG.info("calls are still in flight after the drain timeout: they were cut off");
            }
            if (backup != null) {
                backup.finish();
            }
            // Only after the drain, because lease time must keep advancing while calls finish.
            groups.stop();
            observer.drain(NodeSnapshot.Drain.STOPPED);
            observer.close();
            if (telemetry != null) {
                telemetry.close();
            }
            access.close();
            manifests.close();
            raft.close();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException e) {
            LOG.error("the node did not stop cleanly", e);
        } finally {
            threads.close();
            passwords.close();
            stopped.countDown();
        }
        LOG.info("stopped");
    }
}
