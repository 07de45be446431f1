package io.lattice.gateway.maintenance;

import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.methods.MethodTrait;
import io.lattice.gateway.rpc.ErrorMapper;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RequestChecks;
import org.jspecify.annotations.Nullable;

/// A gRPC interceptor that refuses requests that store data while [SpaceKeeper] finds their tenant
/// over its storage quota. It refuses the same requests as the NOSPACE alarm, but does so whether
/// or not that alarm is active, because a tenant can disarm its own alarm. The requests are Put, a
/// Txn that contains a put, LeaseGrant, Lock, Campaign and Proclaim. Reads and deletions pass.
/// Thread-safe.
public record SpaceGate(SpaceKeeper space) implements ServerInterceptor {

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        ServerCall.Listener<Q> service = next.startCall(call, headers);
        return MethodTrait.STORES.appliesTo(call.getMethodDescriptor())
                ? new Listener<>(service, call, space, Tenant.current().keyspace())
                : service;
    }

    /// Checks the quota when the request is complete rather than when the call starts, because a
    /// client can delay its request indefinitely.
    private static final class Listener<Q> extends SimpleForwardingServerCallListener<Q> {
        private final ServerCall<Q, ?> call;
        private final SpaceKeeper space;
        private final int keyspace;
        private @Nullable Q request;

        Listener(
                ServerCall.Listener<Q> service,
                ServerCall<Q, ?> call,
                SpaceKeeper space,
                int keyspace) {
            super(service);
            this.call = call;
            this.space = space;
            this.keyspace = keyspace;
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
            if (complete != null && space.isFull(keyspace) && stores(complete)) {
                space.raiseAlarm(
                        keyspace,
                        () -> call.close(ErrorMapper.status(Refusal.NO_SPACE), new Metadata()));
            } else {
                super.onHalfClose();
            }
        }

        private static boolean stores(Object request) {
            return !(request instanceof TxnRequest txn) || RequestChecks.hasPut(txn);
        }
    }
}
