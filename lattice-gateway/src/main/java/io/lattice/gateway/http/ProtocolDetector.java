package io.lattice.gateway.http;

import io.grpc.Attributes;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.LoopTurns;
import io.lattice.gateway.security.PortTls;
import io.lattice.gateway.unary.UnaryCalls;
import io.lattice.gateway.unary.UnaryMethods;
import io.lattice.gateway.wire.ClientAddresses;
import io.lattice.gateway.wire.RoomyAllocator;
import io.lattice.gateway.wire.StreamWarnings;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The initial handler of a client connection. It performs the TLS handshake, detects HTTP/2 or
/// HTTP/1.1, and replaces itself with that protocol's handlers. With TLS, ALPN selects the
/// protocol. Without ALPN, and in plaintext, the first bytes decide: HTTP/2 starts with a preface
/// that no HTTP/1.1 request can start with.
///
/// Confined to the connection's event loop. A client that is too slow is disconnected by
/// [HttpConnection] or by gRPC's handshake timeout, which runs until HTTP/2 is set up.
final class ProtocolDetector extends ByteToMessageDecoder {
    private static final Logger LOG = LoggerFactory.getLogger(ProtocolDetector.class);

    private final ClientPort.Connections port;
    private final GrpcHttp2ConnectionHandler grpc;
    private @Nullable SslHandler tls;
    private boolean handshaken;

    ProtocolDetector(ClientPort.Connections port, GrpcHttp2ConnectionHandler grpc) {
        this.port = port;
        this.grpc = grpc;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {

        ctx.channel().config().setAllocator(new RoomyAllocator(ctx.alloc()));
        PortTls material = port.listeners().tlsOf(ctx.channel());
        if (material == null) {
            handshaken = true;
            return;
        }
        port.count().handshakeBegan(ctx.channel());
        tls = material.context().newHandler(ctx.alloc());
        tls.setHandshakeTimeout(port.limits().handshake().toMillis(), TimeUnit.MILLISECONDS);
        ctx.pipeline().addBefore(ctx.name(), null, tls);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
        if (event instanceof SslHandshakeCompletionEvent handshake && tls != null) {
            if (!handshake.isSuccess()) {
                port.failedHandshakes().report(ctx.channel(), handshake.cause());
                close(ctx, handshake.cause());
                return;
            }
            port.count().handshakeEnded(ctx.channel());
            if (!port.assign(ctx.channel(), tls.engine().getSession())) {
                var _ = ctx.close();
                return;
            }
            handshaken = true;
            String protocol = tls.applicationProtocol();
            if (ApplicationProtocolNames.HTTP_2.equals(protocol)) {
                toHttp2(ctx);
                return;
            }
            if (ApplicationProtocolNames.HTTP_1_1.equals(protocol)) {
                HttpConnection.install(ctx, port, session());
                return;
            }
        }
        super.userEventTriggered(ctx, event);
    }

    @Override
    protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
        if (!handshaken) {
            return;
        }
        ByteBuf preface = Http2CodecUtil.connectionPrefaceBuf();
        try {
            int seen = Math.min(in.readableBytes(), preface.readableBytes());
            for (int i = 0; i < seen; i++) {
                if (in.getByte(in.readerIndex() + i) != preface.getByte(i)) {
                    HttpConnection.install(ctx, port, session());
                    return;
                }
            }
            if (seen == preface.readableBytes()) {
                toHttp2(ctx);
            }
        } finally {
            preface.release();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        close(ctx, cause);
    }

    private static void close(ChannelHandlerContext ctx, Throwable cause) {
        if (cause instanceof NotSslRecordException
                || cause.getCause() instanceof NotSslRecordException) {
            // Do not log the exception: its message contains all bytes sent, including passwords.
            LOG.debug("closing {}: plain text on a port with TLS", ctx.channel());
        } else {
            LOG.debug("closing {}", ctx.channel(), cause);
        }
        var _ = ctx.close();
    }

    private void toHttp2(ChannelHandlerContext ctx) {
        SSLSession session = session();
        boolean servesGrpc =
                ListeningSocket.of(ctx.channel()).serves() != ListeningSocket.Serves.HTTP;
        Http2Requests requests = Http2Requests.install(port, grpc, session, servesGrpc);
        warnWhenFull(ctx.channel());
        UnaryMethods fastPath = port.fastPath();
        if (fastPath != null && servesGrpc) {
            UnaryCalls.install(fastPath, grpc);
        }
        ctx.pipeline().addBefore(ctx.name(), null, new PingAnswers(grpc.connection()));
        FairReads reads =
                new FairReads(LoopTurns.of(ctx.executor()), clientOf(grpc, ctx.channel()));
        GrpcTransport.toGrpc(ctx, reads, grpc, session, requests::controlOfCall);
    }

    /// Returns the supplier of a connection's client, which is known only by its host at first.
    private static Supplier<ClientId> clientOf(GrpcHttp2ConnectionHandler grpc, Channel channel) {
        return () -> {
            Attributes known = UnaryCalls.attributesOf(grpc);
            return known == null
                    ? ClientId.at("", ClientAddresses.of(GrpcTransport.attributes(channel, null)))
                    : ClientId.of(known);
        };
    }

    private void warnWhenFull(Channel channel) {
        int callsMax = port.listeners().rules().callsMax();
        Http2Connection connection = grpc.connection();
        StreamWarnings warnings = port.warnings();
        connection.addListener(
                new Http2ConnectionAdapter() {
                    @Override
                    public void onStreamActive(Http2Stream stream) {
                        if (connection.numActiveStreams() >= callsMax) {
                            warnings.connectionIsFull(
                                    ClientAddresses.of(GrpcTransport.attributes(channel, null)),
                                    callsMax);
                        }
                    }
                });
    }

    private @Nullable SSLSession session() {
        return tls == null ? null : tls.engine().getSession();
    }
}
