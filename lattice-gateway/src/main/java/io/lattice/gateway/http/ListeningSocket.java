package io.lattice.gateway.http;

import io.grpc.Attributes;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.Socket;
import io.netty.util.AttributeKey;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One bound socket of a [ClientPort]. Until the port starts, the kernel completes connections and
/// keeps them in the socket's backlog, which `net.core.somaxconn` bounds. Nothing is read or written
/// meanwhile, so a gRPC client does not count such a connection as ready and sends its calls to
/// other endpoints. etcd behaves in the same way.
///
/// The port takes the socket over when it starts, and closes it when it stops.
public final class ListeningSocket implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ListeningSocket.class);

    /// The transport attribute that says what a connection's socket serves.
    static final Attributes.Key<Serves> SERVES = Attributes.Key.create("lattice-serves");

    private static final AttributeKey<ListeningSocket> OF_CHANNEL =
            AttributeKey.valueOf(ListeningSocket.class, "socket");

    /// The kinds of requests that a socket serves.
    public enum Serves {
        ALL,
        GRPC,
        /// The JSON gateway, the health endpoints and the metrics.
        HTTP
    }

    private final ServerChannel channel;
    private final SocketAddress address;
    private final boolean plain;
    private final Serves serves;

    private ListeningSocket(
            ServerChannel channel, SocketAddress address, boolean plain, Serves serves) {
        this.channel = channel;
        this.address = address instanceof DomainSocketAddress ? address : channel.localAddress();
        this.plain = plain;
        this.serves = serves;
    }

    /// Binds a TCP address or a Unix socket. The file of a Unix socket that nobody listens on is
    /// replaced.
    ///
    /// @param plain whether the socket goes without TLS even if the port has TLS
    /// @throws IOException if the address can't be bound
    public static ListeningSocket bind(SocketAddress address, boolean plain, Serves serves)
            throws IOException {
        try {
            ServerChannel channel = Epoll.isAvailable() ? withEpoll(address) : withNio(address);
            channel.config().setAutoRead(false);
            return new ListeningSocket(channel, address, plain, serves);
        } catch (IOException e) {
            throw new IOException(
                    "Failed to bind to address " + address + ": " + e.getMessage(), e);
        }
    }

    private static ServerChannel withEpoll(SocketAddress address) throws IOException {
        if (address instanceof DomainSocketAddress file) {
            removeStale(Path.of(file.path()));
            return new EpollServerDomainSocketChannel(listen(Socket.newSocketDomain(), address));
        }
        return new EpollServerSocketChannel(listen(Socket.newSocketStream(), address));
    }

    /// Makes a socket listen, and returns its file descriptor.
    private static int listen(Socket socket, SocketAddress address) throws IOException {
        try {
            socket.setReuseAddress(true);
            socket.bind(address);
            socket.listen(NetUtil.SOMAXCONN);
            return socket.intValue();
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    private static ServerChannel withNio(SocketAddress address) throws IOException {
        if (address instanceof DomainSocketAddress) {
            throw new IOException(
                    "Unix sockets need epoll, which is not available on this system",
                    Epoll.unavailabilityCause());
        }
        ServerSocketChannel socket = ServerSocketChannel.open();
        try {
            socket.setOption(StandardSocketOptions.SO_REUSEADDR, true);
            return new NioServerSocketChannel(socket.bind(address, NetUtil.SOMAXCONN));
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /// Removes the socket that a killed process left behind, or an empty file in its place.
    private static void removeStale(Path file) throws IOException {
        if (!Files.exists(file)) {
            return;
        }
        if (Files.isDirectory(file) || Files.size(file) > 0) {
            throw new IOException(
                    "the path of the Unix socket is taken by a file or directory. Remove it, or choose another path.");
        }
        try (SocketChannel probe = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            // A blocking connect would wait while the listener's backlog is full.
            probe.configureBlocking(false);
            boolean _ = probe.connect(UnixDomainSocketAddress.of(file));
        } catch (ConnectException nobodyListens) {
            Files.delete(file);
            return;
        }
        throw new IOException("Address already in use");
    }

    /// Returns the socket that accepted a connection.
    static ListeningSocket of(Channel connection) {
        return Objects.requireNonNull(connection.parent().attr(OF_CHANNEL).get());
    }

    /// Returns the bound address, with the port that the operating system chose if it was 0.
    public SocketAddress address() {
        return address;
    }

    boolean isPlain() {
        return plain;
    }

    Serves serves() {
        return serves;
    }

    /// Returns the channel for gRPC's server. When the server binds it, it starts to accept instead.
    ServerChannel handOver() {
        channel.attr(OF_CHANNEL).set(this);
        channel.closeFuture().addListener(closed -> removeFile());
        channel.pipeline()
                .addFirst(
                        new ChannelDuplexHandler() {
                            @Override
                            public void bind(
                                    ChannelHandlerContext ctx,
                                    SocketAddress local,
                                    ChannelPromise promise) {
                                channel.config().setAutoRead(true);
                                promise.trySuccess();
                            }

                            @Override
                            public void channelRead(ChannelHandlerContext ctx, Object message) {
                                if (message instanceof Channel accepted) {
                                    // A Unix socket has no such option, and ignores it.
                                    boolean _ =
                                            accepted.config()
                                                    .setOption(ChannelOption.SO_KEEPALIVE, true);
                                }
                                ctx.fireChannelRead(message);
                            }
                        });
        return channel;
    }

    private void removeFile() {
        try {
            if (address instanceof DomainSocketAddress file) {
                Files.deleteIfExists(Path.of(file.path()));
            }
        } catch (IOException e) {
            LOG.warn(
                    "could not delete the socket file {}, which the next start will replace: {}"
                            + " (no action is needed)",
                    address,
                    e.toString());
        }
    }

    /// Closes the socket and resets the connections that wait in its backlog.
    @Override
    public void close() {
        if (channel.isRegistered()) {
            var _ = channel.close();
        } else if (channel.isOpen()) {
            channel.unsafe().closeForcibly();
            removeFile();
        }
    }
}
