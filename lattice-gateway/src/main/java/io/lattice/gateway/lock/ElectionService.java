package io.lattice.gateway.lock;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.proto.mvccpb.Event;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.proto.v3electionpb.CampaignRequest;
import io.lattice.proto.v3electionpb.CampaignResponse;
import io.lattice.proto.v3electionpb.ElectionGrpc;
import io.lattice.proto.v3electionpb.LeaderKey;
import io.lattice.proto.v3electionpb.LeaderRequest;
import io.lattice.proto.v3electionpb.LeaderResponse;
import io.lattice.proto.v3electionpb.ProclaimRequest;
import io.lattice.proto.v3electionpb.ProclaimResponse;
import io.lattice.proto.v3electionpb.ResignRequest;
import io.lattice.proto.v3electionpb.ResignResponse;

/// Implements etcd's Election gRPC service (`v3electionpb.Election`). It runs the election recipe
/// of etcd's Go client on the server, for clients that lack their own implementation. Candidates
/// queue in a [WaitQueue].
///
/// Errors that etcd returns without a specific status code have the code `UNKNOWN` here too,
/// because clients match on the text.
public final class ElectionService extends ElectionGrpc.ElectionImplBase {
    private static final Status NOT_LEADER = Status.UNKNOWN.withDescription("election: not leader");
    private static final Status NO_LEADER = Status.UNKNOWN.withDescription("election: no leader");
    private static final Status LEADER_MISSING =
            Status.UNKNOWN.withDescription("\"leader\" field must be provided");

    private final WaitingCalls waiting;

    public ElectionService(WaitingCalls waiting) {
        this.waiting = waiting;
    }

    @Override
    public void campaign(CampaignRequest request, StreamObserver<CampaignResponse> observer) {
        waiting.begin(
                observer, (calls, client) -> client.send(campaign(calls, client.place(), request)));
    }

    private static CampaignResponse campaign(
            BlockingTenantClient calls, WaitingCalls.Place waiter, CampaignRequest request)
            throws InterruptedException {
        WaitQueue line = WaitQueue.of(request.getName());
        QueueTicket.Entry earlier = QueueTicket.earlier();
        if (earlier != null) {
            LeaderKey place = place(request, earlier);
            QueuedKey queued = queued(calls, place, earlier);
            if (queued.resume(calls)) {
                return awaitElection(calls, waiter, queued, place, calls.header(place.getRev()));
            }
        }
        calls.requireUser();
        line.admit(calls, waiter, request.getLease());
        long lease =
                request.getLease() == 0
                        ? calls.grant(LockService.SESSION_SECONDS)
                        : request.getLease();
        ByteString key = line.key(lease);
        TxnResponse joined =
                calls.txn(
                        TxnRequest.newBuilder()
                                .addCompare(WaitQueue.createdAt(key, 0))
                                .addSuccess(WaitQueue.put(key, request.getValue(), lease))
                                .addFailure(WaitQueue.get(key))
                                .build());
        KeyValue known =
                joined.getSucceeded() ? null : joined.getResponses(0).getResponseRange().getKvs(0);
        QueueTicket.Entry entry =
                QueueTicket.entry(
                        lease,
                        known == null
                                ? joined.getHeader().getRevision()
                                : known.getCreateRevision());
        LeaderKey place = place(request, entry);
        QueuedKey queued = queued(calls, place, entry);
        if (known != null && !known.getValue().equals(request.getValue())) {
            var _ = queued.removedOnFailure(() -> proclaim(calls, place, request.getValue()));
        }
        return awaitElection(calls, waiter, queued, place, joined.getHeader());
    }

    private static LeaderKey place(CampaignRequest request, QueueTicket.Entry entry) {
        return LeaderKey.newBuilder()
                .setName(request.getName())
                .setKey(WaitQueue.of(request.getName()).key(entry.lease()))
                .setLease(entry.lease())
                .setRev(entry.revision())
                .build();
    }

    private static QueuedKey queued(
            BlockingTenantClient calls, LeaderKey place, QueueTicket.Entry entry) {
        return new QueuedKey(place.getKey(), entry, () -> resign(calls, place));
    }

    private static CampaignResponse awaitElection(
            BlockingTenantClient calls,
            WaitingCalls.Place waiter,
            QueuedKey queued,
            LeaderKey place,
            ResponseHeader joined)
            throws InterruptedException {
        WaitQueue line = WaitQueue.of(place.getName());
        QueueTicket.issue(queued.entry());
        return queued.removedOnFailure(() -> {
            calls.parked().park(() -> line.awaitTurn(calls, waiter, place.getRev() - 1));
            return CampaignResponse.newBuilder().setHeader(joined).setLeader(place).build();
        });
    }

