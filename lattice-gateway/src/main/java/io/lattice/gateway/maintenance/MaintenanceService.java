package io.lattice.gateway.maintenance;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.lattice.gateway.admission.FairExecutor;
import io.lattice.gateway.admission.Pool;
import io.lattice.gateway.admission.Route;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.admission.Tenants;
import io.lattice.gateway.rpc.CommandResponder;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.Headers;
import io.lattice.gateway.rpc.LinearizableGate;
import io.lattice.gateway.rpc.MemberIds;
import io.lattice.gateway.rpc.Reply;
import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.proto.etcdserverpb.AlarmMember;
import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.proto.etcdserverpb.AlarmResponse;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.proto.etcdserverpb.DefragmentRequest;
import io.lattice.proto.etcdserverpb.DefragmentResponse;
import io.lattice.proto.etcdserverpb.DowngradeInfo;
import io.lattice.proto.etcdserverpb.DowngradeRequest;
import io.lattice.proto.etcdserverpb.DowngradeResponse;
import io.lattice.proto.etcdserverpb.HashKVRequest;
import io.lattice.proto.etcdserverpb.HashKVResponse;
import io.lattice.proto.etcdserverpb.HashRequest;
import io.lattice.proto.etcdserverpb.HashResponse;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.MoveLeaderRequest;
import io.lattice.proto.etcdserverpb.MoveLeaderResponse;
import io.lattice.proto.etcdserverpb.SnapshotRequest;
import io.lattice.proto.etcdserverpb.SnapshotResponse;
import io.lattice.proto.etcdserverpb.StatusRequest;
import io.lattice.proto.etcdserverpb.StatusResponse;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.ratis.RaftView;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.metrics.Activity;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.query.QueryExecutor;
import io.lattice.statemachine.storage.QuotaSize;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Implements etcd's Maintenance gRPC service (`etcdserverpb.Maintenance`): status, data hashes,
/// alarms, defragmentation, snapshots, downgrade requests and leadership transfer. Hashes, alarms,
/// defragmentation and snapshots apply to the calling tenant's data.
public final class MaintenanceService extends MaintenanceGrpc.MaintenanceImplBase {
    /// The etcd release whose behaviour Lattice provides. Kubernetes uses this version to decide
    /// which features it may rely on.
    public static final String ETCD_VERSION = "3.7.3";

    /// The storage version that this etcd release reports.
    public static final String STORAGE_VERSION = "3.7.0";

    /// The quota that etcd reports when there is none.
    private static final long NO_QUOTA = -1;

    /// The first index of etcd's log. Ratis counts from 0.
    private static final long FIRST_INDEX = 1;

    /// How long defragmentation waits for a command to be applied. Nothing is applied without a
    /// leader, and etcdctl times out after 5 s.
    private static final Duration DEFRAGMENT_PATIENCE = Duration.ofSeconds(2);

    private static final Status TRANSFER_TOO_SLOW =
            Status.UNKNOWN.withDescription(
                    "etcdserver: request timed out, leader transfer took too long");

    private final GroupHandle group;
    private final Headers headers;
    private final SpaceKeeper space;
    private final FairExecutor scans;
    private final LinearizableGate gate;
    private final SnapshotStreams snapshots;

    /// Creates the service for one Raft group.
    ///
    /// @param scans runs work that may take long
    /// @param gate the check that administrative requests must pass
    /// @param answers the memory budget for responses that clients read slowly
    public MaintenanceService(
            GroupHandle group,
            Headers headers,
            SpaceKeeper space,
            FairExecutor scans,
            LinearizableGate gate,
            ResponseMemory answers,
            Pool snapshotPlaces,
            Supplier<Tenants> tenants) {
        this.gate = gate;
        this.snapshots = new SnapshotStreams(group, answers, snapshotPlaces, tenants);
        this.group = group;
        this.headers = headers;
        this.space = space;
        this.scans = scans;
    }

    @Override
    public void status(StatusRequest request, StreamObserver<StatusResponse> observer) {
        Reply<StatusResponse> reply = new Reply<>(observer);
        Tenant tenant = Tenant.current();
        Runnable status = () -> reply.guard(() -> reply.ok(status(tenant)));
        reply.guard(() -> scans.of(tenant.keyspace()).execute(status));
    }

