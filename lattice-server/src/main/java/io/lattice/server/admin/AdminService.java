package io.lattice.server.admin;

import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.admission.Administration;
import io.lattice.gateway.admission.Admitted;
import io.lattice.gateway.admission.Client;
import io.lattice.gateway.admission.FairExecutor;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.rpc.LinearizableGate;
import io.lattice.gateway.rpc.Reply;
import io.lattice.proto.admin.AccessStatus;
import io.lattice.proto.admin.AddNodeRequest;
import io.lattice.proto.admin.AdminGrpc;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.admin.BackupStatusRequest;
import io.lattice.proto.admin.BackupStatusResponse;
import io.lattice.proto.admin.CancelAdoptionRequest;
import io.lattice.proto.admin.CloseClusterRequest;
import io.lattice.proto.admin.ClusterStatus;
import io.lattice.proto.admin.CreateGroupRequest;
import io.lattice.proto.admin.CreateTenantRequest;
import io.lattice.proto.admin.DescribeAccessRequest;
import io.lattice.proto.admin.DescribeAdoptionRequest;
import io.lattice.proto.admin.DescribeClusterRequest;
import io.lattice.proto.admin.DescribeHistoryRequest;
import io.lattice.proto.admin.DescribeHistoryResponse;
import io.lattice.proto.admin.DescribeImportRequest;
import io.lattice.proto.admin.EraseCopyRequest;
import io.lattice.proto.admin.EraseTenantResponse;
import io.lattice.proto.admin.FinishAdoptionRequest;
import io.lattice.proto.admin.GroupStatus;
import io.lattice.proto.admin.ImportRequest;
import io.lattice.proto.admin.ImportState;
import io.lattice.proto.admin.ListRestrictionsRequest;
import io.lattice.proto.admin.ListTenantsRequest;
import io.lattice.proto.admin.ListTenantsResponse;
import io.lattice.proto.admin.MoveTenantRequest;
import io.lattice.proto.admin.NamedClient;
import io.lattice.proto.admin.NodeStatus;
import io.lattice.proto.admin.OpenClusterRequest;
import io.lattice.proto.admin.PlanBalanceRequest;
import io.lattice.proto.admin.PlanBalanceResponse;
import io.lattice.proto.admin.RebuildCatalogRequest;
import io.lattice.proto.admin.RebuildCatalogResponse;
import io.lattice.proto.admin.RemoveGroupRequest;
import io.lattice.proto.admin.RemoveGroupResponse;
import io.lattice.proto.admin.RemoveNodeRequest;
import io.lattice.proto.admin.RemoveNodeResponse;
import io.lattice.proto.admin.RequestBackupRequest;
import io.lattice.proto.admin.RestrictClientRequest;
import io.lattice.proto.admin.RestrictionList;
import io.lattice.proto.admin.StartAdoptionRequest;
import io.lattice.proto.admin.SwitchAdoptionRequest;
import io.lattice.proto.admin.TenantBackup;
import io.lattice.proto.admin.TenantCopies;
import io.lattice.proto.admin.TenantName;
import io.lattice.proto.admin.TenantStatus;
import io.lattice.proto.admin.UpdateGroupRequest;
import io.lattice.proto.admin.UpdateGroupResponse;
import io.lattice.proto.admin.UpdateTenantRequest;
import io.lattice.proto.history.TimeMark;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.proto.store.Adoption;
import io.lattice.proto.store.BackupMark;
import io.lattice.proto.store.ClockSetback;
import io.lattice.proto.store.Residence;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.mvcc.ClockSetbacks;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.TimeMarks;
import io.lattice.statemachine.query.QueryExecutor;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Implements `lattice.admin.v1.Admin`. A call reaches the instance of its caller's Raft group, but
/// may concern any tenant, group or node. `Administration` has checked the caller by then.
public final class AdminService extends AdminGrpc.AdminImplBase {
    /// The timeout of a call that is passed on to a tenant's group.
    private static final Duration TENANT_TIMEOUT = Duration.ofSeconds(10);

