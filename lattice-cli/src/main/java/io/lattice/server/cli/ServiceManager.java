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

/// Notifies systemd that a service of `Type=notify` is ready. It uses Netty's epoll transport,
/// because the notification is a datagram on a Unix socket, which the JDK's sockets do not support.
final class ServiceManager {
    private static final Logger LOG = LoggerFactory.getLogger(ServiceManager.class);

    private ServiceManager() {}

    /// Sends the readiness notification.
    ///
    /// @param socket the value of `NOTIFY_SOCKET`; if null or empty, nothing is sent
    static void tellReady(@Nullable String socket) {
        if (socket == null || socket.isEmpty()) {
            return;
        }
        // systemd writes the name of a Linux abstract socket with a leading @.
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
            LOG.warn(
                    "cannot notify systemd at {} (NOTIFY_SOCKET) that this node is ready. The node runs, but systemd may stop it when the start times out. Check that the node's user can write to that socket.",
                    socket,
                    e);
        } finally {
            var _ = loop.shutdownGracefully();
        }
    }
}
