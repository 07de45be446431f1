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

/// A call of the fast path, as its service and the interceptors before it see it.
///
/// Services answer from any thread, one at a time; the listener is told on the connection's event loop only.
///
/// @param <Q> request
/// @param <A> response
final class UnaryCall<Q, A> extends ServerCall<Q, A> {
    private static final Logger LOG = LoggerFactory.getLogger(UnaryCall.class);

    /// As grpc-java has it.
    private static final Status THROWN =
            Status.UNKNOWN.withDescription("Application error processing RPC");

    private final ServerMethodDefinition<Q, A> method;
    private final Attributes attributes;
    private final ServerStreamTracer tracer;
    private final ResponseWriter writer;
    private final UnaryResponse response;
    private volatile boolean wanted;
    private volatile boolean cancelled;

    // Of the event loop.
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

    /// Has the call cancelled unless it is over in time.
    void limit(long nanos) {
        timeout = writer.schedule(response::timeOut, nanos);
    }

    /// @param message the encoded request, which is only read here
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
        LOG.error("{} failed", method.getMethodDescriptor().getFullMethodName(), cause);
        response.abort(THROWN);
    }

    /// The stream has ended, however that came.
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
