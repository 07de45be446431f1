package io.lattice.server.cli;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollDomainDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.unix.DomainSocketAddress;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Tells systemd that a service of `Type=notify` is ready. Java's own sockets can't: it takes datagrams on a Unix socket.
final class ServiceManager {
    private static final Logger LOG = LoggerFactory.getLogger(ServiceManager.class);

    private ServiceManager() {}

    /// @param socket what the variable NOTIFY_SOCKET says; null or empty: nobody wants to know
    static void tellReady(@Nullable String socket) {
        if (socket == null || socket.isEmpty()) {
            return;
        }
        // Linux has sockets without a file, which systemd writes with an @.
        String path = socket.startsWith("@") ? '\0' + socket.substring(1) : socket;
        EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
        try {
            var channel =
                    new Bootstrap()
                            .group(loop)
                            .channel(EpollDomainDatagramChannel.class)
                            .handler(new ChannelInboundHandlerAdapter())
                            .connect(new DomainSocketAddress(path))
                            .sync()
                            .channel();
            var _ =
                    channel.writeAndFlush(
                                    Unpooled.copiedBuffer("READY=1", StandardCharsets.US_ASCII))
                            .sync();
            var _ = channel.close().sync();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (Exception e) {
            LOG.warn("the service manager can't be told at {} that this node is ready", socket, e);
        } finally {
            var _ = loop.shutdownGracefully();
        }
    }
}
