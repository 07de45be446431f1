package io.lattice.gateway.unary;

import io.grpc.internal.KeepAliveEnforcer;
import io.lattice.gateway.wire.PackedMessages;
import io.lattice.gateway.wire.PromptResets;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Writes the responses of one connection's fast-path calls (unary calls that bypass grpc-java) as
/// HTTP/2 frames. Queued writes are batched into one flush.
///
/// Any thread may call [#execute]. Everything else is confined to the connection's event loop. The
/// queue is bounded by the number of streams and by each stream's limit on unsent bytes.
final class ResponseWriter {
    private static final Logger LOG = LoggerFactory.getLogger(ResponseWriter.class);

    /// Maximum size of a message that fits into one frame, whatever the client's settings are.
    static final int SMALL_BYTES_MAX =
            Http2CodecUtil.MAX_FRAME_SIZE_LOWER_BOUND - PackedMessages.FRAME_HEADER_BYTES;

    /// The HPACK encoding of the headers `:status: 200` and `content-type: application/grpc`, and
    /// below of the trailer `grpc-status: 0`. These encodings neither read nor change the
    /// connection's dynamic table (RFC 7541, 6.1 and 6.2.2).
    private static final byte[] HEADERS =
            "\210\017\020\020application/grpc".getBytes(StandardCharsets.ISO_8859_1);

    private static final byte[] TRAILERS =
            "\000\013grpc-status\0010".getBytes(StandardCharsets.ISO_8859_1);

    private static final int AROUND_BODY_BYTES =
            3 * Http2CodecUtil.FRAME_HEADER_LENGTH + HEADERS.length + TRAILERS.length;

    /// Maximum writes per batch. After that the connection is flushed and yields the event loop to
    /// other connections.
    private static final int WRITES_A_TURN_MAX = 128;

    private final Http2ConnectionHandler http2;
    private final ChannelHandlerContext ctx;
    private final Http2RemoteFlowController windows;
    private final KeepAliveEnforcer pings;
    private final Queue<Runnable> writes = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean turnDue = new AtomicBoolean();
    private final Runnable turn = this::takeTurn;
    private boolean tableSizeDue;

    ResponseWriter(Http2ConnectionHandler http2, ChannelHandlerContext ctx) {
        this.http2 = http2;
        this.ctx = ctx;
        this.windows = http2.encoder().flowController();
        this.pings = GrpcInternals.pings(http2);
    }

    /// Queues a write for the event loop. Writes run in order, and never while a frame is being
    /// read.
    void execute(Runnable write) {
        writes.add(write);
        askForTurn();
    }

    private void askForTurn() {
        if (turnDue.compareAndSet(false, true)) {
            try {
                ctx.executor().execute(turn);
            } catch (RejectedExecutionException e) {
                LOG.debug("an event loop has ended, and its calls with it", e);
            }
        }
    }

    private void takeTurn() {
        try {
            for (int i = 0; i < WRITES_A_TURN_MAX && !writes.isEmpty(); i++) {
                writes.remove().run();
            }
        } catch (RuntimeException e) {
            LOG.error(
                    "could not write a response to the client connection {}. Calls on this connection may fail. If it repeats, report a bug with this log.",
                    ctx.channel(),
                    e);
            http2.onError(ctx, true, e);
        } finally {
            http2.flush(ctx);
            turnDue.set(false);
            if (!writes.isEmpty()) {
                askForTurn();
            }
        }
    }

    Future<?> schedule(Runnable task, long nanos) {
        return ctx.executor().schedule(task, nanos, TimeUnit.NANOSECONDS);
    }

    ChannelPromise newPromise() {
        return ctx.newPromise();
    }

    static boolean isOpen(Http2Stream stream) {
        return stream.state().localSideOpen() && !stream.isResetSent();
    }

    /// Appends the gRPC prefix of an uncompressed message.
    static ByteBuffer prefix(ByteBuffer body, int messageBytes) {
        return body.put((byte) 0).putInt(messageBytes);
    }

    /// Records that the client has set the HPACK table size. The next headers must acknowledge it,
    /// so they have to go through netty's encoder.
    void tableResized() {
        tableSizeDue = true;
    }

    /// Returns whether a small message may be written with [#whole].
    boolean takesAtOnce(Http2Stream stream, byte[] message) {
        int body = PackedMessages.FRAME_HEADER_BYTES + message.length;
        return windows.windowSize(stream) >= body
                && windows.windowSize(http2.connection().connectionStream()) >= body
                && ctx.channel().isWritable()
                && !tableSizeDue;
    }

    /// Writes the three frames of a successful response as one buffer, where netty's encoder would
    /// use six. Updates the flow-control window and stream state as the encoder would.
    void whole(Http2Stream stream, byte[] message, ChannelPromise written) {
        int body = PackedMessages.FRAME_HEADER_BYTES + message.length;
        ByteBuffer frames = ByteBuffer.allocate(AROUND_BODY_BYTES + body);
        frame(frames, HEADERS.length, Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS, stream)
                .put(HEADERS);
        prefix(frame(frames, body, Http2FrameTypes.DATA, 0, stream), message.length).put(message);
        frame(
                        frames,
                        TRAILERS.length,
                        Http2FrameTypes.HEADERS,
                        Http2Flags.END_HEADERS | Http2Flags.END_STREAM,
                        stream)
                .put(TRAILERS);
        try {
            windows.incrementWindowSize(http2.connection().connectionStream(), -body);
        } catch (Http2Exception e) {
            throw new IllegalStateException(
                    "internal error: only a window that grows can overflow", e);
        }
        pings.resetCounters();
        http2.closeStreamLocal(stream, ctx.write(direct(frames.array()), written));
    }

    private static ByteBuffer frame(
            ByteBuffer frames, int length, byte type, int flags, Http2Stream stream) {
        return frames.putInt(length << Byte.SIZE | type).put((byte) flags).putInt(stream.id());
    }

    private ByteBuf direct(byte[] bytes) {
        return ctx.alloc().directBuffer(bytes.length).writeBytes(bytes);
    }

    void headers(Http2Stream stream, Http2Headers headers) {
        tableSizeDue = false;
        var _ = http2.encoder().writeHeaders(ctx, stream.id(), headers, 0, false, newPromise());
    }

    ChannelFuture data(Http2Stream stream, byte[] bytes) {
        return http2.encoder().writeData(ctx, stream.id(), direct(bytes), 0, false, newPromise());
    }

    void trailers(Http2Stream stream, Http2Headers trailers, ChannelPromise written) {
        var _ = http2.encoder().writeHeaders(ctx, stream.id(), trailers, 0, true, written);
    }

    void reset(Http2Stream stream, Http2Error error) {
        if (isOpen(stream)) {
            PromptResets.reset(http2, ctx, stream.id(), error);
        }
    }
}
