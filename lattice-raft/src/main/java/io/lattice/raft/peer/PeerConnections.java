package io.lattice.raft.peer;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.lattice.raft.connections.ReportingAllocator;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslContext;
import io.netty.util.AsciiString;
import org.jspecify.annotations.Nullable;

/// Sets up incoming connections on the Raft port. It delegates to gRPC's own protocol negotiator,
/// and installs a buffer allocator that reports when memory runs out.
///
/// Runs on the event loops of the port.
final class PeerConnections implements ProtocolNegotiator {
    private final ProtocolNegotiator grpc;

    /// Creates the negotiator.
    ///
    /// @param tls the server's TLS context; null for plain text
    PeerConnections(@Nullable SslContext tls) {
        this.grpc =
                tls == null
                        ? InternalProtocolNegotiators.serverPlaintext()
                        : InternalProtocolNegotiators.serverTls(tls);
    }

    @Override
    public AsciiString scheme() {
        return grpc.scheme();
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler http2) {
        return new Entrance(grpc.newHandler(http2));
    }

    @Override
    public void close() {
        grpc.close();
    }

    private static final class Entrance extends ChannelInboundHandlerAdapter {
        private final ChannelHandler next;

        Entrance(ChannelHandler next) {
            this.next = next;
        }

        @Override
        public void handlerAdded(ChannelHandlerContext ctx) {

            ctx.channel().config().setAllocator(new ReportingAllocator(ctx.alloc()));
            ctx.pipeline().replace(this, null, next);
        }
    }
}
