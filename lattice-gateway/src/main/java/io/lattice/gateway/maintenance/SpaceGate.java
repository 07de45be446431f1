package io.lattice.gateway.maintenance;

import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.methods.MethodTrait;
import io.lattice.gateway.rpc.CallLoop;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RequestChecks;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A gRPC interceptor that refuses requests that store data while [SpaceKeeper] finds their tenant
/// over its storage quota. It refuses the same requests as the NOSPACE alarm, but does so whether
/// or not that alarm is active, because a tenant can disarm its own alarm. The requests are Put, a
/// Txn that contains a put, LeaseGrant, Lock, Campaign and Proclaim. Reads and deletions pass.
///
/// Such a request also waits while the tenant's allowance is used up. Thread-safe.
public record SpaceGate(SpaceKeeper space) implements ServerInterceptor {
    /// A request that has waited this long, which is more than two flushes take, is refused.
    private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        ServerCall.Listener<Q> service = next.startCall(call, headers);
        return MethodTrait.STORES.appliesTo(call.getMethodDescriptor())
                ? new Listener<>(service, call, space, Tenant.current())
                : service;
    }

    /// Checks the quota when the request is complete rather than when the call starts, because a
    /// client can delay its request indefinitely.
    private static final class Listener<Q> extends SimpleForwardingServerCallListener<Q> {
        private final ServerCall<Q, ?> call;
        private final SpaceKeeper space;
        private final Tenant tenant;
        private @Nullable Q request;
        private boolean cancelled;

        Listener(
                ServerCall.Listener<Q> service,
                ServerCall<Q, ?> call,
                SpaceKeeper space,
                Tenant tenant) {
            super(service);
            this.call = call;
            this.space = space;
            this.tenant = tenant;
        }

        @Override
        public void onMessage(Q message) {
            request = message;
            super.onMessage(message);
        }

        @Override
        public void onHalfClose() {
            Q complete = request;
            request = null;
            if (complete instanceof MessageLite message && stores(message)) {
                check(message.getSerializedSize(), System.nanoTime());
            } else {
                super.onHalfClose();
            }
        }

        private void check(int bytes, long beganNanos) {
            if (space.isFull(tenant.keyspace())) {
                space.raiseAlarm(tenant.keyspace(), () -> refuse(Refusal.NO_SPACE));
            } else if (space.admit(tenant, bytes)) {
                super.onHalfClose();
            } else if (System.nanoTime() - beganNanos > WAIT_NANOS_MAX) {
                refuse(Refusal.TOO_MANY_REQUESTS);
            } else {
                Executor loop = CallLoop.current();
                Runnable again = Context.current().wrap(() -> checkAgain(bytes, beganNanos));
                space.afterNextPoll(() -> CallLoop.later(loop, again));
            }
        }

        private void checkAgain(int bytes, long beganNanos) {
            try {
                if (!cancelled) {
                    check(bytes, beganNanos);
                }
            } catch (RuntimeException e) {
                // gRPC ends a call whose listener throws, but it is not the caller here.
                call.close(ErrorMapper.status(e), new Metadata());
            }
        }

        private void refuse(Refusal refusal) {
            call.close(ErrorMapper.status(refusal), new Metadata());
        }

        @Override
        public void onCancel() {
            cancelled = true;
            super.onCancel();
        }

        private static boolean stores(Object request) {
            return !(request instanceof TxnRequest txn) || RequestChecks.hasPut(txn);
        }
    }
}
