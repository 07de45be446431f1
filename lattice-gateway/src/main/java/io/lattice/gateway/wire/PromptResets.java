package io.lattice.gateway.wire;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2LifecycleManager;
import io.netty.handler.codec.http2.Http2Stream;

/// Closes an HTTP/2 stream as soon as the server resets it, which frees the stream's queued data.
/// netty would keep that data until the RST_STREAM frame has been sent, which never happens if the
/// client does not read.
///
/// Confined to the connection's event loop.
public final class PromptResets implements Http2LifecycleManager {
    private final Http2ConnectionHandler http2;

    private PromptResets(Http2ConnectionHandler http2) {
        this.http2 = http2;
    }

    /// Applies this behavior to resets issued by gRPC and netty, for example at a deadline. Must be
    /// called after the connection has started, because netty installs its own manager at the
    /// start.
    public static void install(Http2ConnectionHandler http2) {
        http2.encoder().lifecycleManager(new PromptResets(http2));
    }

    /// Resets a stream. Bypasses the encoder, which would count the reset against the client. Does
    /// not flush.
    public static void reset(
            Http2ConnectionHandler http2,
            ChannelHandlerContext ctx,
            int streamId,
            Http2Error error) {
        var _ = new PromptResets(http2).resetStream(ctx, streamId, error.code(), ctx.newPromise());
    }

    @Override
    public ChannelFuture resetStream(
            ChannelHandlerContext ctx, int streamId, long errorCode, ChannelPromise promise) {
        ChannelFuture written = http2.resetStream(ctx, streamId, errorCode, promise);
        Http2Stream stream = http2.connection().stream(streamId);
        if (stream != null) {
            stream.close();
        }
        return written;
    }

    @Override
    public void closeStreamLocal(Http2Stream stream, ChannelFuture future) {
        http2.closeStreamLocal(stream, future);
    }

    @Override
    public void closeStreamRemote(Http2Stream stream, ChannelFuture future) {
        http2.closeStreamRemote(stream, future);
    }

    @Override
    public void closeStream(Http2Stream stream, ChannelFuture future) {
        http2.closeStream(stream, future);
    }

    @Override
    public ChannelFuture goAway(
            ChannelHandlerContext ctx,
            int lastStreamId,
            long errorCode,
            ByteBuf debugData,
            ChannelPromise promise) {
        return http2.goAway(ctx, lastStreamId, errorCode, debugData, promise);
    }

    @Override
    public void onError(ChannelHandlerContext ctx, boolean outbound, Throwable cause) {
        http2.onError(ctx, outbound, cause);
    }
}
