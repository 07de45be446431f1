package io.lattice.server.node;

import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.gateway.admission.FairExecutor;
import io.lattice.gateway.admission.Limit;
import io.lattice.gateway.admission.LiveTenants;
import io.lattice.gateway.admission.Pools;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.auth.Authentication;
import io.lattice.gateway.auth.Passwords;
import io.lattice.gateway.corruption.CorruptionCheck;
import io.lattice.gateway.inspect.InspectService;
import io.lattice.gateway.inspect.NodeViews;
import io.lattice.gateway.kv.ActiveReads;
import io.lattice.gateway.kv.KvService;
import io.lattice.gateway.lease.LeaseService;
import io.lattice.gateway.lease.LeaseTicker;
import io.lattice.gateway.lock.ElectionService;
import io.lattice.gateway.lock.LockService;
import io.lattice.gateway.lock.SessionLease;
import io.lattice.gateway.lock.WaitingCalls;
import io.lattice.gateway.maintenance.AutoCompactor;
import io.lattice.gateway.maintenance.ClusterService;
import io.lattice.gateway.maintenance.HoldKeeper;
import io.lattice.gateway.maintenance.MaintenanceService;
import io.lattice.gateway.maintenance.SetbackRecorder;
import io.lattice.gateway.maintenance.SpaceGate;
import io.lattice.gateway.maintenance.SpaceKeeper;
import io.lattice.gateway.maintenance.SpaceReclaimer;
import io.lattice.gateway.routing.GroupServices;
import io.lattice.gateway.routing.TenantFence;
import io.lattice.gateway.rpc.ArrivingTenants;
import io.lattice.gateway.rpc.ClientApiVersion;
import io.lattice.gateway.rpc.CorruptMember;
import io.lattice.gateway.rpc.Headers;
import io.lattice.gateway.rpc.LearnerCalls;
import io.lattice.gateway.rpc.LinearizableGate;
import io.lattice.gateway.rpc.RequestLimits;
import io.lattice.gateway.rpc.RequireLeader;
import io.lattice.gateway.rpc.WritePacer;
import io.lattice.gateway.watch.WatchContext;
import io.lattice.gateway.watch.WatchService;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.GroupMember;
import io.lattice.server.admin.AdminService;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.placement.GroupMoves;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One Raft group running on this node. It bundles the local Raft member, the group's background
/// tasks (such as lease expiry, automatic compaction and corruption checks), and the etcd gRPC
/// services for the tenants stored in the group. A node can host several groups, and a group can
/// store several tenants. A tenant is a set of clients with its own keys and revisions, to which
/// the group looks like a complete etcd cluster. An instance is started and stopped once.
final class HostedGroup {
    private static final Logger LOG = LoggerFactory.getLogger(HostedGroup.class);

    private static final int WATCHERS_PER_STREAM_MAX = 100_000;

    /// How often idle streams are checked for clients that have lost access.
    static final long ACCESS_POLL_MS = 500;

    private final Placement placement;
    private final GroupMember member;
    private final GroupHandle raft;
    private final boolean agreed;
    private final GroupReadiness readiness;
    private final CompletableFuture<Void> ready;
    private final LinearizableGate gate;
    private final MemberPublisher publisher;
    private final LevelRaiser levels;
    private final LeaseTicker leaseTicker;
    private final SpaceKeeper spaceKeeper;
    private final CorruptionCheck corruptionCheck;
    private final CorruptMember corruptMember;
    private final LeaseService leases;
    private final WaitingCalls waiting;
    private final WatchService watches;
    private final Authentication authentication;
    private final List<PeriodicTask> tasks;
    private final TenantPools tenantPools;
    private final TenantFence fence;
    private final GroupMoves moves;
    private final PeriodicTask placing;
    private final GroupServices methods;

