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
import java.util.OptionalLong;
import java.util.Queue;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Handles one HTTP/1.1 connection. It passes requests to the HTTP endpoints one at a time,
/// enforces their time and size limits, and writes the responses. A JSON gateway call is dispatched
/// as soon as its headers arrive and receives each piece of the body on demand. The body of any
/// other request is discarded.
///
/// Confined to the connection's event loop. While a response is in flight, at most one piece of the
/// next request is read, which is enough to detect a disconnect.
final class HttpConnection extends TakenConnection {
    private static final Logger LOG = LoggerFactory.getLogger(HttpConnection.class);

    /// The memory claimed for the headers of the current request.
    private final RequestMemory.Claim memory;

    /// The size of the headers that are still arriving.
    private long headBytes;

    /// Whether the codec is waiting for the rest of a request's headers, or for the next request.
    private boolean inHead = true;

    private long discardedBytes;

    /// Objects that have been decoded but not processed yet.
    private final Queue<HttpObject> ahead = new ArrayDeque<>();

    private @Nullable HttpRequest head;
    private @Nullable HttpExchange exchange;
    private final Deadline deadline = new Deadline();

    /// The HTTP version of the current request, which its response uses too.
    private HttpVersion version = HttpVersion.HTTP_1_1;

    private boolean keepAlive;
    private boolean idle;
    private boolean closing;

    /// Whether a task to process the next queued object is scheduled.
    private boolean taking;

    /// Whether a request was refused before dispatch. All further input is discarded.
    private boolean refused;

    /// Whether the next request is waiting because the client is not reading its responses.
    private boolean stalled;

    /// Whether the body of an already dispatched request is still arriving. If its exchange has
    /// ended, the rest is discarded.
    private boolean inPieces;

    /// The exchange has asked for a piece.
    private boolean asked;

    private HttpConnection(ClientPort.Connections port, Channel channel, Attributes attributes) {
        super(port, channel, attributes);
        this.memory = RequestMemory.claim(attributes, null);
    }

    /// Replaces the initial handler with the HTTP/1.1 handlers, which receive the bytes read so
    /// far.
    static void install(
            ChannelHandlerContext entrance,
            ClientPort.Connections port,
            @Nullable SSLSession session) {
        Channel channel = entrance.channel();
        GrpcTransport.release(channel);
        // Turn auto-read off before adding the handlers, which request each read themselves.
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

    /// Requests one more read. Repeated requests before that read have no further effect.
    private void read() {
        ctx().read();
    }

    /// Processes the next queued object, or reads if there is none.
    private void readOn() {
        if (ahead.isEmpty()) {
            read();
        } else if (!taking) {
            taking = true;
            // Use a task, so that many pipelined requests cannot overflow the stack.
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

    /// Claims memory for request headers, or refuses the request and returns false.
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

    /// Passes a piece of the body to a request that has already been dispatched.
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
                // Keep reading to detect a disconnect.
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

    /// Responds with an error to a request that was not dispatched, and waits for the client to
    /// close. Closing at once would reset the connection if the client is still sending, and the
    /// client could lose the response.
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
            // Keep reading to detect a disconnect.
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
        // The client must not send anything before the handshake response.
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
    public void begin(
            HttpExchange answered,
            HttpResponseStatus status,
            String contentType,
            OptionalLong bodyBytes) {
        if (answered != exchange) {
            return;
        }
        HttpResponse response = new DefaultHttpResponse(version, status);
        HttpReply.headers(contentType).forEach(response.headers()::set);
        answered.extraHeaders().forEach(response.headers()::set);
        if (bodyBytes.isPresent()) {
            HttpUtil.setContentLength(response, bodyBytes.getAsLong());
        } else if (version.isKeepAliveDefault()) {
            HttpUtil.setTransferEncodingChunked(response, true);
        } else {
            // HTTP/1.0 has no chunked encoding, so closing the connection ends the body.
            keepAlive = false;
        }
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
            // The client is still sending the body, which must be discarded.
            closeAfter(port().limits().handshake());
            readOn();
            return;
        }
        ready();
    }

    /// Prepares for the next request, or closes the connection if it is not kept alive.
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

    /// A handler in front of the codec that applies the timeout and memory limit to incomplete
    /// request headers. The codec emits a request only when its headers are complete.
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
            // The codec keeps the headers both as bytes and as text.
            long size = message instanceof ByteBuf bytes && inHead ? 2L * bytes.readableBytes() : 0;
            headBytes += size;
            ctx.fireChannelRead(message);
            if (headBytes > 0 && exchange == null && !refused && !claim(headBytes)) {
                // Close the connection, or the codec would keep its buffered bytes.
                var _ = ctx().close();
            }
        }
    }
}
