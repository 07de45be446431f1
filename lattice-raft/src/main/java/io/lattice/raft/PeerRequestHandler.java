package io.lattice.raft;

import io.lattice.proto.peer.Announcement;
import io.lattice.proto.peer.Committed;
import io.lattice.proto.peer.ForwardReply;
import io.lattice.proto.peer.ForwardRequest;
import io.lattice.proto.peer.HashReply;
import io.lattice.proto.peer.HashRequest;
import io.lattice.proto.peer.JoinReply;
import io.lattice.proto.peer.JoinRequest;
import io.lattice.proto.peer.LeaveReply;
import io.lattice.proto.peer.LeaveRequest;
import io.lattice.proto.peer.LoadReply;
import io.lattice.proto.peer.ProbeReply;
import io.lattice.proto.peer.ReadIndexReply;
import io.lattice.proto.peer.ReadIndexRequest;
import io.lattice.proto.peer.RenewReply;
import io.lattice.proto.peer.RenewRequest;
import io.lattice.proto.peer.TermReply;
import io.lattice.raft.member.AgreedPlace;
import io.lattice.raft.member.GroupSettings;
import io.lattice.raft.member.Membership;
import io.lattice.raft.peer.PeerServer;
import io.lattice.raft.ratis.MemberSet;
import io.lattice.raft.ratis.RaftView;
import io.lattice.raft.write.AllVotersAck;
import io.lattice.raft.write.LocalDivision;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.keyspace.AgreedMembers;
import io.lattice.statemachine.raft.TermHistory;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/// Handles requests from other nodes for a Raft group that is open on this node. These include
/// forwarded writes, read index requests, probes, joins, removal checks, lease renewals and data
/// hashes.
final class PeerRequestHandler implements PeerServer.Handler {
    private final GroupHandle handle;
    private final LocalDivision division;
    private final AllVotersAck answers;
    private final Membership membership;
    private final Supplier<GroupSettings> group;
    private final Duration requestTimeout;
    private final Supplier<ProbeReply> formed;
    private final TermHistory history;
    private final Supplier<LoadReply> load;
    private final Consumer<String> earlierMembers;

    /// Creates the handler of one group.
    ///
    /// @param group supplies this node's current settings for the group
    /// @param formed supplies the probe response that describes this node's log
    /// @param load supplies the number of groups that this process leads
    /// @param earlierMembers receives the nodes that have another log of the group
    PeerRequestHandler(
            GroupHandle handle,
            LocalDivision division,
            AllVotersAck answers,
            Membership membership,
            Supplier<GroupSettings> group,
            Duration requestTimeout,
            Supplier<ProbeReply> formed,
            TermHistory history,
            Supplier<LoadReply> load,
            Consumer<String> earlierMembers) {
        this.handle = handle;
        this.division = division;
        this.answers = answers;
        this.membership = membership;
        this.group = group;
        this.requestTimeout = requestTimeout;
        this.formed = formed;
        this.history = history;
        this.load = load;
        this.earlierMembers = earlierMembers;
    }

    @Override
    public TermReply term(String raftId) {
        RaftView view = handle.view();
        if (!raftId.equals(view.raftId())) {
            return TermReply.getDefaultInstance();
        }
        TermReply.Builder reply = TermReply.newBuilder().setDamaged(handle.health().isDamaged());
        if (!view.mayConfirm()) {
            return reply.setWithheld(true).build();
        }
        return reply.setStored(Math.max(0, view.flushedIndex())).setTerm(view.term()).build();
    }

    @Override
    public void announced(Announcement told) {
        division.announced(new LogPosition(told.getTerm(), told.getIndex()));
    }

    @Override
    public void committed(Committed told) {
        division.committed(new LogPosition(told.getTerm(), told.getIndex()));
    }

    @Override
    public void readIndex(ReadIndexRequest request, Consumer<ReadIndexReply> callback) {
        handle.readIndex().respond(request, System.nanoTime() + requestTimeout.toNanos(), callback);
    }

    @Override
    public void forward(ForwardRequest request, Consumer<ForwardReply> callback) {
        handle.proposer().forward(request, callback);
    }