    /// The resources that all Raft groups of a node share.
    ///
    /// @param fairScans runs potentially long reads, scheduled fairly among tenants
    /// @param reads tracks the reads in flight whose clients consume the response slowly
    /// @param watchHistory the threads that read the history for unsynced watchers
    /// @param fairHistory schedules the `watchHistory` threads fairly among tenants
    /// @param access reaches the other groups and the catalog
    /// @param passwords hashes passwords
    /// @param scheduler runs the periodic background tasks of the groups
    /// @param fatal ends the process
    record NodeContext(
            LatticeConfig config,
            ManifestSource manifests,
            LiveTenants tenants,
            TenantPools pools,
            FairExecutor fairScans,
            ActiveReads reads,
            ScheduledExecutorService watchHistory,
            FairExecutor fairHistory,
            ClusterAccess access,
            Passwords passwords,
            ScheduledExecutorService scheduler,
            BiConsumer<String, Throwable> fatal) {
        /// Returns a task whose failure ends the process.
        PeriodicTask vital(String name, Duration pause, Runnable poll) {
            return new PeriodicTask(scheduler, pause, poll, e -> fatal.accept(name + " failed", e));
        }

        RequestLimits limits(String group) {
            return new RequestLimits(
                    RequestSize.bytesMax(config),
                    config.limits().txnOps(),
                    config.limits().requestTimeout(),
                    config.limits().txnWork(),
                    config.limits().txnWorkPerSecond(),
                    () -> tenants.get().isShared(group));
        }
    }

