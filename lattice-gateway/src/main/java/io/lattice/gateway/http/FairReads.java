package io.lattice.gateway.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2CodecUtil;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// A netty handler that keeps one HTTP/2 connection from monopolizing its event loop. A single read
/// can contain thousands of calls, and even refusing them takes a second. The handler passes frames
/// on in slices, and yields the loop to other connections whenever this one has run for
/// [#TURN_NANOS]. A read with few frames is never delayed.
///
/// The connection does not read while frames are queued here, so at most one read is buffered. The
/// handler is confined to the connection's event loop, and must see all bytes from the HTTP/2
/// preface on.
final class FairReads extends ChannelDuplexHandler {
    static final int SLICE_FRAMES = 16;
    static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /// A frame begins with the length of its payload.
    private static final int LENGTH_BYTES = 3;

    private static final int PREFACE_BYTES = 24;

    private final LongSupplier clock;
    private final ArrayDeque<ByteBuf> waiting = new ArrayDeque<>(2);
    private boolean inTurn;
    private long turnStartNanos;
    private int turnFrames;
    private boolean paused;

    /// Bytes up to the beginning of the next frame, once the current frame's length is known.
    private int remainingBytes = PREFACE_BYTES;

    // The part of a frame's length that has been read.
    private int length;
    private int lengthBytes;

    /// Creates the handler for one connection.
    ///
    /// @param clock returns nanoseconds
    FairReads(LongSupplier clock) {
        this.clock = clock;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (!(message instanceof ByteBuf bytes)) {
            ctx.fireChannelRead(message);
            return;
        }
        waiting.addLast(bytes);
        if (!paused) {
            deliver(ctx);
        }
    }

    private void deliver(ChannelHandlerContext ctx) {
        if (!inTurn) {
            inTurn = true;
            turnFrames = 0;
            turnStartNanos = clock.getAsLong();
        }
        while (!waiting.isEmpty()) {
            ByteBuf first = waiting.getFirst();
            int bytes = nextSliceBytes(first);
            ctx.fireChannelRead(
                    bytes == first.readableBytes()
                            ? waiting.removeFirst()
                            : first.readRetainedSlice(bytes));
            if (turnFrames >= SLICE_FRAMES && clock.getAsLong() - turnStartNanos >= TURN_NANOS) {
                pause(ctx);
                return;
            }
        }
    }

    /// Follows the frames in a buffer, and returns how many bytes belong to the next slice.
    private int nextSliceBytes(ByteBuf bytes) {
        int at = bytes.readerIndex();
        int frames = 0;
        while (at < bytes.writerIndex() && frames < SLICE_FRAMES) {
            if (remainingBytes > 0) {
                int skipped = Math.min(remainingBytes, bytes.writerIndex() - at);
                at += skipped;
                remainingBytes -= skipped;
                frames += remainingBytes == 0 ? 1 : 0;
            } else {
                length = length << Byte.SIZE | bytes.getUnsignedByte(at++);
                if (++lengthBytes == LENGTH_BYTES) {
                    remainingBytes = Http2CodecUtil.FRAME_HEADER_LENGTH - LENGTH_BYTES + length;
                    length = 0;
                    lengthBytes = 0;
                }
            }
        }
        turnFrames += frames;
        return at - bytes.readerIndex();
    }

    private void pause(ChannelHandlerContext ctx) {
        paused = true;
        ctx.channel().config().setAutoRead(false);
        // The loop polls its sockets before it runs a scheduled task, unlike before a queued one.
        var _ = ctx.executor().schedule(() -> resume(ctx), 0, TimeUnit.NANOSECONDS);
    }

    private void resume(ChannelHandlerContext ctx) {
        if (ctx.isRemoved()) {
            return;
        }
        paused = false;
        inTurn = false;
        deliver(ctx);
        channelReadComplete(ctx);
        if (!paused) {
            ctx.channel().config().setAutoRead(true);
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        inTurn = false;
        ctx.fireChannelReadComplete();
    }

    /// Suppresses reads while paused. With auto-read off, the HTTP/2 handler requests another read
    /// after each one.
    @Override
    public void read(ChannelHandlerContext ctx) {
        if (!paused) {
            ctx.read();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        discard();
        ctx.fireChannelInactive();
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        discard();
    }

    private void discard() {
        waiting.forEach(ByteBuf::release);
        waiting.clear();
    }
}
