package io.lattice.gateway.rpc;

import com.google.protobuf.MessageLite;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.List;
import java.util.function.BooleanSupplier;

/// Carries the state of a watch or keepalive stream from the service of a sick member to the router,
/// as the cause of the status with which the service ends its part. The service must do that on the
/// call's event loop, so that no request arrives in between.
///
/// A cause does not cross the network. The client of a relayed stream gets the status itself, and
/// opens the stream again.
public final class StreamHandover extends Exception {
    /// Ends a stream that cannot be continued.
    public static final Status INTERRUPTED =
            Status.UNAVAILABLE.withDescription(
                    "lattice: the member that served this stream is sick (unhealthy), and the stream cannot be continued. Open the stream again.");

    /// The metadata in which the next service gets the [#state].
    public static final Metadata.Key<String> STATE =
            Metadata.Key.of("lattice-stream-state", Metadata.ASCII_STRING_MARSHALLER);

    private final List<? extends MessageLite> requests;
    private final String state;

    private StreamHandover(List<? extends MessageLite> requests, String state) {
        super(null, null, false, false);
        this.requests = requests;
        this.state = state;
    }

    /// Returns the status that hands a stream over.
    public static Status status(List<? extends MessageLite> requests, String state) {
        return INTERRUPTED.withCause(new StreamHandover(requests, state));
    }

    /// Wraps the call that an interceptor passes to its service. While the interceptor holds a request back, a handover would
    /// lack that request. The stream is then interrupted instead, and its client repeats the request.
    public static <Q, A> ServerCall<Q, A> preventedWhile(
            BooleanSupplier holdsRequest, ServerCall<Q, A> call) {
        return new SimpleForwardingServerCall<>(call) {
            @Override
            public void close(Status status, Metadata trailers) {
                boolean incomplete =
                        status.getCause() instanceof StreamHandover && holdsRequest.getAsBoolean();
                super.close(incomplete ? INTERRUPTED : status, trailers);
            }
        };
    }

    /// Returns the requests that the next service gets before those of the client.
    public List<? extends MessageLite> requests() {
        return requests;
    }

    /// Returns whatever else the next service has to know, in the service's own format.
    public String state() {
        return state;
    }
}