    HostedGroup(NodeContext node, Placement placement, GroupMember member) {
        this.placement = placement;
        this.member = member;
        this.raft = member.handle();
        LatticeConfig config = node.config();
        this.agreed = Placement.isAgreed(config, placement.group());
        String name = placement.group();
        RequestLimits limits = node.limits(name);
        this.tenantPools = node.pools();
        Pools pools = tenantPools.pools();
        tenantPools.add(name, raft);
        Headers headers =
                new Headers(
                        RaftMapping.clusterId(config, placement, member),
                        raft.view().raftId(),
                        raft.view()::term);
        raft.answerWith(headers);
        this.readiness =
                new GroupReadiness(
                        name, raft, config.raft().electionTimeoutMax(), node.scheduler());
        this.gate = new LinearizableGate(node.manifests(), raft.readIndex(), limits.timeout());
        this.publisher = new MemberPublisher(raft, headers, config, placement, node.scheduler());
        this.levels = new LevelRaiser(name, raft, config.admin().allowedLevel(), node.scheduler());
        this.leaseTicker =
                new LeaseTicker(
                        raft,
                        node.scheduler(),
                        e -> node.fatal().accept("the ticker of the leases failed", e));

        // One owner's policies must not compact or limit another owner's data.
        Supplier<List<Tenant>> residents =
                () ->
                        node.tenants().get().of(name).stream()
                                .filter(tenant ->
                                        tenant.route()
                                                .tenantId()
                                                .equals(
                                                        raft.keyspace(tenant.keyspace())
                                                                .residence()
                                                                .getTenantId()))
                                .toList();
        this.spaceKeeper =
                new SpaceKeeper(raft, new SpaceReclaimer(raft), residents, headers::memberId);
        AutoCompactor autoCompactor = new AutoCompactor(raft, residents, System::nanoTime);
        HoldKeeper holdKeeper =
                new HoldKeeper(raft, residents, spaceKeeper, config.backup().holdMax());
        SetbackRecorder setbackRecorder = new SetbackRecorder(raft, residents);
        this.corruptionCheck =
                new CorruptionCheck(
                        name,
                        raft,
                        residents,
                        node.fairScans(),
                        RaftMapping.corruptionCheck(config),
                        e -> node.fatal().accept("the comparison of the members failed", e));
        this.corruptMember = new CorruptMember(raft, headers);
        this.ready =
                readiness
                        .ready()
                        .thenCompose(_ -> publisher.identify())
                        .thenCompose(_ -> corruptionCheck.sound());
        WritePacer writes = new WritePacer(raft, limits, node.fairScans());
        this.leases =
                new LeaseService(
                        raft,
                        headers,
                        limits,
                        writes,
                        node.fairScans(),
                        gate,
                        node.reads().memory().bytesMax(),
                        pools);
        KvService keys =
                new KvService(raft, headers, limits, writes, node.fairScans(), node.reads(), gate);
        this.waiting = new WaitingCalls(raft, headers, keys, leases, pools.of(Limit.WAITERS));
        this.watches =
                new WatchService(
                        raft,
                        headers,
                        gate,
                        keyspace -> watchLimits(node, keyspace),
                        node.fairHistory(),
                        node.reads().memory(),
                        pools.of(Limit.WATCHERS));
        RequireLeader requireLeader = new RequireLeader(this::hasLeader);
        this.authentication =
                new Authentication(
                        raft,
                        headers,
                        gate,
                        limits,
                        writes,
                        new Authentication.Settings(
                                config.auth().tokenTtl(),
                                config.auth().certificateUsers(),
                                config.auth().jwt(),
                                config.tenants().defaultTenant()),
                        node.passwords(),
                        pools);
        this.fence = new TenantFence(raft::keyspace, copy -> node.access().withholds(name, copy));
        this.moves = node.access().movesOf(name, raft, spaceKeeper::isOver);
        this.placing =
                new PeriodicTask(
                        node.scheduler(),
                        GroupMoves.POLL_PAUSE,
                        this::place,
                        HostedGroup::logFailedPoll);
        this.tasks =
                List.of(
                        placing,
                        node.vital(
                                "the measuring of what tenants store",
                                SpaceKeeper.POLL_PAUSE,
                                spaceKeeper::poll),
                        node.vital(
                                "the automatic compaction",
                                AutoCompactor.POLL_PAUSE,
                                autoCompactor::poll),
                        node.vital(
                                "the check of the backups' holds",
                                HoldKeeper.POLL_PAUSE,
                                holdKeeper::poll),
                        new PeriodicTask(
                                node.scheduler(),
                                SetbackRecorder.POLL_PAUSE,
                                setbackRecorder::poll,
                                HostedGroup::logFailedPoll),
                        new PeriodicTask(
                                node.scheduler(),
                                CorruptMember.POLL_PAUSE,
                                corruptMember::poll,
                                HostedGroup::logFailedPoll),
                        new PeriodicTask(
                                node.scheduler(),
                                Duration.ofMillis(ACCESS_POLL_MS),
                                authentication::endDenied,
                                HostedGroup::logFailedPoll),
                        new PeriodicTask(
                                node.watchHistory(),
                                config.raft().electionTimeoutMax(),
                                requireLeader::poll,
                                HostedGroup::logFailedPoll));
        List<ServerServiceDefinition> aboutData =
                List.of(
                        keys.bindService(),
                        leases.bindService(),
                        watches.bindService(),
                        new InspectService(raft, gate, node.fairScans()).bindService(),
                        ServerInterceptors.intercept(new LockService(waiting), new SessionLease()),
                        ServerInterceptors.intercept(
                                new ElectionService(waiting), new SessionLease()));
        List<ServerServiceDefinition> aboutCluster =
                List.of(
                        new MaintenanceService(
                                        raft,
                                        headers,
                                        spaceKeeper,
                                        node.fairScans(),
                                        gate,
                                        node.reads().memory(),
                                        pools.of(Limit.SNAPSHOTS),
                                        node.tenants())
                                .bindService(),
                        new ClusterService(
                                        raft,
                                        headers,
                                        gate,
                                        node.manifests(),
                                        agreed,
                                        config.admin().strictReconfigCheck(),
                                        limits.timeout(),
                                        node.scheduler())
                                .bindService(),
                        authentication.service().bindService(),
                        NodeViews.authorization(),
                        new AdminService(raft, gate, node.fairScans(), node.access().adminParts())
                                .bindService());
        ArrivingTenants arriving = new ArrivingTenants(raft);
        List<ServerServiceDefinition> services =
                Stream.concat(
                                aboutData.stream()
                                        .map(service ->
                                                ServerInterceptors.intercept(
                                                        service,
                                                        new SpaceGate(spaceKeeper),
                                                        corruptMember,
                                                        arriving)),
                                aboutCluster.stream())
                        .toList();
        this.methods =
                GroupServices.of(
                        services.stream()
                                .map(service ->
                                        ServerInterceptors.intercept(
                                                service,
                                                fence,
                                                authentication.gate(),
                                                requireLeader,
                                                new ClientApiVersion(),
                                                new LearnerCalls(this::learns)))
                                .toList(),
                        this::leader);
    }

