package io.lattice.server.admin;

import io.grpc.Deadline;
import io.grpc.Status;
import io.lattice.gateway.admission.Route;
import io.lattice.gateway.groups.Blocking;
import io.lattice.gateway.groups.GroupsService;
import io.lattice.gateway.rpc.Proposals;
import io.lattice.proto.admin.BackupStatusResponse;
import io.lattice.proto.admin.DescribeImportRequest;
import io.lattice.proto.admin.ImportRequest;
import io.lattice.proto.admin.ImportState;
import io.lattice.proto.admin.RequestBackupRequest;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.ImportStep;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.proto.store.BackupMark;
import io.lattice.proto.store.ClockSetback;
import io.lattice.proto.store.Residence;
import io.lattice.raft.ClusterLife;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.mvcc.ClockSetbacks;
import io.lattice.statemachine.txn.Outcome;
import java.time.Instant;
import java.util.List;

/// Serves the calls about backups and imports for the tenants that this node hosts. They reach it
/// through [GroupsService], from this node's [AdminService] or from another node's.
public final class BackupHandlers {
    private static final Status NOT_UPGRADED =
            Status.UNAVAILABLE.withDescription(
                    "lattice: some members still run a version without backups and imports. Finish the upgrade first.");

    private static final Status NO_TARGET =
            Status.FAILED_PRECONDITION.withDescription(
                    "lattice: continuous backup is off: backup.to is not set on the node that serves the tenant. To turn it on, set backup.to on every node and restart the nodes.");

    private final TenantDirectory directory;
    private final String target;
    private final ClusterLife life;
    private final ImportProgress imports;

    private BackupHandlers(TenantDirectory directory, String target, ClusterLife life) {
        this.directory = directory;
        this.target = target;
        this.life = life;
        this.imports = new ImportProgress(name -> directory.tenants().get().named(name) != null);
    }

    /// Adds the handlers to the service.
    ///
    /// @param target where this node writes backups; empty if it writes none
    public static BackupHandlers addTo(
            GroupsService service, TenantDirectory directory, String target, ClusterLife life) {
        BackupHandlers handlers = new BackupHandlers(directory, target, life);
        service.handle(GroupsGrpc.getBackupStatusMethod(), (_, _) -> handlers.status());
        service.handle(GroupsGrpc.getRequestBackupMethod(), handlers::request);
        service.handle(GroupsGrpc.getDescribeImportMethod(), handlers::describeImport);
        service.handle(GroupsGrpc.getImportHistoryMethod(), handlers::importHistory);
        return handlers;
    }

    public ImportProgress imports() {
        return imports;
    }

    BackupStatusResponse status() {
        return BackupStatusResponse.newBuilder()
                .setTarget(target)
                .setClusterLife(life.id())
                .setSecond(Instant.now().getEpochSecond())
                .addAllTenants(directory.hosted().stream().map(HostedTenant::backup).toList())
                .build();
    }

    private BackupMark request(RequestBackupRequest request, Deadline deadline)
            throws InterruptedException {
        HostedTenant tenant = upgraded(request.getTenant());
        if (target.isEmpty()) {
            throw NO_TARGET.asRuntimeException();
        }
        return Blocking.await(
                tenant.changeMark(mark -> {
                    if (request.getBase() || request.getAcceptChange()) {
                        // The next segment may be in flight, with a state from before this call.
                        mark.setRequestedBase(mark.getSequence() + 2);
                    }
                    if (request.getAcceptChange()) {
                        mark.setAcceptedBase(mark.getRequestedBase());
                    }
                    if (request.getTakeOver()) {
                        mark.setTakeOverRequest(mark.getRequests() + 1);
                    }
                    return mark.setRequests(mark.getRequests() + 1);
                }),
                deadline);
    }

    private ImportState describeImport(DescribeImportRequest request, Deadline deadline)
            throws InterruptedException {
        HostedTenant tenant = upgraded(request.getTenant());
        Route route = tenant.tenant().route();
        // A time in the future would hide the end of the follower.
        long current = Math.min(request.getCurrentSecond(), Instant.now().getEpochSecond());
        ImportStep.Builder note = ImportStep.newBuilder().setCurrentSecond(current);
        // Either command makes this node catch up.
        var _ =
                Blocking.await(
                        current > 0 && tenant.group().has(FeatureLevel.KNOWN_AGES)
                                ? Proposals.propose(
                                        tenant.group(), route.command().setImportStep(note).build())
                                : Proposals.proposeNoOp(tenant.group(), route),
                        deadline);
        if (request.getCaughtUp()) {
            imports.note(request.getTenant());
        }
        Keyspace state = tenant.state();
        return ImportState.newBuilder()
                .setResidence(state.residence())
                .setRevision(state.revision())
                .setEmpty(state.isUnused())
                .build();
    }

    private ImportState importHistory(ImportRequest request, Deadline deadline)
            throws InterruptedException {
        HostedTenant tenant = upgraded(request.getTenant());
        if (request.getSetbacksCount() > ClockSetbacks.COUNT_MAX) {
            throw Status.INVALID_ARGUMENT
                    .withDescription(
                            "lattice: the import request has %d entries in its field setbacks, but the limit is %d. Each entry is a period in which a leader's clock had jumped back. Merge neighbouring periods into longer ones that cover them, and send the request again."
                                    .formatted(request.getSetbacksCount(), ClockSetbacks.COUNT_MAX))
                    .asRuntimeException();
        }
        if (!request.getStep().getOpen().getFollowedSource().isEmpty()
                && !tenant.group().has(FeatureLevel.SAVED_ADOPTIONS)) {
            throw Status.FAILED_PRECONDITION
                    .withDescription(
                            "lattice: this data was copied from an etcd cluster that may still be running, so it must not serve clients yet. Enforcing that needs feature level %d. Finish the upgrade first."
                                    .formatted(FeatureLevel.SAVED_ADOPTIONS))
                    .asRuntimeException();
        }
        Command step = tenant.tenant().route().command().setImportStep(request.getStep()).build();
        Residence before = tenant.state().residence();
        Outcome.Applied applied = Blocking.propose(tenant.group(), step, deadline);
        Residence after = (Residence) applied.response();
        // An arriving tenant's mark cannot be changed. After a failure here, the importer repeats
        // the step.
        if (request.getSetbacksCount() > 0 && after.getState() == Residence.State.SERVING) {
            var _ =
                    Blocking.await(
                            tenant.changeMark(mark -> {
                                List<ClockSetback> all =
                                        ClockSetbacks.joined(
                                                request.getSetbacksList(), mark.getSetbacksList());
                                return mark.clearSetbacks()
                                        .addAllSetbacks(all)
                                        .setRequests(mark.getRequests() + 1);
                            }),
                            deadline);
        }
        if (hasAdvanced(before, after)) {
            imports.note(request.getTenant());
        }
        return ImportState.newBuilder().setResidence(after).setRevision(applied.revision()).build();
    }

    /// An importer that starts again repeats its last boundary, even if it cannot get any further.
    private static boolean hasAdvanced(Residence before, Residence after) {
        return before.getState() != after.getState()
                || !before.getPosition().equals(after.getPosition())
                || before.getChangeRevision() != after.getChangeRevision()
                || before.getChangeSub() != after.getChangeSub();
    }

    private HostedTenant upgraded(String name) {
        HostedTenant tenant = directory.hosted(name);
        if (!tenant.group().has(FeatureLevel.BACKUPS)) {
            throw NOT_UPGRADED.asRuntimeException();
        }
        return tenant;
    }
}
