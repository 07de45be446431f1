package io.lattice.gateway.http;

import io.grpc.Attributes;
import io.grpc.Status;
import io.lattice.gateway.admission.RequestMemory;
import io.lattice.gateway.admission.TenantAdmission;
import io.lattice.gateway.wire.PromptResets;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Handles one HTTP/2 stream that carries a non-gRPC request, such as a JSON gateway call or a
/// health check. A misbehaving stream is reset without affecting the connection's other streams.
/// Confined to the connection's event loop.
///
/// At most one flow-control window of a JSON call's body is buffered here. The body of any other
/// request is discarded. The headers count against the [RequestMemory] while the stream is open.
final class Http2Request implements HttpStream {
    private static final Logger LOG = LoggerFactory.getLogger(Http2Request.class);

    /// The number of unsent response bytes at which the stream stops being writable. The same as in
    /// gRPC.
    private static final int UNSENT_BYTES_MAX = 32 << 10;

    private final Http2Requests requests;
    private final ChannelHandlerContext ctx;
    private final Http2Stream stream;
    private final HttpMethod method;
    private final String uri;
    private final Attributes attributes;
    private final RequestBody body;
    private final HttpHeaders headers;
    private final RequestMemory.Claim memory;
    private final long headBytes;
    private long discardedBytes;
    private @Nullable HttpExchange exchange;
    private final Deadline deadline = new Deadline();
    private boolean inPieces;
    private boolean asked;

    /// Whether the client has sent the whole request.
    private boolean complete;

    /// Whether the exchange has been notified of the end of the body.
    private boolean endTold;

    /// Whether the request was refused before an exchange was created.
    private boolean refused;

    private boolean gone;

    /// Changed on the event loop only.
    private volatile int unsentBytes;

    /// Creates the handler for a stream.
    ///
    /// @throws IllegalArgumentException if the headers cannot be converted to an HTTP/1.1 request
    Http2Request(
            Http2Requests requests,
            ChannelHandlerContext ctx,
            Http2Stream stream,
            Http2Headers head) {
        this.requests = requests;
        this.ctx = ctx;
        this.stream = stream;
        this.method = HttpMethod.valueOf(head.method().toString());
        this.uri = head.path().toString();
        this.attributes = requests.attributes(ctx);
        this.body = new RequestBody(ctx.alloc());
        this.headers = headers(head);
        this.memory = RequestMemory.claim(attributes, headers.get(TenantAdmission.TENANT.name()));
        this.headBytes = requests.countedBytes(head);
    }

    private static HttpHeaders headers(Http2Headers head) {
        HttpHeaders headers = new DefaultHttpHeaders();
        for (Map.Entry<CharSequence, CharSequence> header : head) {
            String name = header.getKey().toString();
            if (!name.startsWith(":")) {
                headers.add(name, header.getValue().toString());
            }
        }
        if (headers.contains(HttpHeaderNames.CONNECTION)) {
            throw new IllegalArgumentException(
                    "the request has a Connection header, which HTTP/2 forbids (the client or its proxy must stop sending that header; nothing needs doing on this node)");
        }
        if (head.authority() != null) {
            headers.set(HttpHeaderNames.HOST, head.authority().toString());
        }
        return headers;
    }

    @Override
    public EventLoop loop() {
        return ctx.channel().eventLoop();
    }

    @Override
    public Limits limits() {
        return requests.port().limits();
    }

    @Override
    public Attributes attributes() {
        return attributes;
    }

    @Override
    public boolean isWritable() {
        return unsentBytes < UNSENT_BYTES_MAX;
    }

