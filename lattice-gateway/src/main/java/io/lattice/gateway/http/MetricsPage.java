package io.lattice.gateway.http;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Serves `/metrics` on the client port. The page is expensive to render and needs no
/// authentication. It is therefore rendered off the event loops and at most once a second, however
/// many clients request it. Thread-safe.
final class MetricsPage {
    private static final Logger LOG = LoggerFactory.getLogger(MetricsPage.class);
    private static final String PROMETHEUS_TEXT = "text/plain; version=0.0.4; charset=utf-8";
    private static final long KEPT_NANOS = Duration.ofSeconds(1).toNanos();

    private final Supplier<String> text;
    private @Nullable CompletableFuture<HttpReply> newest;
    private long newestNanos;

    /// Creates the page.
    ///
    /// @param text renders the metrics; called on a virtual thread
    MetricsPage(Supplier<String> text) {
        this.text = text;
    }

    void serve(HttpExchange exchange) {
        var _ = newest().thenAccept(exchange::reply);
    }

    private synchronized CompletableFuture<HttpReply> newest() {
        CompletableFuture<HttpReply> page = newest;
        if (page == null || (page.isDone() && System.nanoTime() - newestNanos >= KEPT_NANOS)) {
            page =
                    CompletableFuture.supplyAsync(
                            this::make,
                            task -> Thread.ofVirtual().name("lattice-metrics").start(task));
            newest = page;
            newestNanos = System.nanoTime();
        }
        return page;
    }

    private HttpReply make() {
        try {
            return HttpReply.of(HttpResponseStatus.OK, PROMETHEUS_TEXT, text.get());
        } catch (RuntimeException e) {
            LOG.warn("the metrics can't be shown", e);
            return HttpReply.text(
                    HttpResponseStatus.INTERNAL_SERVER_ERROR, "Internal Server Error\n");
        }
    }
}
