package io.lattice.gateway.maintenance;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.Headers;
import io.lattice.gateway.rpc.LinearizableGate;
import io.lattice.gateway.rpc.Reply;
import io.lattice.proto.command.ChangeMembers;
import io.lattice.proto.command.ClusterMember;
import io.lattice.proto.etcdserverpb.ClusterGrpc;
import io.lattice.proto.etcdserverpb.Member;
import io.lattice.proto.etcdserverpb.MemberAddRequest;
import io.lattice.proto.etcdserverpb.MemberAddResponse;
import io.lattice.proto.etcdserverpb.MemberListRequest;
import io.lattice.proto.etcdserverpb.MemberListResponse;
import io.lattice.proto.etcdserverpb.MemberPromoteRequest;
import io.lattice.proto.etcdserverpb.MemberPromoteResponse;
import io.lattice.proto.etcdserverpb.MemberRemoveRequest;
import io.lattice.proto.etcdserverpb.MemberRemoveResponse;
import io.lattice.proto.etcdserverpb.MemberUpdateRequest;
import io.lattice.proto.etcdserverpb.MemberUpdateResponse;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.keyspace.AgreedMembers;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Implements etcd's Cluster gRPC service (`etcdserverpb.Cluster`), which lists and changes the
/// members. As in etcd, its response headers carry no revision.
///
/// A cluster may have a control plane, which is an optional service that manages its nodes. In that
/// case the control plane's manifest (its declared cluster configuration) defines the members, and
/// this service refuses membership changes.
public final class ClusterService extends ClusterGrpc.ClusterImplBase {
    private static final Status IN_MANIFEST =
            Status.FAILED_PRECONDITION.withDescription(
                    "lattice: the control plane's manifest defines the members. Change them there with `lattice cp apply`, or with `lattice node` if the cluster keeps its own catalog.");

    private final Headers headers;
    private final LinearizableGate gate;
    private final MemberDirectory directory;
    private final MemberHealth health;
    private final MemberChanges changes;
    private final boolean standalone;
    private final ManifestSource manifests;

    /// Creates the service for one Raft group.
    ///
    /// @param gate the check that requests for the latest membership must pass
    /// @param manifests says which other groups the members are in
    /// @param standalone whether clients may change the members; false if a control plane manages
    ///     them
    /// @param strict whether changes are allowed only while enough members respond
    /// @param timeout how long a change may take
    /// @param scheduler runs the polls that wait for a change
    public ClusterService(
            GroupHandle group,
            Headers headers,
            LinearizableGate gate,
            ManifestSource manifests,
            boolean standalone,
            boolean strict,
            Duration timeout,
            Executor scheduler) {
        this.headers = headers;
        this.gate = gate;
        this.directory = new MemberDirectory(group);
        this.health = new MemberHealth(directory, strict);
        this.changes = new MemberChanges(directory, health, timeout, scheduler);
        this.standalone = standalone;
        this.manifests = manifests;
    }