    /// Starts handling the request once its headers have arrived.
    void begin(boolean end) {
        complete = end;
        if (!claimMemory()) {
            return;
        }
        boolean endless;
        try {
            inPieces = requests.port().endpoints().takesPieces(method, uri);
            endless = requests.port().endpoints().streamsRequests(method, uri);
        } catch (IllegalArgumentException e) {
            refuse(HttpReply.unreadable(e));
            return;
        }
        if (!end && headers.containsValue(HttpHeaderNames.EXPECT, "100-continue", true)) {
            Http2Headers goOn =
                    new DefaultHttp2Headers().status(HttpResponseStatus.CONTINUE.codeAsText());
            var _ =
                    watched(
                            requests.http2()
                                    .encoder()
                                    .writeHeaders(
                                            ctx, stream.id(), goOn, 0, false, ctx.newPromise()));
        }
        if (!end && !endless) {
            deadline.set(loop(), limits().body(), () -> reset(Http2Error.CANCEL));
        }
        if (inPieces) {
            exchange = new HttpExchange(this, method, uri, headers);
            requests.port().endpoints().serve(exchange);
        } else if (end) {
            serve();
        }
    }

    /// Handles a DATA frame of the body.
    ///
    /// @return the number of bytes consumed; the rest count against the stream's window until they
    ///     are consumed
    int data(ByteBuf data, boolean end) {
        int length = data.readableBytes();
        complete = end;
        if (!inPieces) {
            discard(length);
        } else if (exchange != null && !gone) {
            if (asked && body.size() == 0) {
                pass(data);
            } else {
                body.add(data);
                length = 0;
                var _ = claimMemory();
            }
        }
        if (end) {
            bodyEnd();
        }
        return length;
    }

    /// Claims memory for the buffered data, or resets the stream and returns false. An error
    /// response would keep the stream open for as long as the client does not read it.
    private boolean claimMemory() {
        Status full = gone ? null : memory.resize(headBytes + body.size());
        if (full != null) {
            reset(Http2Error.ENHANCE_YOUR_CALM);
        }
        return full == null;
    }

    private void discard(int length) {
        discardedBytes += length;
        if (!refused && !gone && discardedBytes > limits().bodyBytes()) {
            refuse(RequestBody.tooLarge(limits().bodyBytes()));
        }
    }

    private void pass(ByteBuf piece) {
        HttpExchange current = exchange;
        if (current != null && piece.isReadable()) {
            asked = false;
            current.watcher().piece(piece);
        }
    }

    @Override
    public void more(HttpExchange asking) {
        if (asking != exchange || !inPieces) {
            return;
        }
        asked = true;
        if (body.size() > 0) {
            byte[] piece = body.take();
            var _ = claimMemory();
            pass(Unpooled.wrappedBuffer(piece));
            taken(piece.length);
        }
        passEnd();
    }

    /// Returns consumed bytes to the stream's flow-control window.
    private void taken(int bytes) {
        if (gone) {
            return;
        }
        try {
            if (requests.http2().decoder().flowController().consumeBytes(stream, bytes)) {
                requests.http2().flush(ctx);
            }
        } catch (Http2Exception e) {
            LOG.warn(
                    "could not update the HTTP/2 flow-control window of a stream on connection {}. That call is reset, and the client can repeat it. No action is needed unless it happens often.",
                    ctx.channel(),
                    e);
            reset(Http2Error.INTERNAL_ERROR);
        }
    }

    /// Handles the end of the request body.
    void bodyEnd() {
        complete = true;
        deadline.clear();
        if (inPieces) {
            passEnd();
        } else if (!refused && !gone) {
            serve();
        }
    }

    private void passEnd() {
        HttpExchange current = exchange;
        if (complete && !endTold && body.size() == 0 && current != null) {
            endTold = true;
            current.watcher().bodyEnd();
        }
    }

    private void serve() {
        HttpExchange served;
        try {
            served = new HttpExchange(this, method, uri, headers);
        } catch (IllegalArgumentException e) {
            refuse(HttpReply.unreadable(e));
            return;
        }
        exchange = served;
        requests.port().endpoints().serve(served);
    }

    private void reset(Http2Error error) {
        if (!gone) {
            PromptResets.reset(requests.http2(), ctx, stream.id(), error);
            requests.http2().flush(ctx);
        }
    }

