package io.lattice.gateway.http;

import io.grpc.Attributes;
import io.grpc.Status;
import io.lattice.gateway.admission.RequestMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A connection that speaks HTTP/1.1: hands requests to the port's endpoints, one at a time and each
/// within its time and size, and writes their responses. A call gets its request with the head, and
/// each piece of the body when it asks. The body of any other request is discarded.
///
/// Belongs to the connection's event loop. While an answer is under way at most one piece of the next request is read, which is
/// enough to see the client go.
final class HttpConnection extends TakenConnection {
    private static final Logger LOG = LoggerFactory.getLogger(HttpConnection.class);

    /// For the head of the current request.
    private final RequestMemory.Claim memory;

    /// The size of a head that is still arriving.
    private long headBytes;

    /// Whether the codec is waiting for the rest of a head, or for the next one.
    private boolean inHead = true;

    private long discardedBytes;

    /// Read, and not looked at yet.
    private final Queue<HttpObject> ahead = new ArrayDeque<>();

    private @Nullable HttpRequest head;
    private @Nullable HttpExchange exchange;
    private final Deadline deadline = new Deadline();

    /// In which the client's request came, and its answer goes.
    private HttpVersion version = HttpVersion.HTTP_1_1;

    private boolean keepAlive;
    private boolean idle;
    private boolean closing;

    /// A task that takes the next of what was read is under way.
    private boolean taking;

    /// Something that never became a request was answered: the rest of it is thrown away.
    private boolean refused;

    /// The client doesn't take its answers: the next request waits.
    private boolean stalled;

    /// The body of a request that is answered from its head on isn't complete. Without an exchange the rest is thrown away.
    private boolean inPieces;

    /// The exchange has asked for a piece.
    private boolean asked;

    private HttpConnection(ClientPort.Connections port, Channel channel, Attributes attributes) {
        super(port, channel, attributes);
        this.memory = RequestMemory.claim(attributes, null);
    }

    /// Ends the entrance: puts HTTP/1.1 into its place, and what the entrance has read goes there.
    static void install(
            ChannelHandlerContext entrance,
            ClientPort.Connections port,
            @Nullable SSLSession session) {
        Channel channel = entrance.channel();
        GrpcTransport.release(channel);
        // Before the handlers are there: they ask for each piece.
        channel.config().setAutoRead(false);
        HttpConnection connection =
                new HttpConnection(
                        port, channel, port.ready(GrpcTransport.attributes(channel, session)));
        channel.closeFuture().addListener(closed -> port.terminated(connection.attributes()));
        channel.closeFuture().addListener(closed -> connection.memory.release());
        String name = entrance.name();
        ChannelPipeline pipeline = entrance.pipeline();
        pipeline.addAfter(name, null, connection);
        pipeline.addAfter(
                name,
                null,
                new HttpServerCodec(
                        new HttpDecoderConfig()
                                .setHeadersFactory(new BoundedHeaders())
                                .setTrailersFactory(new BoundedHeaders())
                                .setMaxInitialLineLength(Limits.HEAD_BYTES_MAX)
                                .setMaxHeaderSize(Limits.HEAD_BYTES_MAX)));
        pipeline.addAfter(name, null, connection.new FirstBytes());
        connection.closeAfter(port.limits().handshake());
        pipeline.remove(entrance.handler());
        connection.read();
    }

    /// Has the channel read once more; asking twice asks once.
    private void read() {
        ctx().read();
    }

    /// Goes on with what was read already, or reads.
    private void readOn() {
        if (ahead.isEmpty()) {
            read();
        } else if (!taking) {
            taking = true;
            // Later: a client that sends many requests at once must not deepen the stack.
            loop().execute(this::takeAhead);
        }
    }

    private void takeAhead() {
        taking = false;
        HttpObject piece = ahead.poll();
        if (piece != null) {
            take(piece);
        }
    }

    private void closeAfter(Duration time) {
        deadline.set(
                loop(),
                time,
                () -> {
                    LOG.debug("too slow or idle: closing {}", channel());
                    var _ = ctx().close();
                });
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (!(message instanceof HttpObject piece)) {
            ReferenceCountUtil.release(message);
            return;
        }
        inHead = piece instanceof LastHttpContent;
        headBytes = 0;
        if (refused) {
            ReferenceCountUtil.release(piece);
            read();
        } else if (mustWait()) {
            // One read brings several pieces.
            ahead.add(piece);
        } else {
            take(piece);
        }
    }

    private boolean mustWait() {
        boolean wanted = exchange == null || (inPieces && asked);
        return !wanted || stalled || taking || !ahead.isEmpty();
    }

