package io.lattice.gateway.http;

import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.LoopTurns;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2CodecUtil;
import java.util.ArrayDeque;
import java.util.function.Supplier;

/// A netty handler that keeps one client's HTTP/2 connections from monopolizing their event loop. A
/// single read can contain thousands of calls, and even refusing them takes a second. The handler
/// passes frames on in slices, for as long as the client's turn lasts ([LoopTurns]).
///
/// The connection stops reading while frames are queued here, so at most two reads are buffered. If the
/// loop's connections together buffer too much, each read is passed on at once. The handler is confined
/// to the connection's event loop, and must see all bytes from the HTTP/2 preface on.
final class FairReads extends ChannelDuplexHandler {
    static final int SLICE_FRAMES = 16;

    /// A frame begins with the length of its payload.
    private static final int LENGTH_BYTES = 3;

    private static final int PREFACE_BYTES = 24;

    private final LoopTurns turns;
    private final Supplier<ClientId> client;
    private final ArrayDeque<ByteBuf> waiting = new ArrayDeque<>(2);
    private boolean paused;

    /// Bytes up to the beginning of the next frame, once the current frame's length is known.
    private int remainingBytes = PREFACE_BYTES;

    // The part of a frame's length that has been read.
    private int length;
    private int lengthBytes;

    /// Creates the handler for one connection.
    FairReads(LoopTurns turns, Supplier<ClientId> client) {
        this.turns = turns;
        this.client = client;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (!(message instanceof ByteBuf bytes)) {
            ctx.fireChannelRead(message);
            return;
        }
        boolean mayWait = turns.mayHoldBytes();
        waiting.addLast(bytes);
        turns.hold(bytes.capacity());
        if (paused && mayWait) {
            // Most connections send nothing more before their turn, and so need no system call for
            // this.
            ctx.channel().config().setAutoRead(false);
        } else {
            deliver(ctx, mayWait);
        }
    }

    private void deliver(ChannelHandlerContext ctx, boolean mayWait) {
        LoopTurns.Turn turn = turns.turnOf(client.get());
        long began = turns.now();
        while (!waiting.isEmpty()) {
            if (mayWait && !turn.isOpen()) {
                paused = true;
                turn.await(() -> resume(ctx));
                return;
            }
            ByteBuf first = waiting.getFirst();
            int bytes = nextSliceBytes(first);
            ctx.fireChannelRead(
                    bytes == first.readableBytes()
                            ? removeFirst()
                            : first.readRetainedSlice(bytes));
            began = turn.charge(began);
        }
    }

    private ByteBuf removeFirst() {
        ByteBuf first = waiting.removeFirst();
        turns.hold(-first.capacity());
        return first;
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
        return at - bytes.readerIndex();
    }

    private void resume(ChannelHandlerContext ctx) {
        if (ctx.isRemoved()) {
            return;
        }
        paused = false;
        deliver(ctx, true);
        ctx.fireChannelReadComplete();
        if (!paused) {
            ctx.channel().config().setAutoRead(true);
        }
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
        while (!waiting.isEmpty()) {
            var _ = removeFirst().release();
        }
    }
}
