package io.lattice.gateway.http;

import io.grpc.Attributes;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http.HttpObject;
import io.netty.util.ReferenceCountUtil;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Base class for the last netty handler of an HTTP/1.1 or WebSocket connection, which has been
/// detached from gRPC. The gRPC server still tracks the connection: at shutdown it closes it and
/// writes HTTP/2 commands to it. This handler discards those commands, and delays the close while a
/// response is in flight.
///
/// Confined to the connection's event loop. Subclasses must write and close through [#ctx], not
/// through the channel, to bypass this interception.
abstract class TakenConnection extends ChannelDuplexHandler implements HttpStream {
    private static final Logger LOG = LoggerFactory.getLogger(TakenConnection.class);

    private final ClientPort.Connections port;
    private final Channel channel;
    private final Attributes attributes;
    private @Nullable ChannelHandlerContext added;

    TakenConnection(ClientPort.Connections port, Channel channel, Attributes attributes) {
        this.port = port;
        this.channel = channel;
        this.attributes = attributes;
    }

    final ClientPort.Connections port() {
        return port;
    }

    final Channel channel() {
        return channel;
    }

    final ChannelHandlerContext ctx() {
        return Objects.requireNonNull(added, "used before it was added");
    }

    @Override
    public final EventLoop loop() {
        return channel.eventLoop();
    }

    @Override
    public final Limits limits() {
        return port.limits();
    }

    @Override
    public final Attributes attributes() {
        return attributes;
    }

    @Override
    public final boolean isWritable() {
        return channel.isWritable();
    }

    @Override
    public final void handlerAdded(ChannelHandlerContext ctx) {
        added = ctx;
    }

    /// Handles the gRPC server's request to close the connection.
    ///
    /// @return whether a response is in flight, in which case the connection closes itself
    ///     afterwards
    abstract boolean finishes();

    @Override
    public final void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        if (message instanceof HttpObject) {
            // This is the response to a WebSocket handshake.
            var _ = ctx.write(message, promise);
            return;
        }
        ReferenceCountUtil.release(message);
        promise.trySuccess();
        if (port.stopping()) {
            var _ = ctx.close();
        }
    }

    @Override
    public final void close(ChannelHandlerContext ctx, ChannelPromise promise) {
        if (finishes()) {
            channel.closeFuture().addListener(closed -> promise.trySuccess());
        } else {
            var _ = ctx.close(promise);
        }
    }

    @Override
    public final void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        LOG.debug("closing {}", channel, cause);
        var _ = ctx.close();
    }
}
