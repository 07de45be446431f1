package io.lattice.server.node;

import io.grpc.Metadata;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.lattice.gateway.admission.FairExecutor;
import io.lattice.gateway.admission.Limit;
import io.lattice.gateway.admission.Pools;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.auth.Authentication;
import io.lattice.gateway.inspect.InspectService;
import io.lattice.gateway.inspect.NodeViews;
import io.lattice.gateway.kv.KvService;
import io.lattice.gateway.lease.LeaseService;
import io.lattice.gateway.lease.LeaseTicker;
import io.lattice.gateway.lock.ElectionService;
import io.lattice.gateway.lock.LockService;
import io.lattice.gateway.lock.SessionLease;
import io.lattice.gateway.lock.WaitingCalls;
import io.lattice.gateway.maintenance.ClusterService;
import io.lattice.gateway.maintenance.DisarmGuard;
import io.lattice.gateway.maintenance.MaintenanceService;
import io.lattice.gateway.maintenance.SpaceGate;
import io.lattice.gateway.maintenance.SpaceKeeper;
import io.lattice.gateway.routing.Diversion;
import io.lattice.gateway.routing.GroupServices;
import io.lattice.gateway.routing.TenantFence;
import io.lattice.gateway.rpc.ArrivingTenants;
import io.lattice.gateway.rpc.Authorities;
import io.lattice.gateway.rpc.ClientApiVersion;
import io.lattice.gateway.rpc.CorruptMember;
import io.lattice.gateway.rpc.Headers;
import io.lattice.gateway.rpc.LearnerCalls;
import io.lattice.gateway.rpc.LinearizableGate;
import io.lattice.gateway.rpc.RequestLimits;
import io.lattice.gateway.rpc.RequireLeader;
import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.gateway.rpc.ServiceHold;
import io.lattice.gateway.rpc.WritePacer;
import io.lattice.gateway.watch.WatchContext;
import io.lattice.gateway.watch.WatchService;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.polls.PeriodicTask;
import io.lattice.server.admin.AdminService;
import io.lattice.server.adoption.ClientRelay;
import io.lattice.server.adoption.CopyClients;
import io.lattice.server.adoption.FollowedTenants;
import io.lattice.server.adoption.FollowedUsers;
import io.lattice.server.config.LatticeConfig;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The gRPC services of one Raft group on this node, with their interceptors and the polls that end
/// their streams. Thread-safe. An instance is started and stopped once.
final class GroupApi {
    private static final int WATCHERS_PER_STREAM_MAX = 100_000;

    private final NodeContext node;
    private final GroupHandle raft;
    private final Headers headers;
    private final boolean agreed;
    private final LinearizableGate gate;
    private final CorruptMember corruptMember;
    private final RequireLeader requireLeader;
    private final ArrivingTenants arriving;
    private final FollowedTenants followed;
    private final ClientRelay relay;
    private final LeaseService leases;
    private final KvService keys;
    private final WaitingCalls waiting;
    private final WatchService watches;
    private final Authentication authentication;
    private final List<PeriodicTask> polls;
    private final GroupServices methods;

    GroupApi(
            NodeContext node,
            String name,
            GroupHandle raft,
            Headers headers,
            TenantFence fence,
            SpaceKeeper space,
            LeaseTicker ticker) {
        RequestLimits limits = node.limits(name);
        FairExecutor scans = node.threads().fairScans();
        ResponseMemory memory = node.reads().memory();
        Pools pools = node.pools();
        WritePacer writes = new WritePacer(raft, limits, scans);
        this.node = node;
        this.raft = raft;
        this.headers = headers;
        this.agreed = Placement.isAgreed(node.config(), name);
        this.gate =
                new LinearizableGate(
                        node.manifests(),
                        raft.readIndex(),
                        raft.metrics(),
                        limits.timeout(),
                        keyspace -> raft.keyspace(keyspace).revision());
        this.corruptMember = new CorruptMember(raft, headers);
        this.requireLeader = new RequireLeader(() -> raft.view().leader() != null);
        this.arriving = new ArrivingTenants(raft);
        this.relay =
                new ClientRelay(
                        raft,
                        headers,
                        () -> node.tenants().get().of(name),
                        node.adoption(),
                        limits.timeout());
        this.followed = new FollowedTenants(raft, relay);
        Authorities authorities = new Authorities(raft, writes, relay);
        this.leases =
                new LeaseService(
                        raft,
                        ticker,
                        headers,
                        limits,
                        authorities,
                        scans,
                        node.threads().fairRenewals(),
                        gate,
                        memory.bytesMax(),
                        pools);
        this.keys = new KvService(raft, headers, limits, authorities, scans, node.reads(), gate);
        this.waiting = new WaitingCalls(raft, headers, keys, leases, pools.of(Limit.WAITERS));
        this.watches =
                new WatchService(
                        raft,
                        headers,
                        gate,
                        this::watchLimits,
                        node.threads().fairHistory(),
                        memory,
                        pools.of(Limit.WATCHERS));
        this.authentication =
                new Authentication(
                        raft,
                        headers,
                        gate,
                        limits,
                        writes,
                        authSettings(),
                        node.passwords(),
                        pools);
        this.polls = polls();
        Diversion diversion =
                new Diversion(
                        raft,
                        gate.order(),
                        authentication::holder,
                        this::learns,
                        List.of(watches::handOver, leases::handOver, waiting::handOver));
        this.methods = GroupServices.of(interceptedServices(fence, space), this::leader, diversion);
    }

