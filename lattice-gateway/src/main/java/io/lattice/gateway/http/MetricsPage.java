package io.lattice.gateway.http;

import com.google.common.base.Suppliers;
import com.google.common.util.concurrent.Uninterruptibles;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Serves `/metrics` on the client port. A request gets a page that was rendered after it arrived.
/// The page is expensive and may need no authentication, so one virtual thread renders it for all
/// waiting requests, and then pauses. The port's limits on connections and streams bound those
/// requests. Thread-safe.
final class MetricsPage {
    private static final Logger LOG = LoggerFactory.getLogger(MetricsPage.class);
    private static final String PROMETHEUS_TEXT = "text/plain; version=0.0.4; charset=utf-8";

    /// The pause after a page, as a multiple of the time that the page took.
    private static final int PAUSE_FACTOR = 20;

    private static final long PAUSE_NANOS_MAX = Duration.ofSeconds(1).toNanos();

    private final Supplier<String> text;

    // Both are guarded by this.
    private List<Request> waiting = new ArrayList<>();
    private boolean running;

    private record Request(HttpExchange exchange, boolean acceptsGzip) {}

    /// Creates the page.
    ///
    /// @param text renders the metrics; called on a virtual thread
    MetricsPage(Supplier<String> text) {
        this.text = text;
    }

    synchronized void serve(HttpExchange exchange) {
        List<String> encodings = exchange.headers().getAll(HttpHeaderNames.ACCEPT_ENCODING);
        waiting.add(new Request(exchange, ContentEncoding.acceptsGzip(encodings)));
        if (!running) {
            running = true;
            Thread.ofVirtual().name("lattice-metrics").start(this::run);
        }
    }

    private synchronized List<Request> takeWaiting() {
        List<Request> taken = waiting;
        waiting = new ArrayList<>();
        running = !taken.isEmpty();
        return taken;
    }

    private void run() {
        for (List<Request> requests = takeWaiting();
                !requests.isEmpty();
                requests = takeWaiting()) {
            long began = System.nanoTime();
            respond(requests);
            long pauseNanos = Math.min(PAUSE_NANOS_MAX, PAUSE_FACTOR * (System.nanoTime() - began));
            Uninterruptibles.sleepUninterruptibly(Duration.ofNanos(pauseNanos));
        }
    }

    private void respond(List<Request> requests) {
        HttpReply page = make();
        Supplier<HttpReply> compressed =
                Suppliers.memoize(() ->
                        new HttpReply(
                                page.status(),
                                page.contentType(),
                                Map.of("content-encoding", ContentEncoding.GZIP),
                                ContentEncoding.gzip(page.body())));
        for (Request request : requests) {
            request.exchange().reply(request.acceptsGzip() ? compressed.get() : page);
        }
    }

    private HttpReply make() {
        try {
            return HttpReply.of(HttpResponseStatus.OK, PROMETHEUS_TEXT, text.get());
        } catch (RuntimeException e) {
            LOG.warn(
                    "could not produce the /metrics page. This scrape fails, and the next one tries again. If it repeats, report a bug with this log.",
                    e);
            return HttpReply.text(
                    HttpResponseStatus.INTERNAL_SERVER_ERROR, "Internal Server Error\n");
        }
    }
}
