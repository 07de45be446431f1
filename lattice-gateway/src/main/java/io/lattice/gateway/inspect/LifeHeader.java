package io.lattice.gateway.inspect;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.lattice.raft.ClusterLife;

/// Names the cluster's [life][ClusterLife] in the response to a gRPC health check that asks for it.
/// That check needs no login, so a command learns whom it has reached before it sends a password.
public record LifeHeader(ClusterLife life) implements ServerInterceptor {
    /// The header of both the request, with any value, and the response.
    public static final Metadata.Key<String> LIFE =
            Metadata.Key.of("lattice-life", Metadata.ASCII_STRING_MARSHALLER);

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (!headers.containsKey(LIFE)) {
            return next.startCall(call, headers);
        }
        return next.startCall(
                new SimpleForwardingServerCall<>(call) {
                    @Override
                    public void sendHeaders(Metadata response) {
                        response.put(LIFE, life.id());
                        super.sendHeaders(response);
                    }
                },
                headers);
    }
}
