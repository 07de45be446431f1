package io.lattice.gateway.lock;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.auth.Credentials;
import io.lattice.gateway.kv.KvService;
import io.lattice.gateway.lease.LeaseService;
import io.lattice.gateway.rpc.CallPlace;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.gateway.rpc.Headers;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.DeleteRangeResponse;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.ResponseHeader;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.txn.Refusal;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;

/// A blocking, in-process client of this node's KV, lease and watch functions. The lock and
/// election services use it to make the same calls that an etcd client would make. Each call acts
/// for the tenant of the gRPC call that the current thread serves.
///
/// The methods block, so only virtual threads may call them. On failure they throw the
/// [StatusRuntimeException] that a remote client would have received for that call.
final class BlockingTenantClient {
    private final GroupHandle group;
    private final Headers headers;
    private final KvService keys;
    private final LeaseService leases;
    private final ParkedCalls parked = new ParkedCalls();

    BlockingTenantClient(GroupHandle group, Headers headers, KvService keys, LeaseService leases) {
        this.group = group;
        this.headers = headers;
        this.keys = keys;
        this.leases = leases;
    }

    /// Opens a watch on `key`, starting at `revision`.
    ///
    /// @param rangeEnd the end of the range, or empty to watch only the key
    KeyEvents watch(ByteString key, ByteString rangeEnd, long revision) {
        return new KeyEvents(group, Tenant.current().keyspace(), key, rangeEnd, revision);
    }

    /// Refuses a caller that is not authenticated, if the tenant has authentication enabled.
    void requireUser() {
        AuthState auth = group.auth(Tenant.current().keyspace());
        Refusal refusal = Credentials.current().permissions(auth).user();
        if (refusal != null) {
            throw ErrorMapper.status(refusal).asRuntimeException();
        }
    }

    ParkedCalls parked() {
        return parked;
    }

    ResponseHeader header(long revision) {
        return headers.at(revision);
    }

    RangeResponse range(RangeRequest request) throws InterruptedException {
        return call(keys::range, request);
    }

    /// Runs a transaction. Waits for the response even if the thread is interrupted, so that the
    /// caller can undo what was written.
    TxnResponse txn(TxnRequest request) {
        try {
            return Uninterruptibles.getUninterruptibly(begin(keys::txn, request));
        } catch (ExecutionException e) {
            throw failure(e);
        }
    }

    DeleteRangeResponse delete(ByteString key) throws InterruptedException {
        DeleteRangeRequest request = DeleteRangeRequest.newBuilder().setKey(key).build();
        return call(keys::deleteRange, request);
    }

    /// Grants the call's [SessionLease], unless an earlier attempt has, and returns its ID. The TTL
    /// is kept within the tenant's bounds.
    long grant(long ttlSeconds) throws InterruptedException {
        long id = SessionLease.current();
        LeaseGrantRequest request =
                LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds).build();
        try {
            return call(leases::leaseGrant, request).getID();
        } catch (StatusRuntimeException e) {
            if (Refusal.LEASE_EXISTS.text().equals(e.getStatus().getDescription())) {
                return id;
            }
            throw e;
        }
    }

    private static <Q, A> A call(BiConsumer<Q, StreamObserver<A>> method, Q request)
            throws InterruptedException {
        try {
            return begin(method, request).get();
        } catch (ExecutionException e) {
            throw failure(e);
        }
    }

    private static <Q, A> Future<A> begin(BiConsumer<Q, StreamObserver<A>> method, Q request) {
        CompletableFuture<A> answer = new CompletableFuture<>();
        method.accept(request, new Answer<>(answer));
        // An interrupted caller leaves the request in its queue.
        CallPlace place = CallPlace.current();
        place.hold();
        var _ = answer.whenComplete((_, _) -> place.release());
        return answer;
    }

    private static StatusRuntimeException failure(ExecutionException e) {
        Throwable cause = e.getCause() == null ? e : e.getCause();
        // Preserve the error details, if there are any.
        return ErrorMapper.status(cause)
                .withCause(e)
                .asRuntimeException(Status.trailersFromThrowable(cause));
    }

    /// Completes a future with the response or error of a unary call.
    private record Answer<A>(CompletableFuture<A> taken) implements StreamObserver<A> {
        @Override
        public void onNext(A response) {
            taken.complete(response);
        }

        @Override
        public void onError(Throwable failure) {
            taken.completeExceptionally(failure);
        }

        @Override
        public void onCompleted() {
            // The response has already arrived in onNext.
        }
    }
}
