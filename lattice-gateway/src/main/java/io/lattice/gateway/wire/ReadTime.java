package io.lattice.gateway.wire;

import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.concurrent.FastThreadLocal;

/// A netty handler that records when each event loop last read from a socket. Every request that
/// the loop is handling had arrived by that time, however long it took to decrypt and parse. A
/// watch without a start revision uses that time to determine where it starts, so that it does not
/// miss a write that the client sent right after it. The handler comes first in a connection's
/// pipeline.
@ChannelHandler.Sharable
public final class ReadTime extends ChannelInboundHandlerAdapter {
    public static final ReadTime HANDLER = new ReadTime();

    private static final FastThreadLocal<long[]> LAST_NANOS = new FastThreadLocal<>();

    private ReadTime() {}

    /// Returns the time of this thread's last read by `System.nanoTime`, or the present if it has not read.
    public static long nanos() {
        long[] last = LAST_NANOS.getIfExists();
        return last == null ? System.nanoTime() : last[0];
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        long[] last = LAST_NANOS.getIfExists();
        if (last == null) {
            last = new long[1];
            LAST_NANOS.set(last);
        }
        last[0] = System.nanoTime();
        ctx.fireChannelRead(message);
    }
}
