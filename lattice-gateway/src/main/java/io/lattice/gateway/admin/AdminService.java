package io.lattice.gateway.admin;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.lattice.gateway.admission.FairExecutor;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.LinearizableGate;
import io.lattice.gateway.rpc.Proposals;
import io.lattice.gateway.rpc.Reply;
import io.lattice.proto.admin.AdminGrpc;
import io.lattice.proto.admin.BackupStatusRequest;
import io.lattice.proto.admin.BackupStatusResponse;
import io.lattice.proto.admin.DescribeHistoryRequest;
import io.lattice.proto.admin.DescribeHistoryResponse;
import io.lattice.proto.admin.DescribeImportRequest;
import io.lattice.proto.admin.ImportRequest;
import io.lattice.proto.admin.ImportState;
import io.lattice.proto.admin.RequestBackupRequest;
import io.lattice.proto.command.Command;
import io.lattice.proto.history.TimeMark;
import io.lattice.proto.store.BackupMark;
import io.lattice.proto.store.ClockSetback;
import io.lattice.proto.store.Residence;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.mvcc.ClockSetbacks;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.TimeMarks;
import io.lattice.statemachine.query.QueryExecutor;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/// Implements `lattice.admin.v1.Admin`. A call reaches the instance of its caller's Raft group, but
/// may concern any tenant that this node hosts. `Administration` has checked the caller by then.
public final class AdminService extends AdminGrpc.AdminImplBase {

    private static final Status NOT_UPGRADED =
            Status.UNAVAILABLE.withDescription(
                    "lattice: not every member runs a version with backups and imports yet");

    private static final Status NO_TARGET =
            Status.FAILED_PRECONDITION.withDescription(
                    "lattice: continuous backup is off: this node has no backup.to");

    private final GroupHandle group;
    private final LinearizableGate gate;
    private final FairExecutor scans;
    private final TenantDirectory directory;
    private final String backupTarget;

    /// Creates the service of one Raft group.
    ///
    /// @param backupTarget where this node writes backups; empty if it writes none
    public AdminService(
            GroupHandle group,
            LinearizableGate gate,
            FairExecutor scans,
            TenantDirectory directory,
            String backupTarget) {
        this.group = group;
        this.gate = gate;
        this.scans = scans;
        this.directory = directory;
        this.backupTarget = backupTarget;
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
        read(Tenant.current(), new Reply<>(observer), this::backupStatus);
    }

    private BackupStatusResponse backupStatus() {
        BackupStatusResponse.Builder response =
                BackupStatusResponse.newBuilder()
                        .setTarget(backupTarget)
                        .setSecond(Instant.now().getEpochSecond());
        for (Tenant tenant : directory.tenants().get().all()) {
            GroupHandle hosting = directory.groups().apply(tenant.group());
            if (hosting == null) {
                response.addElsewhere(tenant.name());
            } else {
                response.addTenants(new HostedTenant(tenant, hosting).backup());
            }
        }
        return response.build();
    }

    @Override
    public void requestBackup(RequestBackupRequest request, StreamObserver<BackupMark> observer) {
        serve(
                request.getTenant(),
                new Reply<>(observer),
                tenant -> {
                    if (backupTarget.isEmpty()) {
                        throw NO_TARGET.asRuntimeException();
                    }
                    return tenant.changeMark(mark -> {
                        if (request.getBase() || request.getAcceptChange()) {
                            // The next segment may be in flight, with a state from before this
                            // call.
                            mark.setRequestedBase(mark.getSequence() + 2);
                        }
                        if (request.getAcceptChange()) {
                            mark.setAcceptedBase(mark.getRequestedBase());
                        }
                        return mark.setRequests(mark.getRequests() + 1);
                    });
                });
    }

    @Override
    public void describeImport(
            DescribeImportRequest request, StreamObserver<ImportState> observer) {
        serve(
                request.getTenant(),
                new Reply<>(observer),
                tenant ->
                        Proposals.proposeNoOp(tenant.group(), tenant.tenant().route())
                                .thenApply(_ -> importState(tenant.state())));
    }

    private static ImportState importState(Keyspace state) {
        return ImportState.newBuilder()
                .setResidence(state.residence())
                .setRevision(state.revision())
                .setEmpty(state.isUnused())
                .build();
    }

    @Override
    public void importHistory(ImportRequest request, StreamObserver<ImportState> observer) {
        serve(
                request.getTenant(),
                new Reply<>(observer),
                tenant -> {
                    Command step =
                            tenant.tenant()
                                    .route()
                                    .command()
                                    .setImportStep(request.getStep())
                                    .build();
                    return Proposals.propose(tenant.group(), step)
                            .thenApply(AdminService::importState);
                });
    }

    private static ImportState importState(Outcome outcome) {
        return switch (outcome) {
            case Outcome.Applied(var residence, var revision) ->
                    ImportState.newBuilder()
                            .setResidence((Residence) residence)
                            .setRevision(revision)
                            .build();
            case Outcome.Refused(var refusal) -> throw new RefusalException(refusal);
            case Outcome.Unanswered _ -> throw new RefusalException(Refusal.ANSWER_LOST);
        };
    }

    /// Serves a call that proposes commands for a named tenant.
    private <T> void serve(
            String name, Reply<T> reply, Function<HostedTenant, CompletableFuture<T>> work) {
        reply.guard(() -> {
            StatusRuntimeException outdated = gate.administration();
            if (outdated != null) {
                reply.fail(outdated);
                return;
            }
            HostedTenant tenant = directory.named(name);
            if (!tenant.group().has(FeatureLevel.BACKUPS)) {
                reply.fail(NOT_UPGRADED);
                return;
            }
            var _ =
                    work.apply(tenant)
                            .whenComplete((response, failure) -> {
                                if (failure == null) {
                                    reply.ok(response);
                                } else {
                                    reply.fail(ErrorMapper.status(failure));
                                }
                            });
        });
    }
}