    /// Responds with an error before an exchange exists, and discards the rest of the request.
    private void refuse(HttpReply reply) {
        deadline.clear();
        refused = true;
        var _ = write(reply, Map.of());
    }

    @Override
    public void reply(HttpExchange answered, HttpReply reply) {
        if (answered == exchange) {
            write(reply, answered.extraHeaders()).addListener(written -> answered.watcher().left());
        }
    }

    private ChannelFuture write(HttpReply reply, Map<String, String> extraHeaders) {
        exchange = null;
        Http2Headers head = new DefaultHttp2Headers().status(reply.status().codeAsText());
        reply.headers().forEach(head::set);
        extraHeaders.forEach(head::set);
        boolean bare = reply.body().isEmpty() || method.equals(HttpMethod.HEAD);
        ChannelFuture last = head(head, bare);
        if (!bare) {
            last =
                    write(
                            Unpooled.wrappedBuffer(reply.body().asReadOnlyByteBuffer()),
                            reply.body().size(),
                            true);
        }
        finish(last);
        return last;
    }

    private ChannelFuture head(Http2Headers head, boolean end) {
        return watched(
                requests.http2()
                        .encoder()
                        .writeHeaders(ctx, stream.id(), head, 0, end, ctx.newPromise()));
    }

    private ChannelFuture write(ByteBuf bytes, int length, boolean end) {
        unsent(length);
        ChannelFuture written =
                requests.http2()
                        .encoder()
                        .writeData(ctx, stream.id(), bytes, 0, end, ctx.newPromise());
        written.addListener(done -> unsent(-length));
        return watched(written);
    }

    /// Logs a failed write. Writes fail when the stream has closed, which is reported separately.
    private ChannelFuture watched(ChannelFuture written) {
        written.addListener(done -> {
            if (!done.isSuccess()) {
                LOG.debug("not written to {}", ctx.channel(), done.cause());
            }
        });
        return written;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // by the event loop only
    private void unsent(int bytes) {
        boolean full = !isWritable();
        unsentBytes += bytes;
        HttpExchange current = exchange;
        if (full && isWritable() && current != null) {
            current.watcher().writable();
        }
    }

    @Override
    public void begin(
            HttpExchange answered,
            HttpResponseStatus status,
            String contentType,
            OptionalLong bodyBytes) {
        if (answered == exchange) {
            Http2Headers head = new DefaultHttp2Headers().status(status.codeAsText());
            HttpReply.headers(contentType).forEach(head::set);
            bodyBytes.ifPresent(bytes -> head.setLong("content-length", bytes));
            answered.extraHeaders().forEach(head::set);
            var _ = head(head, false);
        }
    }

    @Override
    public void chunk(HttpExchange answered, byte[] bytes) {
        if (answered == exchange) {
            var _ = write(Unpooled.wrappedBuffer(bytes), bytes.length, false);
            requests.http2().flush(ctx);
        }
    }

    @Override
    public void end(HttpExchange answered) {
        if (answered == exchange) {
            exchange = null;
            ChannelFuture last = write(Unpooled.EMPTY_BUFFER, 0, true);
            finish(last);
            last.addListener(written -> answered.watcher().left());
        }
    }

    @Override
    public void breakOff(HttpExchange answered) {
        reset(Http2Error.INTERNAL_ERROR);
    }

    /// Flushes the completed response. If the client is still sending, resets the stream with
    /// NO_ERROR to stop it.
    private void finish(ChannelFuture last) {
        last.addListener(written -> {
            if (!complete) {
                reset(Http2Error.NO_ERROR);
            }
        });
        requests.http2().flush(ctx);
    }

    /// Releases all resources when the stream has closed, for whatever reason.
    void closed() {
        gone = true;
        deadline.clear();
        body.release();
        memory.release();
        HttpExchange left = exchange;
        exchange = null;
        if (left != null) {
            left.watcher().gone();
        }
    }
}