    @Override
    public void onEarlierMember(String nodeId) {
        earlierMembers.accept(nodeId);
    }

    @Override
    public ProbeReply probe() {
        return formed.get().toBuilder()
                .setStored(Math.max(0, handle.view().flushedIndex()))
                .setAllowedLevel(handle.peers().allowedLevel())
                .build();
    }

    @Override
    public void join(JoinRequest request, Consumer<JoinReply> callback) {
        ProbeReply log = formed.get();
        admit(
                request,
                reply ->
                        callback.accept(
                                reply.toBuilder()
                                        .setPublicId(log.getPublicId())
                                        .setLogId(log.getLogId())
                                        .build()));
    }

    private void admit(JoinRequest request, Consumer<JoinReply> callback) {
        AgreedMembers agreed = handle.agreedMembers();
        if (agreed.isEmpty()) {
            membership.join(request, group.get(), callback);
            return;
        }
        AgreedPlace place = AgreedPlace.of(agreed, request, group.get());
        if (place.refusal().isEmpty()) {
            join(place, callback);
            return;
        }
        withAddedAddress(
                agreed,
                request.getAddress(),
                address ->
                        join(
                                AgreedPlace.of(
                                        agreed,
                                        request.toBuilder().setAddress(address).build(),
                                        group.get()),
                                callback));
    }

    /// Passes a node's address to the callback, spelled with the host name or IP address under
    /// which a member was added at that address. The DNS lookup runs on another thread.
    private static void withAddedAddress(
            AgreedMembers agreed, String address, Consumer<String> callback) {
        if (address.isEmpty() || agreed.vacant().isEmpty()) {
            callback.accept(address);
        } else {
            Thread.ofVirtual()
                    .name("resolve-member")
                    .start(() -> callback.accept(AgreedPlace.addedAs(agreed, address)));
        }
    }

    private void join(AgreedPlace place, Consumer<JoinReply> callback) {
        if (place.refusal().isEmpty()) {
            membership.join(place.request(), place.group(), callback);
        } else {
            callback.accept(membership.refuse(place.request(), place.refusal()));
        }
    }

    @Override
    public void leave(LeaveRequest request, Consumer<LeaveReply> callback) {
        if (!request.getRejoining()) {
            confirmGone(request, callback);
            return;
        }
        membership.confirmDispensable(
                request.getRaftId(),
                requestTimeout,
                dispensable ->
                        confirmGone(
                                request,
                                reply ->
                                        callback.accept(
                                                reply.toBuilder()
                                                        .setDispensable(dispensable)
                                                        .setHistory(history.toBytes())
                                                        .build())));
    }

    private void confirmGone(LeaveRequest request, Consumer<LeaveReply> callback) {
        membership.confirmGone(
                request,
                requestTimeout,
                reply -> {
                    if (reply.getGone()) {
                        tellRemoved(request, reply, callback);
                    } else {
                        callback.accept(reply);
                    }
                });
    }

    private void tellRemoved(
            LeaveRequest request, LeaveReply reply, Consumer<LeaveReply> callback) {
        AgreedMembers agreed = handle.agreedMembers();
        String raftId = request.getRaftId();
        MemberSet members = MemberSet.of(handle.view().configuration());
        withAddedAddress(
                agreed,
                request.getAddress(),
                address ->
                        callback.accept(
                                reply.toBuilder()
                                        .setHistory(history.toBytes())
                                        .setRemoved(
                                                AgreedPlace.isRemoved(
                                                        agreed, members, raftId, address))
                                        .build()));
    }

    @Override
    public void renew(RenewRequest request, Consumer<RenewReply> callback) {
        handle.renewer().renew(request, callback);
    }

    @Override
    public void hash(HashRequest request, Consumer<HashReply> callback) {
        handle.hasher().hash(request, callback);
    }

    @Override
    public void stored(long index, LongConsumer callback) {
        answers.await(index, System.nanoTime() + requestTimeout.toNanos(), callback);
    }

    @Override
    public LoadReply load() {
        return load.get();
    }
}