    /// The timeout of a call for which all members of a group connect to an etcd.
    private static final Duration SOURCE_TIMEOUT = Duration.ofSeconds(18);

    /// How long the status of the backups waits for the groups of other nodes.
    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(2);

    /// In an open cluster, every certificate of its CA could otherwise read an etcd with the nodes' credentials.
    private static final Status UNLISTED =
            Status.PERMISSION_DENIED.withDescription(
                    "lattice: only a named administrator may run an adoption, because it gives access to etcd's data. Use a certificate that is listed in admin.identities or by `lattice cluster close --admin`.");

    private final GroupHandle group;
    private final LinearizableGate gate;
    private final FairExecutor scans;
    private final AdminParts parts;

    /// Creates the service of one Raft group.
    public AdminService(
            GroupHandle group, LinearizableGate gate, FairExecutor scans, AdminParts parts) {
        this.group = group;
        this.gate = gate;
        this.scans = scans;
        this.parts = parts;
    }

    @Override
    public void describeHistory(
            DescribeHistoryRequest request, StreamObserver<DescribeHistoryResponse> observer) {
        Reply<DescribeHistoryResponse> reply = new Reply<>(observer);
        Tenant tenant = Tenant.current();
        gate.await(
                () -> read(tenant, reply, () -> history(tenant, request.getSecond())), reply::fail);
    }

    private <T> void read(Tenant caller, Reply<T> reply, Supplier<T> response) {
        Runnable read = () -> reply.guard(() -> reply.ok(response.get()));
        reply.guard(() -> scans.of(caller.keyspace()).execute(read));
    }

    private DescribeHistoryResponse history(Tenant tenant, long second) {
        try (ReadView view = group.store().view();
                TimeMarks marks = new TimeMarks(view.stored(), tenant.keyspace())) {
            new QueryExecutor(view).requireServing(tenant.keyspace());
            Keyspace state = view.keyspaces().get(tenant.keyspace());
            TimeMark first = marks.from(0);
            long revision = marks.revisionAt(second, state.revision());
            DescribeHistoryResponse.Builder response =
                    DescribeHistoryResponse.newBuilder()
                            .setTenant(tenant.name())
                            .setRevision(state.revision())
                            .setCompactRevision(state.compactRevision())
                            .setTimeline(state.backup().getTimeline())
                            .setEarliestSecond(first == null ? 0 : first.getSecond() + 1);
            ClockSetback setback = ClockSetbacks.covering(state.backup().getSetbacksList(), second);
            if (setback != null) {
                return response.setSetback(setback).build();
            }
            // The leader may not have recorded the setback yet.
            TimeMark next = marks.from(revision + 1);
            boolean known =
                    next == null
                            || !TimeMarks.isFuture(
                                    next.getSecond(), Instant.now().getEpochSecond());
            return response.setRevisionAt(known ? revision : 0).build();
        }
    }

    @Override
    public void backupStatus(
            BackupStatusRequest request, StreamObserver<BackupStatusResponse> observer) {
        Blocking.serve(observer, () -> backupStatus(request));
    }

    private BackupStatusResponse backupStatus(BackupStatusRequest request)
            throws InterruptedException {
        BackupStatusResponse own = parts.backups().status();
        Map<String, TenantBackup> found = new HashMap<>();
        own.getTenantsList().forEach(tenant -> found.put(tenant.getTenant(), tenant));
        List<Tenant> all = parts.directory().all();
        Set<String> others =
                all.stream()
                        .filter(tenant -> !found.containsKey(tenant.name()))
                        .map(Tenant::group)
                        .collect(Collectors.toSet());
        Map<String, BackupStatusResponse> responses =
                Blocking.askAll(
                        others,
                        name ->
                                parts.groups()
                                        .call(
                                                name,
                                                GroupsGrpc.getBackupStatusMethod(),
                                                request,
                                                STATUS_TIMEOUT));
        for (BackupStatusResponse other : responses.values()) {
            boolean lacksTarget = other.getTarget().isEmpty() && !own.getTarget().isEmpty();
            for (TenantBackup tenant : other.getTenantsList()) {
                found.putIfAbsent(tenant.getTenant(), lacksTarget ? withoutTarget(tenant) : tenant);
            }
        }
        BackupStatusResponse.Builder response = own.toBuilder().clearTenants();
        for (Tenant tenant : all) {
            TenantBackup backup = found.get(tenant.name());
            if (backup == null) {
                response.addElsewhere(tenant.name());
            } else {
                response.addTenants(backup);
            }
        }
        return response.build();
    }

