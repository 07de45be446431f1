package io.lattice.gateway.lock;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.proto.v3lockpb.LockGrpc;
import io.lattice.proto.v3lockpb.LockRequest;
import io.lattice.proto.v3lockpb.LockResponse;
import io.lattice.proto.v3lockpb.UnlockRequest;
import io.lattice.proto.v3lockpb.UnlockResponse;
import java.util.List;

/// Implements etcd's Lock gRPC service (`v3lockpb.Lock`). It runs the mutex recipe of etcd's Go
/// client on the server, for clients that lack their own implementation. Callers queue for a lock
/// in a [WaitQueue].
public final class LockService extends LockGrpc.LockImplBase {
    /// The TTL of the lease that is granted when a request names none, as in etcd's client.
    static final long SESSION_SECONDS = 60;

    private final WaitingCalls waiting;

    public LockService(WaitingCalls waiting) {
        this.waiting = waiting;
    }

    @Override
    public void lock(LockRequest request, StreamObserver<LockResponse> observer) {
        waiting.begin(
                observer, (calls, client) -> client.send(lock(calls, client.place(), request)));
    }

    private static LockResponse lock(
            BlockingTenantClient calls, WaitingCalls.Place place, LockRequest request)
            throws InterruptedException {
        WaitQueue line = WaitQueue.of(request.getName());
        QueueTicket.Entry earlier = QueueTicket.earlier();
        if (earlier != null) {
            QueuedKey queued = queued(calls, line, earlier);
            if (queued.resume(calls)) {
                return awaitLock(calls, place, line, queued);
            }
        }
        calls.requireUser();
        line.admit(calls, place, request.getLease());
        long lease = request.getLease() == 0 ? calls.grant(SESSION_SECONDS) : request.getLease();
        ByteString key = line.key(lease);
        TxnResponse joined =
                calls.txn(
                        TxnRequest.newBuilder()
                                .addCompare(WaitQueue.createdAt(key, 0))
                                .addSuccess(WaitQueue.put(key, ByteString.EMPTY, lease))
                                .addSuccess(WaitQueue.get(line.first()))
                                .addFailure(WaitQueue.get(key))
                                .addFailure(WaitQueue.get(line.first()))
                                .build());
        long since =
                joined.getSucceeded()
                        ? joined.getHeader().getRevision()
                        : joined.getResponses(0).getResponseRange().getKvs(0).getCreateRevision();
        List<KeyValue> holder = joined.getResponses(1).getResponseRange().getKvsList();
        if (holder.isEmpty() || holder.getFirst().getCreateRevision() == since) {
            return LockResponse.newBuilder().setKey(key).setHeader(joined.getHeader()).build();
        }
        return awaitLock(calls, place, line, queued(calls, line, QueueTicket.entry(lease, since)));
    }

    private static QueuedKey queued(
            BlockingTenantClient calls, WaitQueue line, QueueTicket.Entry entry) {
        ByteString key = line.key(entry.lease());
        return new QueuedKey(key, entry, () -> calls.delete(key));
    }

    private static LockResponse awaitLock(
            BlockingTenantClient calls, WaitingCalls.Place place, WaitQueue line, QueuedKey queued)
            throws InterruptedException {
        QueueTicket.issue(queued.entry());
        long lastBefore = queued.entry().revision() - 1;
        RangeResponse own =
                queued.removedOnFailure(() -> {
                    calls.parked().park(() -> line.awaitTurn(calls, place, lastBefore));
                    return calls.range(RangeRequest.newBuilder().setKey(queued.key()).build());
                });
        if (own.getKvsCount() == 0) {
            throw Status.UNKNOWN.withDescription("mutex: session is expired").asRuntimeException();
        }
        return LockResponse.newBuilder().setKey(queued.key()).setHeader(own.getHeader()).build();
    }

    @Override
    public void unlock(UnlockRequest request, StreamObserver<UnlockResponse> observer) {
        waiting.begin(
                observer,
                (calls, client) ->
                        client.send(
                                UnlockResponse.newBuilder()
                                        .setHeader(calls.delete(request.getKey()).getHeader())
                                        .build()));
    }
}