    private boolean isRefused(Reply<?> reply) {
        StatusRuntimeException outdated = gate.administration();
        if (outdated != null) {
            reply.fail(outdated);
        }
        return outdated != null;
    }

    private StatusResponse status(Tenant tenant) {
        RaftView raft = group.view();
        StateStore store = group.store();
        String leader = raft.leader();
        QuotaSize size = store.quotaSize(tenant.keyspace());
        long quota = tenant.quota().storedBytes();
        StatusResponse.Builder response =
                StatusResponse.newBuilder()
                        .setVersion(ETCD_VERSION)
                        .setStorageVersion(STORAGE_VERSION)
                        .setDbSize(size.bytes())
                        .setDbSizeInUse(size.inUseBytes())
                        .setDbSizeQuota(quota == 0 ? NO_QUOTA : quota)
                        .setRaftIndex(Math.max(FIRST_INDEX, raft.committedIndex()))
                        .setRaftTerm(raft.term())
                        .setIsLearner(raft.isListener())
                        .setDowngradeInfo(DowngradeInfo.getDefaultInstance());
        if (leader == null) {
            response.addErrors("etcdserver: no leader");
        } else {
            response.setLeader(MemberIds.of(group, leader));
        }
        try (ReadView view = store.view()) {
            response.setRaftAppliedIndex(Math.max(FIRST_INDEX, view.appliedIndex()))
                    .setHeader(headers.at(view.revision(tenant.keyspace())));
            for (AlarmMember alarm : view.alarms(tenant.keyspace())) {
                response.addErrors(text(alarm));
            }
        }
        return response.build();
    }

    /// Formats an alarm as etcd does, omitting a member ID of zero.
    private static String text(AlarmMember alarm) {
        String member =
                alarm.getMemberID() == 0
                        ? ""
                        : "memberID:" + Long.toUnsignedString(alarm.getMemberID()) + " ";
        return member + "alarm:" + alarm.getAlarm();
    }

    @Override
    public void hashKV(HashKVRequest request, StreamObserver<HashKVResponse> observer) {
        Reply<HashKVResponse> reply = new Reply<>(observer);
        int keyspace = Tenant.current().keyspace();
        Runnable hash = () -> reply.guard(() -> reply.ok(hashKv(keyspace, request.getRevision())));
        Runnable start = () -> reply.guard(() -> scans.of(keyspace, reply.client()).execute(hash));
        reply.guard(() -> {
            if (hasApplied(keyspace, request.getRevision())) {
                start.run();
            } else {
                // The client may know the revision from a response that this node has relayed.
                gate.awaitRead(true, false, start, reply::fail);
            }
        });
    }

    private boolean hasApplied(int keyspace, long revision) {
        return revision <= group.keyspace(keyspace).revision();
    }

    /// Hashes the tenant's keys. Aborts if the store is about to be replaced, because the
    /// replacement waits for all read views to close.
    private HashKVResponse hashKv(int keyspace, long revision) {
        StateStore store = group.store();
        try (ReadView view = store.view();
                Activity.Run run = Activity.HASH_KV.begin()) {
            HashKVResponse response =
                    new QueryExecutor(view, headers)
                            .hashKv(keyspace, revision, () -> !group.isCurrent(store));
            run.succeed();
            return response;
        }
    }

    @Override
    public void hash(HashRequest request, StreamObserver<HashResponse> observer) {
        Reply<HashResponse> reply = new Reply<>(observer);
        int keyspace = Tenant.current().keyspace();
        Runnable hash = () -> reply.guard(() -> reply.ok(hash(keyspace)));
        reply.guard(() -> scans.of(keyspace).execute(hash));
    }

    private HashResponse hash(int keyspace) {
        StateStore store = group.store();
        try (ReadView view = store.view();
                Activity.Run run = Activity.HASH.begin()) {
            HashResponse response =
                    new QueryExecutor(view, headers).hash(keyspace, () -> !group.isCurrent(store));
            run.succeed();
            return response;
        }
    }