    /// Returns the state of a tenant whose node has no `backup.to`. Its mark cannot show that.
    private static TenantBackup withoutTarget(TenantBackup tenant) {
        if (tenant.getState() == TenantBackup.State.ARRIVING) {
            return tenant;
        }
        TenantBackup.Builder failing = tenant.toBuilder().setState(TenantBackup.State.FAILING);
        failing.getMarkBuilder()
                .setSegmentFailure("backup.to is not set on a member of the tenant's group");
        return failing.build();
    }

    @Override
    public void requestBackup(RequestBackupRequest request, StreamObserver<BackupMark> observer) {
        change(
                observer,
                () -> passOn(request.getTenant(), GroupsGrpc.getRequestBackupMethod(), request));
    }

    @Override
    public void describeImport(
            DescribeImportRequest request, StreamObserver<ImportState> observer) {
        String name = request.getTenant();
        change(
                observer,
                () ->
                        isMissing(name)
                                ? missingState(name)
                                : passOn(name, GroupsGrpc.getDescribeImportMethod(), request));
    }

    @Override
    public void importHistory(ImportRequest request, StreamObserver<ImportState> observer) {
        String name = request.getTenant();
        change(
                observer,
                () -> {
                    if (request.getStep().hasArrive() && isMissing(name)) {
                        parts.creation().beginImport(name, request.getStep().getArrive());
                    }
                    return passOn(name, GroupsGrpc.getImportHistoryMethod(), request);
                });
    }

    @Override
    public void startAdoption(
            StartAdoptionRequest request, StreamObserver<AdoptionStatus> observer) {
        String name = namedOrOwn(request.getTenant());
        useSource(
                name,
                GroupsGrpc.getStartAdoptionMethod(),
                request.toBuilder().setTenant(name).build(),
                observer);
    }

    @Override
    public void switchAdoption(
            SwitchAdoptionRequest request, StreamObserver<AdoptionStatus> observer) {
        String name = namedOrOwn(request.getTenant());
        useSource(
                name,
                GroupsGrpc.getSwitchAdoptionMethod(),
                request.toBuilder().setTenant(name).build(),
                observer);
    }

    @Override
    public void finishAdoption(
            FinishAdoptionRequest request, StreamObserver<AdoptionStatus> observer) {
        String name = namedOrOwn(request.getTenant());
        useSource(
                name,
                GroupsGrpc.getFinishAdoptionMethod(),
                request.toBuilder().setTenant(name).build(),
                observer);
    }

    @Override
    public void cancelAdoption(
            CancelAdoptionRequest request, StreamObserver<AdoptionStatus> observer) {
        String name = namedOrOwn(request.getTenant());
        useSource(
                name,
                GroupsGrpc.getCancelAdoptionMethod(),
                request.toBuilder().setTenant(name).build(),
                observer);
    }

    /// Passes a call that uses the nodes' credentials for an etcd on to the tenant's group.
    private <Q> void useSource(
            String tenant,
            MethodDescriptor<Q, AdoptionStatus> method,
            Q request,
            StreamObserver<AdoptionStatus> observer) {
        Admitted caller = Admitted.current();
        boolean anonymous = caller.client().kind() == Client.Kind.INSECURE;
        if (!anonymous
                && caller.rank(parts.directory().tenants().get()) != Administration.Rank.LISTED) {
            new Reply<>(observer).fail(UNLISTED);
            return;
        }
        change(
                observer,
                () -> {
                    // A cluster without TLS must remain able to get rid of such a copy.
                    boolean ends =
                            request instanceof CancelAdoptionRequest
                                    || request instanceof FinishAdoptionRequest;
                    if (anonymous && !ends && credentialsOf(tenant) != Adoption.Credentials.NONE) {
                        throw UNLISTED.asRuntimeException();
                    }
                    return parts.groups()
                            .call(
                                    parts.directory().named(tenant).group(),
                                    method,
                                    request,
                                    SOURCE_TIMEOUT);
                });
    }

