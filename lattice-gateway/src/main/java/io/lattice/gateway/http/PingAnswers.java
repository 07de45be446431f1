package io.lattice.gateway.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import java.util.concurrent.TimeUnit;

/// Delays the acknowledgement of an HTTP/2 PING, so that it is sent together with the response to
/// the request that accompanied the ping. The delay is at most 200 ms, and the ping of an idle
/// client is normally acknowledged at once. Go clients ping with nearly every request, and a
/// separate packet for the acknowledgement costs as much as the response's packet.
///
/// This is an outbound netty handler that sees encoded HTTP/2 frames. It is confined to the
/// connection's event loop.
final class PingAnswers extends ChannelOutboundHandlerAdapter {
    /// Maximum delay of an acknowledgement. Clients wait for seconds before they consider a
    /// connection dead.
    static final int DELAY_MS_MAX = 200;

    private static final int FRAME_BYTES =
            Http2CodecUtil.FRAME_HEADER_LENGTH + Http2CodecUtil.PING_FRAME_PAYLOAD_LENGTH;
    private static final int TYPE_AT = 3;
    private static final int FLAGS_AT = 4;

    private final Http2Connection connection;

    /// Whether ping acknowledgements, and whether other frames, were written since the last flush.
    private boolean pingAnswers;

    private boolean otherFrames;

    private int newestStream;

    /// Whether a stream has started since the last frame other than a ping acknowledgement was
    /// sent.
    private boolean responseDue;

    /// Whether an acknowledgement was delayed recently. The client is then busy, and its next
    /// request will arrive soon.
    private boolean timerRuns;

    PingAnswers(Http2Connection connection) {
        this.connection = connection;
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        if (message instanceof ByteBuf frame && isPingAnswer(frame)) {
            pingAnswers = true;
        } else {
            otherFrames = true;
        }
        var _ = ctx.write(message, promise);
    }

    private static boolean isPingAnswer(ByteBuf frame) {
        int start = frame.readerIndex();
        return frame.readableBytes() == FRAME_BYTES
                && frame.getByte(start + TYPE_AT) == Http2FrameTypes.PING
                && frame.getByte(start + FLAGS_AT) == Http2Flags.ACK;
    }

    /// Flushes unless only ping acknowledgements are pending and a response is expected soon. gRPC
    /// also flushes after consuming a request's bytes, when it has written nothing.
    @Override
    public void flush(ChannelHandlerContext ctx) {
        int newest = connection.remote().lastStreamCreated();
        responseDue = !otherFrames && (responseDue || newest != newestStream);
        newestStream = newest;
        if (pingAnswers && !otherFrames && (responseDue || timerRuns)) {
            limitDelay(ctx);
        } else {
            flushNow(ctx);
        }
    }

    private void flushNow(ChannelHandlerContext ctx) {
        pingAnswers = false;
        otherFrames = false;
        ctx.flush();
    }

    /// Starts the timer that bounds the delay. Most responses come sooner, but they do not cancel
    /// it, because one timer for many requests is cheaper.
    private void limitDelay(ChannelHandlerContext ctx) {
        if (!timerRuns) {
            timerRuns = true;
            var _ =
                    ctx.executor()
                            .schedule(() -> timeOut(ctx), DELAY_MS_MAX, TimeUnit.MILLISECONDS);
        }
    }

    private void timeOut(ChannelHandlerContext ctx) {
        timerRuns = false;
        if (pingAnswers) {
            // The response is slow, for example because the call waits for a lock.
            responseDue = false;
            flushNow(ctx);
        }
    }
}
