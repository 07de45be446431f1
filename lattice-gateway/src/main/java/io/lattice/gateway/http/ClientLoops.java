package io.lattice.gateway.http;

import io.grpc.netty.NettyServerBuilder;
import io.lattice.gateway.connections.ConnectionCount;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.ThreadFactory;

/// The event loops of the client port. Without these gRPC would serve it by those that the Raft port and the connections between
/// the nodes have: a client's request may wait for a lock of Ratis whose holder waits for votes, which then must not come on the
/// same loop.
///
/// @param acceptor takes connections, also while the others wait
record ClientLoops(EventLoopGroup acceptor, EventLoopGroup connections) {
    /// Has the listener use loops of its own, to be shut down once it has ended.
    ///
    /// @param count admits the connections
    static ClientLoops install(NettyServerBuilder builder, ConnectionCount count) {
        boolean epoll = Epoll.isAvailable();
        IoHandlerFactory io = epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
        ClientLoops loops =
                new ClientLoops(
                        new MultiThreadIoEventLoopGroup(1, threads("lattice-client-accept"), io),
                        new MultiThreadIoEventLoopGroup(threads("lattice-client-port"), io));
        builder.bossEventLoopGroup(loops.acceptor)
                .workerEventLoopGroup(loops.connections)
                .channelFactory(() -> {
                    ServerChannel listener =
                            epoll ? new EpollServerSocketChannel() : new NioServerSocketChannel();
                    listener.pipeline().addFirst(new Admission(count));
                    return listener;
                });
        return loops;
    }

    /// Closes surplus connections on the thread that accepts them. In the queue of a busy event loop they
    /// would use up the files that the log and the store need.
    private static final class Admission extends ChannelInboundHandlerAdapter {
        private final ConnectionCount count;

        Admission(ConnectionCount count) {
            this.count = count;
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            if (message instanceof Channel accepted && !count.enter(accepted)) {
                // It has no event loop yet.
                accepted.unsafe().closeForcibly();
            } else {
                ctx.fireChannelRead(message);
            }
        }
    }

    private static ThreadFactory threads(String name) {
        return new DefaultThreadFactory(name, true);
    }

    /// Ends them later, once they have had nothing to do for a while.
    void shutdown() {
        var _ = acceptor.shutdownGracefully();
        var _ = connections.shutdownGracefully();
    }
}
