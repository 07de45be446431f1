package io.lattice.gateway.unary;

import com.google.protobuf.MessageLite;
import io.grpc.Attributes;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.lattice.gateway.wire.LongMessage;
import io.lattice.gateway.wire.StreamControl;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufInputStream;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The [ServerCall] that interceptors and the service see for a fast-path call, which is a unary
/// call served directly from HTTP/2 frames without grpc-java's transport.
///
/// A service may respond from any thread, but from only one at a time. The listener is notified
/// only on the connection's event loop.
///
/// @param <Q> the request type
/// @param <A> the response type
final class UnaryCall<Q, A> extends ServerCall<Q, A> {
    private static final Logger LOG = LoggerFactory.getLogger(UnaryCall.class);

    /// The status that grpc-java returns when a service throws.
    private static final Status THROWN =
            Status.UNKNOWN.withDescription("Application error processing RPC");

    private final ServerMethodDefinition<Q, A> method;
    private final Attributes attributes;
    private final ServerStreamTracer tracer;
    private final ResponseWriter writer;
    private final UnaryResponse response;
    private volatile boolean wanted;
    private volatile boolean cancelled;

    // Confined to the event loop.
    private volatile @Nullable Listener<Q> listener;
    private @Nullable Q request;
    private @Nullable Future<?> timeout;

    UnaryCall(
            ServerMethodDefinition<Q, A> method,
            Attributes attributes,
            ServerStreamTracer tracer,
            ResponseWriter writer,
            Http2Stream stream) {
        this.method = method;
        this.attributes = attributes;
        this.tracer = tracer;
        this.writer = writer;
        this.response = new UnaryResponse(writer, stream, () -> tell(Listener::onReady));
    }

    StreamControl control() {
        return response;
    }

    /// Cancels the call when its deadline passes.
    void limit(long nanos) {
        timeout = writer.schedule(response::timeOut, nanos);
    }

    /// Starts the call and parses its request.
    ///
    /// @param message the encoded request, which is not retained after this method returns
    void start(Metadata headers, ByteBuf message) {
        tracer.inboundMessage(0);
        tracer.inboundWireSize(message.readableBytes());
        try {
            listener = method.getServerCallHandler().startCall(this, headers);
            if (!response.isEnded()) {
                request = method.getMethodDescriptor().parseRequest(new RequestBytes(message));
            }
        } catch (RuntimeException e) {
            fail(e);
        }
        deliver();
    }

    /// Hands the request to a service that wants it, unless an interceptor has refused the call.
    private void deliver() {
        Q whole = request;
        if (whole != null && wanted && !response.isEnded()) {
            request = null;
            tell(service -> {
                service.onMessage(whole);
                service.onHalfClose();
            });
        }
    }

    private void tell(Consumer<Listener<Q>> event) {
        Listener<Q> service = listener;
        try {
            if (service != null) {
                event.accept(service);
            }
        } catch (RuntimeException e) {
            fail(e);
        }
    }

    private void fail(RuntimeException cause) {
        LOG.error(
                "{} failed unexpectedly. Only this call is affected. Report a bug with this log.",
                method.getMethodDescriptor().getFullMethodName(),
                cause);
        response.abort(THROWN);
    }

    /// Notifies the listener and the tracer that the stream has closed, for whatever reason.
    void streamClosed() {
        if (timeout != null) {
            timeout.cancel(false);
        }
        boolean complete = response.hasLeft();
        cancelled = !complete;
        tracer.streamClosed(response.outcome());
        tell(complete ? Listener::onComplete : Listener::onCancel);
        listener = null;
    }

    @Override
    public void request(int count) {
        wanted = true;
        if (listener != null) {
            writer.execute(this::deliver);
        }
    }

    @Override
    public void sendHeaders(Metadata headers) {
        response.headers(headers);
    }

    @Override
    public void sendMessage(A message) {
        int bytes =
                message instanceof LongMessage parts
                        ? response.message(parts)
                        : response.message((MessageLite) message);
        tracer.outboundMessage(0);
        tracer.outboundWireSize(bytes);
    }

    @Override
    public void close(Status status, Metadata trailers) {
        response.end(status, trailers);
    }

    @Override
    public boolean isReady() {
        return !cancelled && response.hasRoom();
    }

    @Override
    public boolean isCancelled() {
        return cancelled;
    }

    @Override
    public MethodDescriptor<Q, A> getMethodDescriptor() {
        return method.getMethodDescriptor();
    }

    @Override
    public Attributes getAttributes() {
        return attributes;
    }

    private static final class RequestBytes extends ByteBufInputStream implements KnownLength {
        RequestBytes(ByteBuf message) {
            super(message);
        }
    }
}
