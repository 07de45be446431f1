package io.lattice.gateway.auth;

import io.grpc.Attributes;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ServerCall;
import io.lattice.gateway.wire.StreamControl;

/// Wraps a gRPC call whose start is deferred until this node has applied the log entry that issued
/// the call's auth token (see [AuthGate]). The call's [StreamControl] can only be obtained while
/// the call is arriving, so the constructor captures it for later use.
final class LateCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
    private final Attributes attributes;

    LateCall(ServerCall<Q, A> call) {
        super(call);
        attributes = StreamControl.captured(call);
    }

    @Override
    public Attributes getAttributes() {
        return attributes;
    }
}
