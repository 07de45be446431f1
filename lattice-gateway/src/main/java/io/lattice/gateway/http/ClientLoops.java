package io.lattice.gateway.http;

import io.grpc.netty.NettyServerBuilder;
import io.lattice.raft.connections.ConnectionCount;
import io.lattice.raft.connections.CountedListeners;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.nio.NioIoHandler;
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
        IoHandlerFactory io =
                Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
        ClientLoops loops =
                new ClientLoops(
                        new MultiThreadIoEventLoopGroup(1, threads("lattice-client-accept"), io),
                        new MultiThreadIoEventLoopGroup(threads("lattice-client-port"), io));
        builder.bossEventLoopGroup(loops.acceptor)
                .workerEventLoopGroup(loops.connections)
                .channelFactory(new CountedListeners(count));
        return loops;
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
