package io.lattice.server.simulation;

import com.google.common.collect.Maps;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.admission.Administration;
import io.lattice.gateway.admission.Admitted;
import io.lattice.gateway.admission.LiveTenants;
import io.lattice.gateway.admission.NodeIdentities;
import io.lattice.gateway.admission.Route;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupCalls;
import io.lattice.gateway.groups.GroupHandlers;
import io.lattice.gateway.groups.GroupsService;
import io.lattice.proto.admin.RequestBackupRequest;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.RaiseLevel;
import io.lattice.proto.command.ResidenceStep;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.peer.DescribeGroupRequest;
import io.lattice.proto.peer.GroupState;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.proto.peer.Life;
import io.lattice.proto.peer.NodeState;
import io.lattice.proto.peer.RelayedClient;
import io.lattice.proto.peer.StepReply;
import io.lattice.proto.store.Residence;
import io.lattice.raft.ClusterLife;
import io.lattice.server.admin.BackupHandlers;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.admin.TenantDirectory;
import io.lattice.server.backup.shipping.PolledBackup;
import io.lattice.server.catalog.CatalogManifest;
import io.lattice.server.catalog.SavedAccessLoader;
import io.lattice.server.catalog.SeenIdentities;
import io.lattice.server.catalog.SeenNames;
import io.lattice.server.catalog.StoredCatalog;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.placement.AccessChanges;
import io.lattice.server.placement.AccessEdits;
import io.lattice.server.placement.ClusterCatalog;
import io.lattice.server.placement.TenantCreation;
import io.lattice.server.placement.TenantLifecycle;
import io.lattice.server.placement.TenantListing;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.storage.StoreOptions;
import io.lattice.statemachine.txn.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// The only member of a cluster, without Raft and sockets. Its store, catalog, admission and backup are the real ones.
public final class SimulatedNode implements GroupCalls, AutoCloseable {
    public static final String DEFAULT = StandaloneManifest.FIRST_TENANT;
    public static final Duration TIMEOUT = Duration.ofMinutes(1);

    private static final String GROUP = StandaloneManifest.GROUP;

    /// A claim needs this many polls at most, with [#POLL_PAUSE] between them.
    private static final int POLLS = 3;

    private static final Duration POLL_PAUSE = Duration.ofSeconds(12);

    public final StoreReplica group;
    public final LiveTenants tenants;
    public final TenantDirectory directory;
    public final TenantCreation creation;
    public final TenantLifecycle lifecycle;
    public final TenantListing listing;
    public final AccessChanges access;

    private final ClusterLife life = new ClusterLife();
    private final GroupsService service = new GroupsService(_ -> null);
    private final ManualClock clock;
    private final PolledBackup backup;
    private final SavedAccessLoader loader;

    /// Starts on a data directory, which may be empty or restored.
    public SimulatedNode(LatticeConfig config, String lifeId, ManualClock clock)
            throws IOException {
        Path data = config.paths().dataDir();
        Files.createDirectories(data);
        this.clock = clock;
        life.set(Life.newBuilder().setId(lifeId).build());
        CatalogManifest manifest = StoredCatalog.manifestOf(config);
        this.tenants =
                new LiveTenants(new SeenIdentities(data, manifest, Set.of())::update, DEFAULT);
        manifest.follow(_ -> tenants.refresh());
        this.directory =
                new TenantDirectory(tenants, _ -> member(), manifest::hasCatalog, (_, _) -> false);
        this.backup = new PolledBackup(config.backup().to(), lifeId, directory::hosted, clock);
        this.loader = new SavedAccessLoader(manifest, backup.savedTenants(), life, data);
        new RestoredState(data, data.resolve(GROUP)).take();
        this.group =
                new StoreReplica(
                        StateStore.open(data.resolve(GROUP).resolve("db"), StoreOptions.SMALLEST),
                        clock);
        group.apply(
                Command.newBuilder()
                        .setRaiseLevel(RaiseLevel.newBuilder().setLevel(FeatureLevel.own()))
                        .build());
        StoredCatalog stored = new StoredCatalog(manifest, group, life);
        var _ = stored.read();
        loader.start(group);
        stored.awaitSavedAccess();
        adoptRestoredTenants();

        ClusterCatalog catalog =
                new ClusterCatalog(
                        stored,
                        this,
                        new AccessEdits(
                                tenants,
                                new NodeIdentities(tenants, Administration.DEFAULT, null),
                                DEFAULT),
                        new SeenNames(data, DEFAULT));
        this.creation = new TenantCreation(catalog, this, backup.savedTenants());
        this.lifecycle = new TenantLifecycle(catalog, this, backup.savedTenants(), DEFAULT);
        this.listing = new TenantListing(catalog);
        this.access = new AccessChanges(catalog, this, DEFAULT);
        var _ = BackupHandlers.addTo(service, directory, config.backup().to().toString(), life);
        service.handle(
                GroupsGrpc.getStepMethod(),
                (request, _) ->
                        StepReply.newBuilder()
                                .setResidence(apply(request.getKeyspace(), request.getStep()))
                                .build());
        service.handle(GroupsGrpc.getDescribeMethod(), (request, _) -> state(request));
        service.handle(
                GroupsGrpc.getGreetMethod(),
                (_, _) ->
                        NodeState.newBuilder()
                                .setNodeId("n1")
                                .setFeatureLevel(FeatureLevel.own())
                                .build());
    }