    /// Returns what the etcd that a tenant follows asks of its clients.
    private Adoption.Credentials credentialsOf(String tenant) throws InterruptedException {
        DescribeAdoptionRequest request =
                DescribeAdoptionRequest.newBuilder().setTenant(tenant).build();
        return passOn(tenant, GroupsGrpc.getDescribeAdoptionMethod(), request)
                .getAdoption()
                .getCredentials();
    }

    /// In an open cluster, every certificate of the CA could list itself for the copy of an etcd.
    private void requireNoProtectedCopy() throws InterruptedException {
        for (Tenant tenant : parts.directory().tenants().get().all()) {
            if (credentialsOf(tenant.name()) != Adoption.Credentials.NONE) {
                throw Status.FAILED_PRECONDITION
                        .withDescription(
                                "lattice: cannot open the cluster, because tenant %s is adopting an etcd that requires credentials. Finish or cancel the adoption first."
                                        .formatted(tenant.name()))
                        .asRuntimeException();
            }
        }
    }

    @Override
    public void describeAdoption(
            DescribeAdoptionRequest request, StreamObserver<AdoptionStatus> observer) {
        String name = namedOrOwn(request.getTenant());
        Blocking.serve(
                observer,
                () ->
                        passOn(
                                name,
                                GroupsGrpc.getDescribeAdoptionMethod(),
                                request.toBuilder().setTenant(name).build()));
    }

    private static String namedOrOwn(String tenant) {
        return tenant.isEmpty() ? Tenant.current().name() : tenant;
    }

    /// Describes a tenant that its group lacks. The id lets a restore recognize the tenant's own backup.
    private ImportState missingState(String tenant) {
        String id = parts.directory().named(tenant).route().tenantId();
        return ImportState.newBuilder()
                .setResidence(Residence.newBuilder().setTenantId(id))
                .setRevision(Revision.EMPTY)
                .setEmpty(true)
                .build();
    }

    private boolean isMissing(String tenant) throws InterruptedException {
        return parts.creation().isMissing(parts.directory().named(tenant));
    }

    /// Serves a call in the group of the tenant that it names.
    private <Q, A> A passOn(String tenant, MethodDescriptor<Q, A> method, Q request)
            throws InterruptedException {
        return parts.groups()
                .call(parts.directory().named(tenant).group(), method, request, TENANT_TIMEOUT);
    }

    /// Serves a call that changes something, unless the manifest is too old.
    private <T> void change(StreamObserver<T> observer, Blocking.Work<T> work) {
        StatusRuntimeException outdated = gate.administration();
        if (outdated == null) {
            // The work outlives a cancelled call, so it gets only the caller from the call's
            // context.
            Context context = Admitted.current().in(Context.ROOT);
            Blocking.serve(
                    observer,
                    () -> {
                        Context outer = context.attach();
                        try {
                            return work.run();
                        } finally {
                            context.detach(outer);
                        }
                    });
        } else {
            new Reply<>(observer).fail(outdated);
        }
    }

    @Override
    public void createTenant(CreateTenantRequest request, StreamObserver<TenantStatus> observer) {
        change(observer, () -> parts.creation().create(request));
    }

    @Override
    public void listTenants(
            ListTenantsRequest request, StreamObserver<ListTenantsResponse> observer) {
        Blocking.serve(
                observer,
                () ->
                        ListTenantsResponse.newBuilder()
                                .addAllTenants(parts.listing().list())
                                .build());
    }

    @Override
    public void getTenant(TenantName request, StreamObserver<TenantStatus> observer) {
        Blocking.serve(observer, () -> parts.listing().show(request.getName()));
    }

    @Override
    public void updateTenant(UpdateTenantRequest request, StreamObserver<TenantStatus> observer) {
        String caller = Tenant.current().name();
        change(
                observer,
                () -> {
                    TenantStatus status = parts.tenants().update(request, caller);
                    parts.access().enforce(request);
                    return status;
                });
    }

