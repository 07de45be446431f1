package io.lattice.gateway.http;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Status;
import io.lattice.gateway.admission.RequestMemory;
import io.lattice.gateway.admission.TenantAdmission;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketFrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocketServerHandshakerFactory;
import io.netty.handler.codec.http.websocketx.WebSocketVersion;
import io.netty.util.ReferenceCountUtil;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.List;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Handles a connection that was upgraded to a WebSocket for a JSON gateway call with a stream of
/// requests, such as Watch. Inbound messages are the requests, and outbound messages are the
/// responses. As in etcd's gateway, the call ends when the WebSocket closes.
///
/// Confined to the connection's event loop.
final class WebSocketStream extends TakenConnection {
    static final HttpReply FOREIGN =
            HttpReply.text(
                    HttpResponseStatus.FORBIDDEN,
                    "cross-origin WebSocket requests are refused over TLS, because the page could use the browser's client certificate. Send no Origin header, or one that matches the Host header.\n");

    private static final Logger LOG = LoggerFactory.getLogger(WebSocketStream.class);

    /// The subprotocol name with which browsers send a token. They expect it in the handshake
    /// response.
    private static final String TOKEN_PROTOCOL = "Bearer";

    private static final int UNCLAIMED_BYTES_MAX = 4 << 10;

    /// Message fragments that the exchange has not requested yet. Reading pauses while there are
    /// any.
    private final Queue<ByteBuf> ahead = new ArrayDeque<>();

    /// The memory claimed for the frame that the decoder is buffering and for the fragments in
    /// `ahead`.
    private final RequestMemory.Claim memory;

    private final Deadline frameDeadline = new Deadline();
    private long bufferedBytes;
    private long aheadBytes;

    private @Nullable HttpExchange exchange;
    private boolean asked;

    private WebSocketStream(
            ClientPort.Connections port,
            Channel channel,
            Attributes attributes,
            @Nullable String namedTenant) {
        super(port, channel, attributes);
        this.memory = RequestMemory.claim(attributes, namedTenant);
    }

    /// Returns whether a request is a WebSocket handshake for a call with a stream of requests.
    ///
    /// @throws IllegalArgumentException as [HttpExchange#target]
    static boolean isWanted(Endpoints endpoints, HttpRequest request) {
        HttpHeaders headers = request.headers();
        return HttpMethod.GET.equals(request.method())
                && headers.containsValue(HttpHeaderNames.UPGRADE, HttpHeaderValues.WEBSOCKET, true)
                && headers.containsValue(HttpHeaderNames.CONNECTION, HttpHeaderValues.UPGRADE, true)
                && headers.contains(HttpHeaderNames.SEC_WEBSOCKET_KEY)
                && WebSocketVersion.V13
                        .toHttpHeaderValue()
                        .equals(headers.get(HttpHeaderNames.SEC_WEBSOCKET_VERSION))
                && endpoints.streamsRequests(HttpMethod.POST, request.uri());
    }

    /// Returns whether the handshake is a cross-origin request over TLS. A browser would present
    /// its user's client certificate and let the foreign page read the responses, which it does for
    /// no other kind of request.
    static boolean isForeign(HttpRequest request, Attributes attributes) {
        String origin = request.headers().get(HttpHeaderNames.ORIGIN);
        return origin != null
                && attributes.get(Grpc.TRANSPORT_ATTR_SSL_SESSION) != null
                && !origin.equalsIgnoreCase(
                        "https://" + request.headers().get(HttpHeaderNames.HOST));
    }

    /// Replaces the connection's HTTP handler and responds to the handshake.
    static void install(
            ChannelHandlerContext http,
            ClientPort.Connections port,
            Attributes attributes,
            HttpRequest request) {
        Channel channel = http.channel();
        WebSocketStream stream =
                new WebSocketStream(
                        port,
                        channel,
                        attributes,
                        request.headers().get(TenantAdmission.TENANT.name()));
        http.pipeline().replace(http.handler(), null, stream);
        new WebSocketServerHandshakerFactory(null, TOKEN_PROTOCOL, false, port.limits().bodyBytes())
                .newHandshaker(request)
                .handshake(
                        channel,
                        new DefaultFullHttpRequest(
                                request.protocolVersion(),
                                request.method(),
                                request.uri(),
                                Unpooled.EMPTY_BUFFER,
                                request.headers(),
                                EmptyHttpHeaders.INSTANCE))
                .addListener(done -> {
                    if (done.isSuccess()) {
                        stream.begin(request);
                    } else {
                        LOG.debug("closing {}", channel, done.cause());
                        var _ = stream.ctx().close();
                    }
                });
    }

    private void begin(HttpRequest request) {
        ChannelHandlerContext decoder = ctx().pipeline().context(WebSocketFrameDecoder.class);
        if (decoder == null) {
            // The connection has closed.
            return;
        }
        ctx().pipeline().addBefore(decoder.name(), null, new FrameBytes());
        HttpExchange begun =
                new HttpExchange(this, HttpMethod.POST, request.uri(), withToken(request));
        exchange = begun;
        port().endpoints().serve(begun);
        ctx().read();
    }

