package io.lattice.gateway.lock;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.kv.KvService;
import io.lattice.gateway.lease.LeaseService;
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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;

/// Calls of this node's own services, for those that are made of several calls, as a client of etcd would make them: for the
/// tenant of the call that the thread serves. They block, so they are for virtual threads only. All throw [StatusRuntimeException]
/// with what a client of the single call would have been told.
final class BlockingTenantClient {
    private final GroupHandle group;
    private final Headers headers;
    private final KvService keys;
    private final LeaseService leases;

    BlockingTenantClient(GroupHandle group, Headers headers, KvService keys, LeaseService leases) {
        this.group = group;
        this.headers = headers;
        this.keys = keys;
        this.leases = leases;
    }

    /// A watch of `key`, from `revision` on.
    ///
    /// @param rangeEnd empty for the key alone
    KeyEvents watch(ByteString key, ByteString rangeEnd, long revision) {
        return new KeyEvents(group, Tenant.current().keyspace(), key, rangeEnd, revision);
    }

    ResponseHeader header(long revision) {
        return headers.at(revision);
    }

    RangeResponse range(RangeRequest request) throws InterruptedException {
        return call(keys::range, request);
    }

    /// Whoever is interrupted meanwhile gets the answer all the same, so that what was written can be undone.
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

    /// Grants a lease of this node's choice, whose TTL is within the tenant's bounds.
    long grant(long ttlSeconds) throws InterruptedException {
        LeaseGrantRequest request = LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build();
        return call(leases::leaseGrant, request).getID();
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
        return answer;
    }

    private static StatusRuntimeException failure(ExecutionException e) {
        Throwable cause = e.getCause() == null ? e : e.getCause();
        // With the details, if it has some.
        return ErrorMapper.status(cause)
                .withCause(e)
                .asRuntimeException(Status.trailersFromThrowable(cause));
    }

    /// Takes the one answer of a call.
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
            // The answer came before.
        }
    }
}
