package io.lattice.gateway.rpc;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;

/// A gRPC interceptor that holds the [CallPlace] of a call with a single request while its service has
/// that request, in whichever queue it waits. A service must therefore end every call, also one whose
/// client has gone ([Reply#abandon]).
///
/// It runs behind all interceptors that can delay a call or end it from outside. Thread-safe.
public final class ServiceHold implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (!call.getMethodDescriptor().getType().clientSendsOneMessage()) {
            return next.startCall(call, headers);
        }
        HeldCall<Q, A> held = new HeldCall<>(call);
        return new SimpleForwardingServerCallListener<>(next.startCall(held, headers)) {
            // gRPC invokes the service's method here.
            @Override
            public void onHalfClose() {
                held.begin();
                try {
                    super.onHalfClose();
                } catch (RuntimeException e) {
                    held.end();
                    throw e;
                }
            }
        };
    }

    private static final class HeldCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private final CallPlace place = CallPlace.current();

        // Guarded by this.
        private boolean begun;
        private boolean ended;

        HeldCall(ServerCall<Q, A> call) {
            super(call);
        }

        synchronized void begin() {
            if (!begun && !ended) {
                begun = true;
                place.hold();
            }
        }

        synchronized void end() {
            if (begun && !ended) {
                place.release();
            }
            ended = true;
        }

        @Override
        public void close(Status status, Metadata trailers) {
            end();
            super.close(status, trailers);
        }
    }
}