    private void take(HttpObject piece) {
        try {
            if (refused) {
                readOn();
                return;
            }
            if (piece.decoderResult().isFailure()) {
                unreadable(piece.decoderResult().cause());
                return;
            }
            if (inPieces && piece instanceof HttpContent content) {
                pass(content);
                return;
            }
            if (piece instanceof HttpRequest request) {
                begin(request);
            }
            if (piece instanceof HttpContent content && head != null) {
                discard(content.content());
            }
            if (piece instanceof LastHttpContent && head != null) {
                dispatch(head);
            } else if (exchange == null) {
                readOn();
            }
        } finally {
            ReferenceCountUtil.release(piece);
        }
    }

    private void unreadable(Throwable cause) {
        if (inPieces) {
            // Where the body ends can't be known any more.
            LOG.debug("closing {}", channel(), cause);
            var _ = ctx().close();
        } else {
            refuse(HttpReply.unreadable(cause));
        }
    }

    private void begin(HttpRequest request) {
        idle = false;
        keepAlive = HttpUtil.isKeepAlive(request);
        boolean old = request.protocolVersion().compareTo(HttpVersion.HTTP_1_1) < 0;
        version = old ? HttpVersion.HTTP_1_0 : HttpVersion.HTTP_1_1;
        discardedBytes = 0;
        if (!claim(request.uri().length() + HeadSize.of(request.headers()))) {
            return;
        }
        boolean early;
        boolean endless;
        try {
            early = port().endpoints().takesPieces(request.method(), request.uri());
            endless = port().endpoints().streamsRequests(request.method(), request.uri());
        } catch (IllegalArgumentException e) {
            refuse(HttpReply.unreadable(e));
            return;
        }
        if (!endless && HttpUtil.getContentLength(request, 0L) > port().limits().bodyBytes()) {
            refuse(RequestBody.tooLarge(port().limits().bodyBytes()));
            return;
        }
        if (HttpUtil.is100ContinueExpected(request)) {
            var _ =
                    ctx().writeAndFlush(
                                    new DefaultFullHttpResponse(
                                            HttpVersion.HTTP_1_1,
                                            HttpResponseStatus.CONTINUE,
                                            Unpooled.EMPTY_BUFFER));
        }
        if (endless) {
            deadline.clear();
        } else {
            closeAfter(port().limits().body());
        }
        if (early) {
            inPieces = true;
            asked = false;
            exchange = new HttpExchange(this, request.method(), request.uri(), request.headers());
            port().endpoints().serve(exchange);
        } else {
            head = request;
        }
    }

    /// Claims memory for a head, or refuses the request and returns false.
    private boolean claim(long bytes) {
        Status full = channel().isActive() ? memory.resize(HeadSize.counted(bytes)) : null;
        if (full != null) {
            refuse(JsonStatus.reply(full));
        }
        return full == null;
    }

    private void discard(ByteBuf content) {
        discardedBytes += content.readableBytes();
        if (discardedBytes > port().limits().bodyBytes()) {
            refuse(RequestBody.tooLarge(port().limits().bodyBytes()));
        }
    }

    /// A piece of the body of a request that is answered already.
    private void pass(HttpContent content) {
        HttpExchange current = exchange;
        boolean last = content instanceof LastHttpContent;
        inPieces = !last;
        if (current == null) {
            if (last) {
                ready();
            } else {
                readOn();
            }
            return;
        }
        if (last) {
            deadline.clear();
        }
        if (content.content().isReadable()) {
            asked = false;
            current.watcher().piece(content.content());
        }
        if (last) {
            current.watcher().bodyEnd();
            if (current == exchange && ahead.isEmpty()) {
                // So that the client's going away shows.
                read();
            }
        } else if (asked) {
            readOn();
        }
    }

    @Override
    public void more(HttpExchange asking) {
        if (asking == exchange && inPieces && !asked) {
            asked = true;
            readOn();
        }
    }

    /// Answers something that never became a request. The client is to close: closing at once would reset a connection whose
    /// client still sends, and could take the answer away from it.
    private void refuse(HttpReply reply) {
        head = null;
        closing = true;
        refused = true;
        FullHttpResponse response = reply.inHttp1(HttpVersion.HTTP_1_1);
        HttpUtil.setKeepAlive(response, false);
        var _ = ctx().writeAndFlush(response);
        closeAfter(port().limits().handshake());
        read();
    }

