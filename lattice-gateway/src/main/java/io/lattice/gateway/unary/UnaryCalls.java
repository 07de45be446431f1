package io.lattice.gateway.unary;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerMethodDefinition;
import io.grpc.internal.GrpcUtil;
import io.lattice.gateway.wire.PackedMessages;
import io.lattice.gateway.wire.StreamControl;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.collection.IntObjectHashMap;
import io.netty.util.collection.IntObjectMap;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// An HTTP/2 frame listener that selects the calls for the fast path, which serves unary calls
/// without grpc-java's transport. A call qualifies if its method is in [UnaryMethods], and its
/// whole, uncompressed request is in one DATA frame that was read together with its headers. The
/// headers are held back until that is known. All other frames are passed to the previously
/// installed listener.
///
/// Confined to the connection's event loop.
public final class UnaryCalls extends Http2FrameListenerDecorator {
    private final UnaryMethods methods;
    private final Http2ConnectionHandler http2;
    private final Http2Connection.PropertyKey callKey;

    /// The held headers by stream ID. The connection's stream limit bounds the size.
    private final IntObjectMap<Head> held = new IntObjectHashMap<>(4);

    private boolean releaseDue;
    private int newestStream;
    private @Nullable ResponseWriter writer;
    private @Nullable Attributes attributes;

    /// The stream control of the call that is currently starting, or null.
    private @Nullable StreamControl beginning;

    private record Head(ServerMethodDefinition<?, ?> method, Http2Headers headers) {}

    private UnaryCalls(UnaryMethods methods, Http2ConnectionHandler http2) {
        super(http2.decoder().frameListener());
        this.methods = methods;
        this.http2 = http2;
        this.callKey = http2.connection().newKey();
    }

    /// Installs the fast path in front of the frame listener of a gRPC connection that has not
    /// started.
    public static void install(UnaryMethods methods, Http2ConnectionHandler grpc) {
        UnaryCalls calls = new UnaryCalls(methods, grpc);
        grpc.decoder().frameListener(calls);
        grpc.connection().addListener(calls.new Closings());
    }

    /// Returns the attributes of a gRPC connection, or null until its client has sent its settings.
    public static @Nullable Attributes attributesOf(Http2ConnectionHandler grpc) {
        return GrpcInternals.attributes(grpc);
    }

    @Override
    public void onSettingsRead(ChannelHandlerContext ctx, Http2Settings settings)
            throws Http2Exception {
        if (settings.headerTableSize() != null) {
            writer(ctx).tableResized();
        }
        super.onSettingsRead(ctx, settings);
    }

    @Override
    public void onHeadersRead(
            ChannelHandlerContext ctx,
            int streamId,
            Http2Headers headers,
            int streamDependency,
            short weight,
            boolean exclusive,
            int padding,
            boolean endStream)
            throws Http2Exception {
        ServerMethodDefinition<?, ?> method =
                streamId > newestStream && !endStream ? methods.find(headers) : null;
        newestStream = Math.max(newestStream, streamId);
        if (method == null) {
            release(ctx, streamId);
            super.onHeadersRead(
                    ctx,
                    streamId,
                    headers,
                    streamDependency,
                    weight,
                    exclusive,
                    padding,
                    endStream);
            return;
        }
        held.put(streamId, new Head(method, headers));
        if (!releaseDue) {
            releaseDue = true;
            ctx.executor().execute(() -> releaseAll(ctx));
        }
    }

    @Override
    public int onDataRead(
            ChannelHandlerContext ctx, int streamId, ByteBuf data, int padding, boolean endOfStream)
            throws Http2Exception {
        Head head = held.get(streamId);
        int bytes = data.readableBytes();
        if (head != null
                && endOfStream
                && methods.isOneMessage(data)
                && start(ctx, streamId, head, data)) {
            return bytes + padding;
        }
        release(ctx, streamId);
        return super.onDataRead(ctx, streamId, data, padding, endOfStream);
    }

    /// Starts a call on the fast path.
    ///
    /// @return false if the timeout is malformed; the call is then left to gRPC, which refuses it
    private boolean start(ChannelHandlerContext ctx, int streamId, Head head, ByteBuf body) {
        Metadata headers = GrpcInternals.metadata(head.headers());
        Long timeoutNanos;
        try {
            timeoutNanos = headers.get(GrpcUtil.TIMEOUT_KEY);
        } catch (IllegalArgumentException unreadable) {
            return false;
        }
        held.remove(streamId);
        Http2Stream stream = http2.connection().stream(streamId);
        UnaryCall<?, ?> call =
                new UnaryCall<>(
                        head.method(),
                        attributes(),
                        methods.newTracer(head.method(), headers),
                        writer(ctx),
                        stream);
        stream.setProperty(callKey, call);
        if (timeoutNanos != null) {
            call.limit(timeoutNanos);
        }
        beginning = call.control();
        call.start(headers, body.skipBytes(PackedMessages.FRAME_HEADER_BYTES));
        beginning = null;
        return true;
    }

    private ResponseWriter writer(ChannelHandlerContext ctx) {
        if (writer == null) {
            writer = new ResponseWriter(http2, ctx);
        }
        return writer;
    }

    private Attributes attributes() {
        if (attributes == null) {
            attributes =
                    GrpcInternals.attributes(http2).toBuilder()
                            .set(
                                    StreamControl.OF_CALL,
                                    () ->
                                            Objects.requireNonNull(
                                                    beginning,
                                                    "internal error: no call is beginning"))
                            .build();
        }
        return attributes;
    }

    /// Passes a stream's headers to the next listener if they are being held.
    private void release(ChannelHandlerContext ctx, int streamId) throws Http2Exception {
        Head head = held.remove(streamId);
        if (head != null) {
            super.onHeadersRead(
                    ctx,
                    streamId,
                    head.headers(),
                    0,
                    Http2CodecUtil.DEFAULT_PRIORITY_WEIGHT,
                    false,
                    0,
                    false);
        }
    }

    /// Passes on all held headers once the available input has been read, because the missing
    /// requests may never arrive.
    private void releaseAll(ChannelHandlerContext ctx) {
        releaseDue = false;
        if (held.isEmpty()) {
            return;
        }
        for (int streamId : new TreeSet<>(held.keySet())) {
            try {
                release(ctx, streamId);
            } catch (Http2Exception e) {
                http2.onError(ctx, false, e);
            }
        }
        http2.flush(ctx);
    }

    private final class Closings extends Http2ConnectionAdapter {
        @Override
        public void onStreamClosed(Http2Stream stream) {
            UnaryCall<?, ?> call = stream.getProperty(callKey);
            if (call == null) {
                held.remove(stream.id());
            } else {
                call.streamClosed();
            }
        }
    }
}
