package io.lattice.gateway.inspect;

import com.google.protobuf.ByteString;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.lattice.gateway.admission.CallTrace;
import io.lattice.gateway.methods.MethodTrait;
import io.lattice.gateway.watch.WatchFrame;
import org.jspecify.annotations.Nullable;

/// Adds a call whose length its client decides to the [LoadMeter], message by message. Each request counts as a call.
///
/// Requests arrive on the event loop, and the service may respond from any thread.
final class MeteredStream<Q, A> extends SimpleForwardingServerCall<Q, A> {
    private final LoadMeter.CallSource source;
    private final LoadMeter meter;
    private final CallTrace trace = CallTrace.current();
    private volatile @Nullable ByteString prefix;

    MeteredStream(ServerCall<Q, A> call, LoadMeter.CallSource source, LoadMeter meter) {
        super(call);
        this.source = source;
        this.meter = meter;
    }

    Listener<Q> start(Metadata headers, ServerCallHandler<Q, A> next) {
        return new SimpleForwardingServerCallListener<>(next.startCall(this, headers)) {
            @Override
            public void onMessage(Q message) {
                prefix = RequestPrefixes.with(prefix, message);
                row().addRequest(MeteredCall.bytes(message));
                super.onMessage(message);
            }
        };
    }

    private LoadTable.Sums row() {
        return meter.table().row(source.label(trace.user(), prefix));
    }

    @Override
    public void sendMessage(A message) {
        row().addResponse(
                        MeteredCall.bytes(message),
                        message instanceof WatchFrame frame ? frame.events() : 0);
        super.sendMessage(message);
    }

    @Override
    public void close(Status status, Metadata trailers) {
        if (!status.isOk()) {
            MeteredCall.countFailure(
                    row(), status, MethodTrait.UNTIMED.appliesTo(getMethodDescriptor()));
        }
        super.close(status, trailers);
    }
}
