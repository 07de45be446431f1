package io.lattice.gateway.http;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One request of HTTP, and its answer: either one [#reply], or [#begin], any number of [#chunk] and [#end]. The
/// body of a call comes in pieces, one for each [#more].
///
/// Answers may come from any thread, one after the other; what comes after the client has gone is dropped. The rest belongs to
/// the connection's event loop.
final class HttpExchange {
    private static final Logger LOG = LoggerFactory.getLogger(HttpExchange.class);

    /// The control character that doesn't stand with the others.
    private static final char DELETE = 0x7F;

    private final HttpStream stream;
    private final HttpMethod method;
    private final QueryStringDecoder target;
    private final HttpHeaders headers;
    private Map<String, String> extraHeaders = Map.of();
    private Watcher watcher = new Watcher() {};

    /// Parts of the answer that wait in the loop's queue: a further one may not overtake them.
    private final AtomicInteger queued = new AtomicInteger();

    /// Told about the client while the answer is under way, on the event loop.
    interface Watcher {
        /// The client takes data again.
        default void writable() {}

        /// A piece of the body that was asked for. It is valid during the call.
        default void piece(ByteBuf piece) {}

        /// The body is complete. Comes unasked, and not while there are pieces left.
        default void bodyEnd() {}

        /// The answer has ended and left, or could not leave.
        default void left() {}

        /// The client has gone before the end of the answer.
        default void gone() {}
    }

    /// @throws IllegalArgumentException as [#target]
    HttpExchange(HttpStream stream, HttpMethod method, String uri, HttpHeaders headers) {
        this.stream = stream;
        this.method = method;
        this.target = target(uri);
        this.headers = headers;
    }

    /// Path and query of a request.
    ///
    /// @throws IllegalArgumentException if they have a broken escape or a control character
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

    /// Decoded, without the query.
    String path() {
        return target.path();
    }

    /// Path and query.
    QueryStringDecoder target() {
        return target;
    }

    HttpHeaders headers() {
        return headers;
    }

    /// Gives the answer headers besides its own, before it begins.
    void addToAnswer(Map<String, String> headers) {
        extraHeaders = headers;
    }

    /// By names in lower case.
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

    void begin(HttpResponseStatus status, String contentType) {
        run(() -> stream.begin(this, status, contentType), true);
    }

    void chunk(byte[] bytes) {
        run(() -> stream.chunk(this, bytes), true);
    }

    void end() {
        run(() -> stream.end(this), false);
    }

    /// Whether the client takes data, and has been sent what there was. For any thread; the watcher is told when it becomes true.
    boolean isWritable() {
        return queued.get() == 0 && stream.isWritable();
    }

    /// Drops what hasn't left of the answer: it can't be completed, or the client doesn't take it.
    void breakOff() {
        run(() -> stream.breakOff(this), false);
    }

    /// Through the loop's queue when outside of it, or behind what is there already.
    ///
    /// @param goesOn whether more is to come, so that the watcher wants to know when this is written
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