    private StoreReplica member() {
        return group;
    }

    /// Does to the data of a stopped node what `lattice force` does.
    public static void force(Path data, long bump) throws IOException {
        Files.move(data.resolve(GROUP), data.resolve(RestoredState.FOLDER));
        Path database = RestoredState.waitingIn(data).database();
        RestoredState.rewind(database, StoreOptions.SMALLEST, false);
        if (bump > 0) {
            RestoredState.raise(
                    database, StoreOptions.SMALLEST, keyspace -> keyspace > 0 ? bump : 0);
        }
    }

    private void adoptRestoredTenants() {
        for (Tenant tenant : tenants.get().all()) {
            Route route = tenant.route();
            Keyspace state = group.keyspace(tenant.keyspace());
            if (!route.leadsTo(state) && route.adopts(state.residence(), !state.isUnused())) {
                apply(
                        tenant.keyspace(),
                        ResidenceStep.newBuilder()
                                .setEpoch(route.since())
                                .setTenantId(route.tenantId())
                                .setCreate(ResidenceStep.Create.newBuilder().setKeepData(true))
                                .build());
            }
        }
    }

    private Residence apply(int keyspace, ResidenceStep step) {
        return (Residence)
                ((Outcome.Applied)
                                group.apply(
                                        Command.newBuilder()
                                                .setKeyspace(keyspace)
                                                .setResidenceStep(step)
                                                .build()))
                        .response();
    }

    private GroupState state(DescribeGroupRequest request) {
        GroupState.Builder state =
                GroupState.newBuilder().setFeatureLevel(FeatureLevel.own()).addVoters("n1");
        request.getKeyspacesList()
                .forEach(id ->
                        state.addKeyspaces(
                                GroupHandlers.stateOf(group.store(), group.keyspace(id))));
        return state.build();
    }

    /// Returns the grounds of a read by a certificate.
    public Admitted caller(String identity, String tenant) {
        RelayedClient.Builder call =
                RelayedClient.newBuilder().setMethod(KVGrpc.getRangeMethod().getFullMethodName());
        call.getAdmissionBuilder().addIdentities(identity).setDefaultTenantOpen(true);
        return Admitted.relayed(call.build(), tenants.get().named(tenant), tenants.get());
    }

    /// Returns the tenants that a certificate may read.
    public List<String> readableBy(String identity) {
        return tenants.get().all().stream()
                .map(Tenant::name)
                .filter(name -> caller(identity, name).refusal(tenants.get()) == null)
                .toList();
    }

    /// Lets the backup run until it has saved everything or has been refused.
    public void backUp(boolean takeOver) throws InterruptedException {
        if (takeOver) {
            for (HostedTenant tenant : directory.hosted()) {
                request(tenant, RequestBackupRequest.newBuilder().setTakeOver(true));
            }
            pollBackup();
            // A prune may have deleted the whole folder of a tenant that older disks still have.
            for (HostedTenant tenant : directory.hosted()) {
                if (lacksFolder(tenant)) {
                    request(tenant, RequestBackupRequest.newBuilder().setAcceptChange(true));
                }
            }
        }
        pollBackup();
        clock.advance(POLL_PAUSE);
        backup.reportCoverage();
    }

    private static boolean lacksFolder(HostedTenant tenant) {
        return tenant.state().backup().getSegmentFailure().contains("--accept-change");
    }

    private void request(HostedTenant tenant, RequestBackupRequest.Builder request)
            throws InterruptedException {
        var _ =
                service.call(
                        GroupsGrpc.getRequestBackupMethod(),
                        request.setTenant(tenant.tenant().name()).build(),
                        Blocking.deadline(TIMEOUT));
    }

    private void pollBackup() throws InterruptedException {
        int polls = 0;
        do {
            clock.advance(POLL_PAUSE);
            backup.poll();
        } while (++polls < POLLS && !(isBackedUp() && backup.isOwner()));
    }

    public boolean isBackedUp() {
        return directory.hosted().stream()
                .allMatch(tenant ->
                        switch (tenant.backup().getState()) {
                            case OK -> !tenant.state().hasUnsavedChanges();
                            case EMPTY -> true;
                            default -> false;
                        });
    }

    @Override
    public ClusterLife life() {
        return life;
    }

    @Override
    public <Q, A> A call(String name, MethodDescriptor<Q, A> method, Q request, Duration timeout)
            throws InterruptedException {
        if (request instanceof RequestBackupRequest) {
            // An erasure would wait for a segment, which only a step of the test writes.
            throw LossyNetwork.silence(name);
        }
        return service.call(method, request, Blocking.deadline(TIMEOUT));
    }

    @Override
    public <Q, A> Map<Manifest.Replica, A> callAll(
            Collection<Manifest.Replica> nodes,
            MethodDescriptor<Q, A> method,
            Q request,
            CallOptions options)
            throws InterruptedException {
        A response = call(GROUP, method, request, TIMEOUT);
        return Maps.toMap(nodes, _ -> response);
    }

    @Override
    public void close() {
        loader.close();
        backup.close();
        group.close();
    }
}