    /// Returns all services behind their interceptors, which are listed in calling order.
    private List<ServerServiceDefinition> interceptedServices(
            TenantFence fence, SpaceKeeper space) {
        List<ServerInterceptor> beforeAll =
                List.of(
                        new LearnerCalls(this::learns),
                        new ClientApiVersion(),
                        requireLeader,
                        new CopyClients(raft, node.adoption().clients()),
                        authentication.gate(),
                        fence,
                        new FollowedUsers(raft, relay));
        ServerInterceptor hold = new ServiceHold();
        List<ServerInterceptor> beforeData =
                List.of(arriving, followed, corruptMember, new SpaceGate(space), hold);
        return Stream.concat(
                        dataServices().map(behind(beforeData)),
                        clusterServices(space).map(behind(List.of(hold))))
                .map(behind(beforeAll))
                .toList();
    }

    private static UnaryOperator<ServerServiceDefinition> behind(
            List<ServerInterceptor> interceptors) {
        return service -> ServerInterceptors.interceptForward(service, interceptors);
    }

    /// Returns the services that read or write a tenant's keys and leases.
    private Stream<ServerServiceDefinition> dataServices() {
        return Stream.of(
                ServerInterceptors.intercept(keys, gate.order()),
                leases.bindService(),
                watches.bindService(),
                new InspectService(raft, gate, node.threads().fairScans()).bindService(),
                ServerInterceptors.intercept(new LockService(waiting), new SessionLease()),
                ServerInterceptors.intercept(new ElectionService(waiting), new SessionLease()));
    }

    /// Returns the services that also respond while a tenant is arriving, corrupt or full.
    private Stream<ServerServiceDefinition> clusterServices(SpaceKeeper space) {
        FairExecutor scans = node.threads().fairScans();
        MaintenanceService maintenance =
                new MaintenanceService(
                        raft,
                        headers,
                        space,
                        scans,
                        gate,
                        node.reads().memory(),
                        node.pools().of(Limit.SNAPSHOTS),
                        node.tenants());
        ClusterService cluster =
                new ClusterService(
                        raft,
                        headers,
                        gate,
                        node.manifests(),
                        agreed,
                        node.config().admin().strictReconfigCheck(),
                        node.config().limits().requestTimeout(),
                        node.threads().scheduler());
        return Stream.of(
                ServerInterceptors.intercept(maintenance, new DisarmGuard(raft)),
                cluster.bindService(),
                authentication.service().bindService(),
                NodeViews.authorization(),
                new AdminService(raft, gate, scans, node.access().adminParts()).bindService());
    }

    private List<PeriodicTask> polls() {
        return List.of(
                node.logged(
                        "the check of the alarm CORRUPT",
                        CorruptMember.POLL_PAUSE,
                        corruptMember::poll),
                node.logged(
                        "the check of the users' access",
                        NodeContext.ACCESS_POLL_PAUSE,
                        authentication::endDenied),
                node.logged(
                        "the check of the watchers' access",
                        NodeContext.ACCESS_POLL_PAUSE,
                        watches::cancelDenied),
                node.logged(
                        "the check of arriving tenants' streams",
                        NodeContext.ACCESS_POLL_PAUSE,
                        arriving::endRefused),
                node.logged(
                        "the check of relayed calls",
                        NodeContext.ACCESS_POLL_PAUSE,
                        followed::poll),
                PeriodicTask.logged(
                        node.threads().watchHistory(),
                        "the check for a leader",
                        node.config().raft().electionTimeoutMax(),
                        requireLeader::poll));
    }

    private Authentication.Settings authSettings() {
        LatticeConfig config = node.config();
        return new Authentication.Settings(
                config.auth().tokenTtl(),
                config.auth().certificateUsers(),
                config.auth().lockoutCheck(),
                config.auth().jwt(),
                config.tenants().defaultTenant());
    }

    private WatchContext.Limits watchLimits(int keyspace) {
        return new WatchContext.Limits(
                RequestSize.messageBytesMax(node.config()),
                WATCHERS_PER_STREAM_MAX,
                node.config().limits().watchProgressInterval(),
                () -> watchIdleTimeout(keyspace));
    }

    private Duration watchIdleTimeout(int keyspace) {
        Tenant tenant = node.tenants().get().ofKeyspace(keyspace);
        return tenant == null
                ? node.config().tenants().watchIdleTimeout()
                : tenant.service().watchIdleTimeout();
    }

    private String leader() {
        String leader = raft.view().leader();
        return leader == null ? "" : GroupHandle.Member.nodeOf(leader);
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

    /// Returns whether a keyspace follows an etcd that is out of reach.
    boolean isCutOff(int keyspace) {
        return relay.isCutOff(keyspace);
    }

    /// Implements [Authentication#user].
    @Nullable String user(Tenant tenant, Metadata headers) {
        return authentication.user(tenant, headers);
    }

    LinearizableGate gate() {
        return gate;
    }

    WatchService watches() {
        return watches;
    }

    /// Returns the handlers that serve the group's calls, with their interceptors.
    GroupServices methods() {
        return methods;
    }

    void start() {
        polls.forEach(PeriodicTask::start);
        raft.health().onAssessed(methods.diversion()::poll);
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

    /// Stops the background work of the services, once their calls have drained.
    void stop() {
        polls.forEach(PeriodicTask::stop);
        authentication.stop();
    }
}