    @Override
    public void downgrade(DowngradeRequest request, StreamObserver<DowngradeResponse> observer) {
        Reply<DowngradeResponse> reply = new Reply<>(observer);
        if (isRefused(reply)) {
            return;
        }
        Status refusal = Downgrades.refusal(request);
        if (refusal != null) {
            reply.fail(refusal);
            return;
        }
        reply.guard(() -> {
            try (ReadView view = group.store().view()) {
                reply.ok(
                        DowngradeResponse.newBuilder()
                                .setHeader(headers.at(view.revision(Tenant.current().keyspace())))
                                .setVersion(Downgrades.CLUSTER_VERSION)
                                .build());
            }
        });
    }

    /// Lists, raises or clears the calling tenant's alarms. Listing is linearizable, as in etcd.
    @Override
    public void alarm(AlarmRequest request, StreamObserver<AlarmResponse> observer) {
        Reply<AlarmResponse> reply = new Reply<>(observer);
        if (isRefused(reply)) {
            return;
        }
        Route route = Tenant.current().route();
        group.proposer()
                .propose(
                        route.command().setAlarm(request).build(),
                        new CommandResponder<>(
                                reply,
                                own -> reply.ok(withSourceAlarm(request, own, route.keyspace()))));
    }

    /// Adds the alarm NOSPACE of a followed etcd to a list, because it refuses the tenant's writes too.
    private AlarmResponse withSourceAlarm(AlarmRequest request, AlarmResponse own, int keyspace) {
        Keyspace state = group.keyspace(keyspace);
        String alarms = state.residence().getAdoption().getReport().getAlarm();
        boolean asked =
                request.getAction() == AlarmRequest.AlarmAction.GET
                        && request.getAlarm() != AlarmType.CORRUPT;
        return asked && state.isFollowing() && alarms.contains(AlarmType.NOSPACE.name())
                ? own.toBuilder()
                        .addAlarms(
                                AlarmMember.newBuilder()
                                        .setMemberID(own.getHeader().getMemberId())
                                        .setAlarm(AlarmType.NOSPACE))
                        .build()
                : own;
    }

    /// Frees the disk space of the tenant's deleted and compacted data on this node. Other requests
    /// are not blocked in the meantime.
    @Override
    public void defragment(DefragmentRequest request, StreamObserver<DefragmentResponse> observer) {
        Reply<DefragmentResponse> reply = new Reply<>(observer);
        if (isRefused(reply)) {
            return;
        }
        Tenant tenant = Tenant.current();
        reply.guard(() -> {
            var _ =
                    space.reclaim(tenant, scans.of(tenant.keyspace()), DEFRAGMENT_PATIENCE)
                            .whenComplete((_, e) -> {
                                if (e == null) {
                                    reply.ok(DefragmentResponse.getDefaultInstance());
                                } else {
                                    reply.fail(ErrorMapper.status(e));
                                }
                            });
        });
    }

    /// Streams a snapshot of the tenant's data from this node's state.
    @Override
    public void snapshot(SnapshotRequest request, StreamObserver<SnapshotResponse> observer) {
        snapshots.begin(
                Tenant.current().keyspace(), (ServerCallStreamObserver<SnapshotResponse>) observer);
    }

    @Override
    public void moveLeader(MoveLeaderRequest request, StreamObserver<MoveLeaderResponse> observer) {
        Reply<MoveLeaderResponse> reply = new Reply<>(observer);
        if (isRefused(reply)) {
            return;
        }
        if (!group.view().isReadyLeader()) {
            reply.fail(Status.FAILED_PRECONDITION.withDescription("etcdserver: not leader"));
            return;
        }
        var target =
                group.members().stream()
                        .filter(member -> !member.listener())
                        .map(GroupHandle.Member::raftId)
                        .filter(raftId -> MemberIds.of(group, raftId) == request.getTargetID())
                        .findFirst();
        if (target.isEmpty()) {
            reply.fail(
                    Status.FAILED_PRECONDITION.withDescription(
                            "etcdserver: bad leader transferee"));
            return;
        }
        Executor lane = scans.of(Tenant.current().keyspace());
        var _ =
                group.transferLeadership(target.get())
                        .whenCompleteAsync(
                                (leads, e) -> {
                                    if (e == null && leads) {
                                        reply.ok(MoveLeaderResponse.getDefaultInstance());
                                    } else {
                                        reply.fail(TRANSFER_TOO_SLOW);
                                    }
                                },
                                lane);
    }
}