    private void dispatch(HttpRequest request) {
        head = null;
        deadline.clear();
        HttpExchange begun;
        try {
            if (WebSocketStream.isWanted(port().endpoints(), request)) {
                toWebSocket(request);
                return;
            }
            begun = new HttpExchange(this, request.method(), request.uri(), request.headers());
        } catch (IllegalArgumentException e) {
            refuse(HttpReply.unreadable(e));
            return;
        }
        exchange = begun;
        if (ahead.isEmpty()) {
            // So that the client's going away shows.
            read();
        }
        port().endpoints().serve(begun);
    }

    private void toWebSocket(HttpRequest request) {
        if (WebSocketStream.isForeign(request, attributes())) {
            refuse(WebSocketStream.FOREIGN);
            return;
        }
        HttpReply refusal = port().endpoints().refusal(request.headers(), attributes());
        if (refusal != null) {
            refuse(refusal);
            return;
        }
        // Nothing may come before the answer.
        dropAhead();
        ctx().pipeline().remove(FirstBytes.class);
        WebSocketStream.install(ctx(), port(), attributes(), request);
    }

    private void dropAhead() {
        ahead.forEach(ReferenceCountUtil::release);
        ahead.clear();
    }

    @Override
    public void reply(HttpExchange answered, HttpReply reply) {
        if (answered != exchange) {
            return;
        }
        FullHttpResponse response = reply.inHttp1(version);
        answered.extraHeaders().forEach(response.headers()::set);
        HttpUtil.setKeepAlive(response, stays());
        ctx().writeAndFlush(response).addListener(written -> answered.watcher().left());
        next();
    }

    @Override
    public void begin(HttpExchange answered, HttpResponseStatus status, String contentType) {
        if (answered != exchange) {
            return;
        }
        HttpResponse response = new DefaultHttpResponse(version, status);
        HttpReply.headers(contentType).forEach(response.headers()::set);
        answered.extraHeaders().forEach(response.headers()::set);
        boolean chunked = version.isKeepAliveDefault();
        HttpUtil.setTransferEncodingChunked(response, chunked);
        // HTTP/1.0 has no chunks: the end of the connection is that of the body.
        keepAlive &= chunked;
        HttpUtil.setKeepAlive(response, stays());
        var _ = ctx().write(response);
    }

    @Override
    public void chunk(HttpExchange answered, byte[] bytes) {
        if (answered == exchange) {
            var _ = ctx().writeAndFlush(new DefaultHttpContent(Unpooled.wrappedBuffer(bytes)));
        }
    }

    @Override
    public void end(HttpExchange answered) {
        if (answered == exchange) {
            ctx().writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT)
                    .addListener(written -> answered.watcher().left());
            next();
        }
    }

    @Override
    public void breakOff(HttpExchange answered) {
        if (exchange == null || answered == exchange) {
            var _ = ctx().close();
        }
    }

    private boolean stays() {
        return keepAlive && !closing && !port().stopping();
    }

    private void next() {
        exchange = null;
        if (inPieces) {
            // What the client still sends isn't a request.
            closeAfter(port().limits().handshake());
            readOn();
            return;
        }
        ready();
    }

    /// For the next request.
    private void ready() {
        if (!stays()) {
            closing = true;
            ctx().writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
            return;
        }
        idle = true;
        memory.release();
        closeAfter(port().limits().idle());
        stalled = !channel().isWritable();
        if (!stalled) {
            readOn();
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (exchange != null && channel().isWritable()) {
            exchange.watcher().writable();
        } else if (stalled && channel().isWritable()) {
            stalled = false;
            readOn();
        }
        ctx.fireChannelWritabilityChanged();
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        deadline.clear();
        dropAhead();
        HttpExchange left = exchange;
        exchange = null;
        if (left != null) {
            left.watcher().gone();
        }
        ctx.fireChannelInactive();
    }

    @Override
    boolean finishes() {
        closing = true;
        return exchange != null;
    }

    /// Before the codec, which shows a request only when its head is complete: a head that has begun has to end in time.
    private final class FirstBytes extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            if (idle) {
                idle = false;
                closeAfter(port().limits().handshake());
            }
            if (refused) {
                ReferenceCountUtil.release(message);
                read();
                return;
            }
            // The codec keeps a head both as bytes and as text.
            long size = message instanceof ByteBuf bytes && inHead ? 2L * bytes.readableBytes() : 0;
            headBytes += size;
            ctx.fireChannelRead(message);
            if (headBytes > 0 && exchange == null && !refused && !claim(headBytes)) {
                // The codec would keep what it has.
                var _ = ctx().close();
            }
        }
    }
}
