package io.lattice.gateway.rpc;

import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.lattice.gateway.methods.MethodTrait;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.statemachine.txn.Refusal;
import java.util.function.BooleanSupplier;

/// A gRPC interceptor that, while this node is a learner, refuses the calls that an etcd learner
/// refuses: everything except `Status`, `Snapshot` and serializable `Range` requests. The rules
/// come from etcd's `server/etcdserver/api/v3rpc/interceptor.go`. A learner also describes itself
/// through `Inspect`. Thread-safe.
///
/// @param learns reports whether this node is a learner
public record LearnerCalls(BooleanSupplier learns) implements ServerInterceptor {

    private static final String RANGE = KVGrpc.getRangeMethod().getFullMethodName();

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        String method = call.getMethodDescriptor().getFullMethodName();
        if (MethodTrait.ON_LEARNER.appliesTo(method) || !learns.getAsBoolean()) {
            return next.startCall(call, headers);
        }
        if (method.equals(RANGE)) {
            return new Ranges<>(call, next.startCall(call, headers));
        }
        refuse(call);
        return new ServerCall.Listener<>() {};
    }

    private static void refuse(ServerCall<?, ?> call) {
        Status status = ErrorMapper.status(Refusal.NOT_FOR_LEARNER);
        call.close(status, new Metadata());
    }

    /// Lets serializable `Range` requests through and refuses linearizable ones.
    private static final class Ranges<Q> extends SimpleForwardingServerCallListener<Q> {
        private final ServerCall<Q, ?> call;
        private boolean refused;

        Ranges(ServerCall<Q, ?> call, ServerCall.Listener<Q> service) {
            super(service);
            this.call = call;
        }

        @Override
        public void onMessage(Q message) {
            if (message instanceof RangeRequest range && !range.getSerializable()) {
                refused = true;
                refuse(call);
            } else {
                super.onMessage(message);
            }
        }

        @Override
        public void onHalfClose() {
            if (!refused) {
                super.onHalfClose();
            }
        }
    }
}