    private void place() {
        fence.endMoved();
        moves.poll();
    }

    /// Follows a changed manifest at once, which may have moved a tenant or may ask for a move.
    void followManifest() {
        placing.runOnce(this::place);
    }

    private String leader() {
        String leader = raft.view().leader();
        return leader == null ? "" : GroupHandle.Member.nodeOf(leader);
    }

    /// Returns whether the group's members agree on their list themselves.
    boolean isAgreed() {
        return agreed;
    }

    private static void logFailedPoll(Throwable failure) {
        LOG.error("a periodic check failed", failure);
    }

    private static WatchContext.Limits watchLimits(NodeContext node, int keyspace) {
        LatticeConfig config = node.config();
        return new WatchContext.Limits(
                RequestSize.messageBytesMax(config),
                WATCHERS_PER_STREAM_MAX,
                config.limits().watchProgressInterval(),
                () -> watchIdleTimeout(config, node.tenants().get().ofKeyspace(keyspace)));
    }

    private static Duration watchIdleTimeout(LatticeConfig config, @Nullable Tenant tenant) {
        return tenant == null
                ? config.tenants().watchIdleTimeout()
                : tenant.service().watchIdleTimeout();
    }

    /// Starts the group's background tasks and its readiness check.
    void start() {
        readiness.start();
        publisher.start();
        levels.start();
        leaseTicker.start();
        tasks.forEach(PeriodicTask::start);
        var _ = readiness.ready().thenRun(corruptionCheck::start);
    }

    /// Returns a future that completes when the group can be served.
    CompletableFuture<Void> ready() {
        return ready;
    }

    /// Returns whether the group can be served. Once true it stays true, even if the leader is
    /// lost.
    boolean isReady() {
        return ready.isDone();
    }

    /// Returns whether this node is a learner in etcd's sense. In a group that follows the manifest
    /// it never is, because listeners (non-voting replicas) there serve every request that
    /// followers serve.
    boolean learns() {
        return agreed && raft.view().isListener();
    }

    /// Returns whether this member refuses reads of a keyspace (one tenant's keys) because its data
    /// is corrupt.
    boolean isCorrupt(int keyspace) {
        return corruptMember.isCorrupt(keyspace);
    }

    String name() {
        return placement.group();
    }

    Placement placement() {
        return placement;
    }

    GroupMember member() {
        return member;
    }

    GroupHandle raft() {
        return raft;
    }

    LinearizableGate gate() {
        return gate;
    }

    /// Returns whether this node knows the group's leader.
    boolean hasLeader() {
        return raft.view().leader() != null;
    }

    WatchService watches() {
        return watches;
    }

    /// Returns the handlers that serve the group's calls, with their interceptors.
    GroupServices methods() {
        return methods;
    }

    /// Stops publishing member details and raising the feature level.
    void stopPublishing() {
        publisher.stop();
        levels.stop();
    }

    /// Ends the watch streams.
    void stopWatches() {

        watches.stop();
    }

    /// Ends keep-alive streams and waiting lock and election calls, which would not end by
    /// themselves. Called once the group accepts no more calls.
    void stopWaiting() {
        leases.stop();
        waiting.stop();
    }

    /// Stops the group's background tasks. Must be called only after the calls have drained,
    /// because lease time has to keep advancing during the drain.
    void stop() {
        // A young group publishes until here, because its last backup needs a feature level.
        stopPublishing();
        readiness.close();
        moves.close();
        tasks.forEach(PeriodicTask::stop);
        authentication.stop();
        tenantPools.remove(name(), raft);
        leaseTicker.close();
        spaceKeeper.close();

        corruptionCheck.close();
    }
}