    @Override
    public void eraseTenant(TenantName request, StreamObserver<EraseTenantResponse> observer) {
        String caller = Tenant.current().name();
        change(observer, () -> parts.tenants().erase(request.getName(), caller));
    }

    @Override
    public void listCopies(TenantName request, StreamObserver<TenantCopies> observer) {
        Blocking.serve(observer, () -> parts.listing().copies(request.getName()));
    }

    @Override
    public void eraseCopy(EraseCopyRequest request, StreamObserver<EraseTenantResponse> observer) {
        change(observer, () -> parts.tenants().eraseCopy(request));
    }

    @Override
    public void moveTenant(MoveTenantRequest request, StreamObserver<TenantStatus> observer) {
        change(observer, () -> parts.moves().start(request.getName(), request.getTo()));
    }

    @Override
    public void cancelMove(TenantName request, StreamObserver<TenantStatus> observer) {
        change(observer, () -> parts.moves().cancel(request.getName()));
    }

    @Override
    public void planBalance(
            PlanBalanceRequest request, StreamObserver<PlanBalanceResponse> observer) {
        Blocking.serve(observer, parts.balancer()::plan);
    }

    @Override
    public void describeCluster(
            DescribeClusterRequest request, StreamObserver<ClusterStatus> observer) {
        Blocking.serve(observer, parts.nodes()::describe);
    }

    @Override
    public void describeAccess(
            DescribeAccessRequest request, StreamObserver<AccessStatus> observer) {
        Admitted caller = Admitted.current();
        Blocking.serve(observer, () -> parts.access().describe(request, caller));
    }

    @Override
    public void closeCluster(CloseClusterRequest request, StreamObserver<AccessStatus> observer) {
        change(
                observer,
                () -> parts.access().close(request.getAdministratorsList(), Admitted.current()));
    }

    @Override
    public void openCluster(OpenClusterRequest request, StreamObserver<AccessStatus> observer) {
        change(
                observer,
                () -> {
                    requireNoProtectedCopy();
                    return parts.access().open(Admitted.current());
                });
    }

    @Override
    public void restrictClient(
            RestrictClientRequest request, StreamObserver<RestrictionList> observer) {
        change(observer, () -> parts.restrictions().restrict(request));
    }

    @Override
    public void listRestrictions(
            ListRestrictionsRequest request, StreamObserver<RestrictionList> observer) {
        Blocking.serve(observer, parts.restrictions()::list);
    }

    @Override
    public void liftRestriction(NamedClient request, StreamObserver<RestrictionList> observer) {
        change(observer, () -> parts.restrictions().lift(request.getClient()));
    }

    @Override
    public void rebuildCatalog(
            RebuildCatalogRequest request, StreamObserver<RebuildCatalogResponse> observer) {
        change(
                observer,
                () ->
                        parts.groups()
                                .call(
                                        StandaloneManifest.GROUP,
                                        GroupsGrpc.getRebuildCatalogMethod(),
                                        request,
                                        TENANT_TIMEOUT));
    }

    @Override
    public void addNode(AddNodeRequest request, StreamObserver<NodeStatus> observer) {
        change(observer, () -> parts.nodes().add(request));
    }

    @Override
    public void removeNode(RemoveNodeRequest request, StreamObserver<RemoveNodeResponse> observer) {
        change(observer, () -> parts.nodes().remove(request));
    }

    @Override
    public void createGroup(CreateGroupRequest request, StreamObserver<GroupStatus> observer) {
        change(observer, () -> parts.nodes().createGroup(request));
    }

    @Override
    public void updateGroup(
            UpdateGroupRequest request, StreamObserver<UpdateGroupResponse> observer) {
        change(observer, () -> parts.nodes().updateGroup(request));
    }

    @Override
    public void removeGroup(
            RemoveGroupRequest request, StreamObserver<RemoveGroupResponse> observer) {
        change(observer, () -> parts.nodes().removeGroup(request));
    }
}
