package io.lattice.gateway.http;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One HTTP request and its response, independent of the HTTP version. The response is either a
/// single [#reply], or [#begin] followed by any number of [#chunk] calls and [#end]. The body of a
/// JSON gateway call is delivered in pieces, one for each [#more].
///
/// The response methods may be called from any thread, but not concurrently. Output is dropped once
/// the client has disconnected. Everything else is confined to the connection's event loop.
final class HttpExchange {
    private static final Logger LOG = LoggerFactory.getLogger(HttpExchange.class);

    /// The only ASCII control character above the space.
    private static final char DELETE = 0x7F;

    private final HttpStream stream;
    private final HttpMethod method;
    private final QueryStringDecoder target;
    private final HttpHeaders headers;
    private Map<String, String> extraHeaders = Map.of();
    private Watcher watcher = new Watcher() {};

    /// The number of response parts in the event loop's queue. Later parts must not overtake them.
    private final AtomicInteger queued = new AtomicInteger();

    /// Receives the events of an exchange while its response is in flight. Called on the event
    /// loop.
    interface Watcher {
        /// Called when the response is writable again.
        default void writable() {}

        /// Delivers a requested piece of the body. The buffer is valid only during this call.
        default void piece(ByteBuf piece) {}

        /// Called after the last piece of the body has been delivered. It does not have to be
        /// requested.
        default void bodyEnd() {}

        /// Called when the complete response has been written, or writing it has failed.
        default void left() {}

        /// Called when the client disconnects before the response is complete.
        default void gone() {}
    }

    /// Creates the exchange for a request.
    ///
    /// @throws IllegalArgumentException as [#target]
    HttpExchange(HttpStream stream, HttpMethod method, String uri, HttpHeaders headers) {
        this.stream = stream;
        this.method = method;
        this.target = target(uri);
        this.headers = headers;
    }

    /// Parses the path and query of a request.
    ///
    /// @throws IllegalArgumentException if they contain a malformed escape or a control character
    static QueryStringDecoder target(String uri) {
        if (uri.chars().anyMatch(c -> c < ' ' || c == DELETE)) {
            throw new IllegalArgumentException("a control character in the request's target");
        }
        QueryStringDecoder target = new QueryStringDecoder(uri);
        // Fails now if it can't be decoded.
        var _ = target.path();
        var _ = target.parameters();
        return target;
    }

    HttpStream stream() {
        return stream;
    }

    HttpMethod method() {
        return method;
    }

    /// Returns the decoded path, without the query.
    String path() {
        return target.path();
    }

    /// Returns the path and query.
    QueryStringDecoder target() {
        return target;
    }

    HttpHeaders headers() {
        return headers;
    }

    /// Sets additional response headers. Must be called before the response begins.
    void addToAnswer(Map<String, String> headers) {
        extraHeaders = headers;
    }

    /// Returns the additional response headers, keyed by lowercase name.
    Map<String, String> extraHeaders() {
        return extraHeaders;
    }

    void watch(Watcher watcher) {
        this.watcher = watcher;
    }

    Watcher watcher() {
        return watcher;
    }

    /// Asks for the next piece of the body.
    void more() {
        stream.more(this);
    }

    void reply(HttpReply reply) {
        run(() -> stream.reply(this, reply), false);
    }

    /// Begins a response whose body follows in chunks.
    ///
    /// @param bodyBytes the length of all chunks together, if it is known
    void begin(HttpResponseStatus status, String contentType, OptionalLong bodyBytes) {
        run(() -> stream.begin(this, status, contentType, bodyBytes), true);
    }

    void chunk(byte[] bytes) {
        run(() -> stream.chunk(this, bytes), true);
    }

    void end() {
        run(() -> stream.end(this), false);
    }

    /// Returns whether the stream is writable and no response part is queued. May be called from
    /// any thread. The watcher is notified when the result becomes true.
    boolean isWritable() {
        return queued.get() == 0 && stream.isWritable();
    }

    /// Aborts the response and discards its unsent data. Used when the response cannot be completed
    /// or the client does not read it.
    void breakOff() {
        run(() -> stream.breakOff(this), false);
    }

    /// Runs a write directly if this is the event loop and nothing is queued, and queues it
    /// otherwise.
    ///
    /// @param goesOn whether more parts follow, so that the watcher must be notified after this one
    private void run(Runnable part, boolean goesOn) {
        if (queued.get() == 0 && stream.loop().inEventLoop()) {
            part.run();
            return;
        }
        queued.incrementAndGet();
        try {
            stream.loop()
                    .execute(() -> {
                        queued.decrementAndGet();
                        part.run();
                        if (goesOn && isWritable()) {
                            watcher.writable();
                        }
                    });
        } catch (RejectedExecutionException e) {
            LOG.debug("an event loop has ended, and its connections with it", e);
        }
    }
}
