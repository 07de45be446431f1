package io.lattice.raft.peer;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.ProtocolNegotiationEvent;
import io.lattice.raft.connections.FailedHandshakes;
import io.lattice.raft.connections.ReportingAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.AsciiString;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// Sets up incoming connections on the Raft port. It passes HTTP/2 to gRPC's own protocol
/// negotiator and HTTP/1 to [PeerHttp], and installs a buffer allocator that reports when memory
/// runs out.
///
/// Runs on the event loops of the port.
final class PeerConnections implements ProtocolNegotiator {

    /// "PRI ", with which HTTP/2 starts.
    private static final int PREFACE_START = 0x50524920;

    private final ProtocolNegotiator grpc;
    private final boolean secured;
    private final PeerGuard guard;
    private final Runnable accepted;
    private final Function<@Nullable SSLSession, PeerHttp> http;
    private final FailedHandshakes failedHandshakes = new FailedHandshakes("peer");

    /// Creates the negotiator.
    ///
    /// @param tls the server's TLS context; null for plain text
    /// @param http creates the handler of an HTTP/1 connection
    /// @param accepted runs for each connection, before its handshake
    PeerConnections(
            @Nullable SslContext tls,
            PeerGuard guard,
            Function<@Nullable SSLSession, PeerHttp> http,
            Runnable accepted) {
        this.guard = guard;
        this.accepted = accepted;
        this.http = http;
        this.secured = tls != null;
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
        accepted.run();
        return new Entrance(grpc.newHandler(http2));
    }

    @Override
    public void close() {
        grpc.close();
    }

    private final class Entrance extends ChannelInboundHandlerAdapter {
        private final ChannelHandler next;

        Entrance(ChannelHandler next) {
            this.next = next;
        }

        @Override
        public void handlerAdded(ChannelHandlerContext ctx) {

            ctx.channel().config().setAllocator(new ReportingAllocator(ctx.alloc()));
            ctx.pipeline()
                    .addBefore(ctx.name(), null, secured ? new TlsStart() : new PlainChoice());
            ctx.pipeline().replace(this, null, next);
        }
    }

    private void toHttp1(ChannelHandlerContext ctx, @Nullable SSLSession session) {
        ctx.pipeline()
                .addAfter(ctx.name(), null, http.apply(session))
                .addAfter(ctx.name(), null, new HttpServerCodec());
    }

    /// Puts [TlsChoice] behind the TLS handler, which gRPC has installed when the first bytes arrive.
    private final class TlsStart extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext ctx, Object bytes) {
            ChannelHandlerContext tls = ctx.pipeline().context(SslHandler.class);
            ctx.pipeline().addAfter(tls.name(), null, new TlsChoice((SslHandler) tls.handler()));
            ctx.pipeline().remove(this);
            ctx.fireChannelRead(bytes);
        }
    }

    /// Chooses the protocol by ALPN, once the handshake has verified the caller's certificate, and the
    /// guard has checked its address. Nothing more is read during that check.
    private final class TlsChoice extends ChannelInboundHandlerAdapter {
        private final SslHandler tls;

        /// What has arrived together with the end of the handshake.
        private final List<Object> early = new ArrayList<>();

        TlsChoice(SslHandler tls) {
            this.tls = tls;
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
            if (!(event instanceof SslHandshakeCompletionEvent handshake)) {
                ctx.fireUserEventTriggered(event);
                return;
            }
            if (!handshake.isSuccess()) {
                failedHandshakes.report(ctx.channel(), handshake.cause());
                ctx.fireUserEventTriggered(event);
                return;
            }
            CompletableFuture<Void> checked =
                    guard.checkAddress(ctx.channel(), tls.engine().getSession());
            if (checked.isDone()) {
                choose(ctx, event);
                return;
            }
            ctx.channel().config().setAutoRead(false);
            var _ = checked.thenRunAsync(() -> resume(ctx, event), ctx.executor());
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object bytes) {
            early.add(bytes);
        }

        @Override
        public void handlerRemoved(ChannelHandlerContext ctx) {
            if (!ctx.channel().isActive()) {
                early.forEach(ReferenceCountUtil::release);
            } else if (!early.isEmpty()) {
                early.forEach(ctx::fireChannelRead);
                ctx.fireChannelReadComplete();
            }
        }

        private void resume(ChannelHandlerContext ctx, Object event) {
            if (ctx.channel().isActive()) {
                choose(ctx, event);
                ctx.channel().config().setAutoRead(true);
            }
        }

        private void choose(ChannelHandlerContext ctx, Object event) {
            if (ApplicationProtocolNames.HTTP_2.equals(tls.applicationProtocol())) {
                ctx.fireUserEventTriggered(event);
            } else {
                toHttp1(ctx, tls.engine().getSession());
            }
            ctx.pipeline().remove(this);
        }
    }

    /// Chooses the protocol by the first bytes, and holds back the event that starts gRPC until then.
    private final class PlainChoice extends ByteToMessageDecoder {
        private @Nullable ProtocolNegotiationEvent start;

        @Override
        public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
            if (event instanceof ProtocolNegotiationEvent negotiation) {
                start = negotiation;
            } else {
                super.userEventTriggered(ctx, event);
            }
        }

        @Override
        protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
            if (in.readableBytes() < Integer.BYTES) {
                return;
            }
            // gRPC also gets what is neither protocol, such as TLS, and refuses it at once.
            int first = in.readerIndex();
            if (in.getInt(first) != PREFACE_START && AsciiString.isUpperCase(in.getByte(first))) {
                toHttp1(ctx, null);
            } else {
                ctx.fireUserEventTriggered(Objects.requireNonNull(start));
            }
            ctx.pipeline().remove(this);
        }
    }
}