    /// Returns the headers, with the token that follows [#TOKEN_PROTOCOL] in the subprotocol list
    /// copied to the Authorization header. A web page cannot set headers on a WebSocket.
    private static HttpHeaders withToken(HttpRequest request) {
        HttpHeaders headers = request.headers();
        List<String> protocols =
                headers.getAll(HttpHeaderNames.SEC_WEBSOCKET_PROTOCOL).stream()
                        .flatMap(named -> Stream.of(named.split(",")))
                        .map(String::strip)
                        .toList();
        if (protocols.size() < 2
                || !protocols.getFirst().equals(TOKEN_PROTOCOL)
                || headers.contains(HttpHeaderNames.AUTHORIZATION)) {
            return headers;
        }
        return headers.copy()
                .set(HttpHeaderNames.AUTHORIZATION, TOKEN_PROTOCOL + " " + protocols.get(1));
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        bufferedBytes = 0;
        frameDeadline.clear();
        try {
            switch (message) {
                case PingWebSocketFrame ping -> answer(ping);
                case CloseWebSocketFrame close ->
                        ctx.writeAndFlush(close.retain()).addListener(ChannelFutureListener.CLOSE);
                case PongWebSocketFrame _ -> LOG.trace("a pong from {}", channel());
                case WebSocketFrame part -> {
                    ahead.add(part.content().retain());
                    aheadBytes += part.content().readableBytes();
                    passLater();
                }
                default -> LOG.trace("the end of the handshake from {}", channel());
            }
        } finally {
            ReferenceCountUtil.release(message);
        }
    }

    /// Responds to a ping only while the channel is writable, so that pongs cannot pile up for a
    /// client that does not read.
    private void answer(PingWebSocketFrame ping) {
        if (isWritable()) {
            var _ = ctx().writeAndFlush(new PongWebSocketFrame(ping.content().retain()));
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        if (ahead.isEmpty()) {
            ctx.read();
        }
    }

    @Override
    public void more(HttpExchange asking) {
        asked = true;
        passLater();
    }

    /// Delivers the next fragment in a separate task, so that many messages at once cannot overflow
    /// the stack.
    private void passLater() {
        if (asked && !ahead.isEmpty()) {
            loop().execute(this::pass);
        }
    }

    private void pass() {
        HttpExchange current = exchange;
        if (!asked || current == null || ahead.isEmpty()) {
            return;
        }
        asked = false;
        ByteBuf part = ahead.remove();
        aheadBytes -= part.readableBytes();
        claimMemory();
        try {
            current.watcher().piece(part);
        } finally {
            part.release();
        }
        if (ahead.isEmpty()) {
            ctx().read();
        }
    }

    @Override
    public void reply(HttpExchange answered, HttpReply reply) {
        if (answered == exchange) {
            send(Unpooled.wrappedBuffer(reply.body().asReadOnlyByteBuffer()));
            finish(answered);
        }
    }

    @Override
    public void begin(
            HttpExchange answered,
            HttpResponseStatus status,
            String contentType,
            OptionalLong bodyBytes) {
        // The handshake response already carried the headers.
    }

    /// Sends one line as a text message.
    ///
    /// @param bytes the line including its newline, which is not sent
    @Override
    public void chunk(HttpExchange answered, byte[] bytes) {
        if (answered == exchange) {
            send(Unpooled.wrappedBuffer(bytes, 0, bytes.length - 1));
        }
    }

    private void send(ByteBuf text) {
        var _ = ctx().writeAndFlush(new TextWebSocketFrame(text));
    }

    @Override
    public void end(HttpExchange answered) {
        if (answered == exchange) {
            finish(answered);
        }
    }

    @Override
    public void breakOff(HttpExchange answered) {
        if (exchange == null || answered == exchange) {
            var _ = ctx().close();
        }
    }

    private void finish(HttpExchange answered) {
        exchange = null;
        ctx().writeAndFlush(new CloseWebSocketFrame(WebSocketCloseStatus.NORMAL_CLOSURE))
                .addListener(written -> answered.watcher().left())
                .addListener(ChannelFutureListener.CLOSE);
    }

    @Override
    boolean finishes() {
        return exchange != null;
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (exchange != null && isWritable()) {
            exchange.watcher().writable();
        }
        ctx.fireChannelWritabilityChanged();
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        frameDeadline.clear();
        memory.release();
        ahead.forEach(ReferenceCountUtil::release);
        ahead.clear();
        HttpExchange left = exchange;
        exchange = null;
        if (left != null) {
            left.watcher().gone();
        }
        ctx.fireChannelInactive();
    }

    /// Claims memory for the buffered frames, or closes the connection at once, which frees them.
    private void claimMemory() {
        long bytes = bufferedBytes + aheadBytes;
        boolean counts = bytes > UNCLAIMED_BYTES_MAX && channel().isActive();
        Status full = memory.resize(counts ? bytes : 0);
        if (full != null) {
            HttpExchange current = exchange;
            if (current != null) {
                send(
                        Unpooled.wrappedBuffer(
                                JsonStatus.streamError(full).getBytes(StandardCharsets.UTF_8)));
            }
            var _ = ctx().close();
        }
    }

    /// A handler in front of the decoder that applies the memory limit and timeout to incomplete
    /// frames. The decoder emits a frame only when it is complete.
    private final class FrameBytes extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            bufferedBytes += message instanceof ByteBuf bytes ? bytes.readableBytes() : 0;
            ctx.fireChannelRead(message);
            claimMemory();
            if (bufferedBytes > UNCLAIMED_BYTES_MAX && !frameDeadline.isSet()) {
                frameDeadline.set(
                        loop(),
                        limits().body(),
                        () -> {
                            var _ = ctx().close();
                        });
            }
        }
    }
}