    @Override
    public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> observer) {
        Reply<MemberListResponse> reply = new Reply<>(observer);
        Runnable list = () -> reply.guard(() -> reply.ok(memberList()));
        if (!request.getLinearizable()) {
            list.run();
            return;
        }
        gate.awaitMembership(list, reply::fail);
    }

    private MemberListResponse memberList() {
        return MemberListResponse.newBuilder()
                .setHeader(headers.withoutRevision())
                .addAllMembers(directory.listWithVotes())
                .build();
    }

    @Override
    public void memberAdd(MemberAddRequest request, StreamObserver<MemberAddResponse> observer) {
        Reply<MemberAddResponse> reply = new Reply<>(observer);
        reply.guard(() -> {
            List<String> urls = PeerUrls.ofNew(request.getPeerURLsList());
            // As in etcd, a retry within the same second yields the same member ID.
            ClusterMember added =
                    ClusterMember.newBuilder()
                            .setId(
                                    Headers.id(
                                            String.join("", urls) + Instant.now().getEpochSecond()))
                            .addAllPeerUrls(urls)
                            .setLearner(request.getIsLearner())
                            .build();
            change(
                    reply,
                    health::mayChange,
                    () -> changes.make(ChangeMembers.newBuilder().setAdd(added)),
                    members ->
                            reply.ok(
                                    MemberAddResponse.newBuilder()
                                            .setHeader(headers.withoutRevision())
                                            .setMember(directory.list(List.of(added)).getFirst())
                                            .addAllMembers(members)
                                            .build()));
        });
    }

    @Override
    public void memberRemove(
            MemberRemoveRequest request, StreamObserver<MemberRemoveResponse> observer) {
        Reply<MemberRemoveResponse> reply = new Reply<>(observer);
        change(
                reply,
                () -> {
                    directory.members().find(request.getID()).ifPresent(this::requireNoOtherGroup);
                    return changes.make(ChangeMembers.newBuilder().setRemove(request.getID()));
                },
                members ->
                        reply.ok(
                                MemberRemoveResponse.newBuilder()
                                        .setHeader(headers.withoutRevision())
                                        .addAllMembers(members)
                                        .build()));
    }

    @Override
    public void memberUpdate(
            MemberUpdateRequest request, StreamObserver<MemberUpdateResponse> observer) {
        Reply<MemberUpdateResponse> reply = new Reply<>(observer);
        change(
                reply,
                () -> changes.make(ChangeMembers.newBuilder().setUpdate(updated(request))),
                members ->
                        reply.ok(
                                MemberUpdateResponse.newBuilder()
                                        .setHeader(headers.withoutRevision())
                                        .addAllMembers(members)
                                        .build()));
    }

    private ClusterMember updated(MemberUpdateRequest request) {
        ClusterMember known =
                directory
                        .members()
                        .find(request.getID())
                        .orElseThrow(() -> new RefusalException(Refusal.MEMBER_NOT_FOUND));
        String address = AgreedMembers.addressOf(known);
        ClusterMember updated =
                ClusterMember.newBuilder()
                        .setId(request.getID())
                        .addAllPeerUrls(PeerUrls.ofMember(address, request.getPeerURLsList()))
                        .build();
        if (AgreedMembers.addressesOf(updated).stream().noneMatch(address::equalsIgnoreCase)
                && !isAnnounced(known.getNodeId(), AgreedMembers.addressOf(updated))) {
            requireNoOtherGroup(known);
        }
        return updated;
    }

    /// Returns whether `lattice node add` has given a node's other groups its new address.
    private boolean isAnnounced(String node, String address) {
        return manifests.current().groups().values().stream()
                .flatMap(group -> group.members().stream())
                .anyMatch(member ->
                        member.nodeId().equals(node)
                                && member.raftAddress().equalsIgnoreCase(address));
    }

    /// A node ends when it leaves the first group, and its other groups know it by its address.
    private void requireNoOtherGroup(ClusterMember member) {
        Manifest manifest = manifests.current();
        String node = member.getNodeId();
        List<String> others =
                manifest.groups().entrySet().stream()
                        .filter(group ->
                                !group.getKey().equals(StandaloneManifest.GROUP)
                                        && group.getValue().hasNode(node))
                        .map(Map.Entry::getKey)
                        .sorted()
                        .toList();
        // A node stays registered until the groups that it leaves have released it.
        if (!others.isEmpty() || manifest.registeredNodes().containsKey(node)) {
            throw Status.FAILED_PRECONDITION
                    .withDescription(
                            "lattice: node %s is also %s. Run `lattice node remove %s` first. If the node has only moved, run `lattice node add` with its new address instead."
                                    .formatted(
                                            node,
                                            others.isEmpty()
                                                    ? "registered for other groups"
                                                    : "in group " + String.join(" and ", others),
                                            node))
                    .asRuntimeException();
        }
    }

    @Override
    public void memberPromote(
            MemberPromoteRequest request, StreamObserver<MemberPromoteResponse> observer) {
        Reply<MemberPromoteResponse> reply = new Reply<>(observer);
        change(
                reply,
                () -> changes.promote(request.getID()),
                members ->
                        reply.ok(
                                MemberPromoteResponse.newBuilder()
                                        .setHeader(headers.withoutRevision())
                                        .addAllMembers(members)
                                        .build()));
    }

    private void change(
            Reply<?> reply,
            Supplier<CompletableFuture<List<Member>>> change,
            Consumer<List<Member>> answer) {
        change(reply, () -> CompletableFuture.completedFuture(true), change, answer);
    }

    /// Makes a change once all previously acknowledged writes are applied, and responds with the
    /// resulting members.
    ///
    /// @param possible checks meanwhile whether that wait can succeed, so that a cluster without a
    ///     majority refuses soon
    private void change(
            Reply<?> reply,
            Supplier<CompletableFuture<Boolean>> possible,
            Supplier<CompletableFuture<List<Member>>> change,
            Consumer<List<Member>> answer) {
        if (!standalone) {
            reply.fail(IN_MANIFEST);
            return;
        }
        CompletableFuture<Boolean> may = possible.get();
        CompletableFuture<Boolean> current = new CompletableFuture<>();
        whenIs(may, false, () -> current.complete(false));
        gate.awaitMembership(
                () -> current.complete(true),
                failure -> whenIs(may, true, () -> reply.fail(failure)));
        var _ =
                current.thenAccept(isCurrent ->
                        reply.guard(() -> {
                            if (!isCurrent) {
                                throw new RefusalException(Refusal.UNHEALTHY_CLUSTER);
                            }
                            answer(reply, change.get(), answer);
                        }));
    }

    private static void whenIs(
            CompletableFuture<Boolean> result, boolean expected, Runnable action) {
        var _ =
                result.thenAccept(actual -> {
                    if (actual == expected) {
                        action.run();
                    }
                });
    }

    private static void answer(
            Reply<?> reply, CompletableFuture<List<Member>> change, Consumer<List<Member>> answer) {
        var _ =
                change.whenComplete((members, e) -> {
                    if (e != null) {
                        reply.fail(ErrorMapper.status(e));
                        return;
                    }
                    reply.guard(() -> answer.accept(members));
                });
    }
}