    @Override
    public void proclaim(ProclaimRequest request, StreamObserver<ProclaimResponse> observer) {
        if (!request.hasLeader()) {
            observer.onError(LEADER_MISSING.asRuntimeException());
            return;
        }
        waiting.begin(
                observer,
                (calls, client) -> {
                    LeaderKey place = request.getLeader();
                    if (place.getLease() == 0) {
                        // Grant a lease, as etcd does. Otherwise the key would never expire.
                        place =
                                place.toBuilder()
                                        .setLease(calls.grant(LockService.SESSION_SECONDS))
                                        .build();
                    }
                    client.send(
                            ProclaimResponse.newBuilder()
                                    .setHeader(proclaim(calls, place, request.getValue()))
                                    .build());
                });
    }

    private static ResponseHeader proclaim(
            BlockingTenantClient calls, LeaderKey place, ByteString value) {
        TxnResponse put =
                calls.txn(
                        TxnRequest.newBuilder()
                                .addCompare(WaitQueue.createdAt(place.getKey(), place.getRev()))
                                .addSuccess(WaitQueue.put(place.getKey(), value, place.getLease()))
                                .build());
        if (!put.getSucceeded()) {
            throw NOT_LEADER.asRuntimeException();
        }
        return put.getHeader();
    }

    @Override
    public void resign(ResignRequest request, StreamObserver<ResignResponse> observer) {
        if (!request.hasLeader()) {
            observer.onError(LEADER_MISSING.asRuntimeException());
            return;
        }
        waiting.begin(
                observer,
                (calls, client) ->
                        client.send(
                                ResignResponse.newBuilder()
                                        .setHeader(resign(calls, request.getLeader()))
                                        .build()));
    }

    /// Deletes a candidate's key. Succeeds even if the key is already gone.
    private static ResponseHeader resign(BlockingTenantClient calls, LeaderKey place) {
        return calls.txn(
                        TxnRequest.newBuilder()
                                .addCompare(WaitQueue.createdAt(place.getKey(), place.getRev()))
                                .addSuccess(
                                        RequestOp.newBuilder()
                                                .setRequestDeleteRange(
                                                        DeleteRangeRequest.newBuilder()
                                                                .setKey(place.getKey())))
                                .build())
                .getHeader();
    }

    @Override
    public void leader(LeaderRequest request, StreamObserver<LeaderResponse> observer) {
        waiting.begin(
                observer,
                (calls, client) -> {
                    RangeResponse found =
                            calls.range(WaitQueue.of(request.getName()).first().build());
                    if (found.getKvsCount() == 0) {
                        throw NO_LEADER.asRuntimeException();
                    }
                    client.send(leads(found.getHeader(), found.getKvs(0)));
                });
    }

    private static LeaderResponse leads(ResponseHeader header, KeyValue leader) {
        return LeaderResponse.newBuilder().setHeader(header).setKv(leader).build();
    }

    @Override
    public void observe(LeaderRequest request, StreamObserver<LeaderResponse> observer) {
        waiting.begin(
                observer,
                (calls, client) -> {
                    client.place().take();
                    while (true) {
                        calls.parked()
                                .park(() -> follow(calls, WaitQueue.of(request.getName()), client));
                    }
                });
    }

    /// Sends the current leader to the client, and then each value that it proclaims, until it
    /// loses leadership.
    private static void follow(
            BlockingTenantClient calls, WaitQueue line, WaitingCalls.Client<LeaderResponse> client)
            throws InterruptedException {
        RangeResponse found = calls.range(line.first().build());
        ResponseHeader header = found.getHeader();
        KeyValue leader;
        if (found.getKvsCount() > 0) {
            leader = found.getKvs(0);
        } else {
            leader = line.awaitPut(calls, header.getRevision());
            header = calls.header(leader.getModRevision());
        }
        client.place().take(leader.getSerializedSize());
        client.send(leads(header, leader));
        try (KeyEvents events =
                calls.watch(leader.getKey(), ByteString.EMPTY, header.getRevision() + 1)) {
            while (true) {
                for (KeyEvents.Batch batch : events.next()) {
                    for (Event event : batch.events()) {
                        if (event.getType() == Event.EventType.DELETE) {
                            return;
                        }
                        client.send(leads(calls.header(batch.revision()), event.getKv()));
                    }
                }
            }
        }
    }
}
