package io.lattice.server.observability;

import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.lattice.gateway.http.ContentEncoding;
import io.lattice.gateway.http.HealthEndpoints;
import io.lattice.gateway.http.HttpReply;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A small HTTP server for the node's health endpoints and for generated pages such as the metrics.
/// Pages are generated on demand, one at a time. Each request gets a virtual thread, because the
/// JDK's server blocks that thread while a client sends or reads slowly. The number of connections
/// is limited and slow clients are disconnected, so clients of this port cannot stall the node or
/// exhaust its memory.
final class TelemetryServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TelemetryServer.class);
    private static final int CONNECTIONS_MAX = 64;

    /// The timeout for receiving a request, and separately for the client to read the response.
    private static final int EXCHANGE_SECONDS_MAX = 10;

    private static final int IDLE_SECONDS_MAX = 30;

    /// The header size limit, the same as on the client port. The JDK's default is six times
    /// larger.
    private static final int HEAD_BYTES_MAX = 64 << 10;

    static {
        // The JDK's server reads its limits only from system properties, when its class is loaded.
        // A value set by the operator takes precedence.
        limit("sun.net.httpserver.maxReqTime", EXCHANGE_SECONDS_MAX);
        limit("sun.net.httpserver.maxRspTime", EXCHANGE_SECONDS_MAX);
        limit("sun.net.httpserver.idleInterval", IDLE_SECONDS_MAX);
        limit("sun.net.httpserver.maxReqHeaderSize", HEAD_BYTES_MAX);
        limit("jdk.httpserver.maxConnections", CONNECTIONS_MAX);
    }

    private final HttpServer server;
    private final ExecutorService threads;
    private final ReentrantLock making = new ReentrantLock();
    private final Map<String, Page> pages;
    private final HealthEndpoints health;

    /// The content served at one HTTP path.
    ///
    /// @param text generates the response body for each request
    record Page(String contentType, Supplier<String> text) {}

    private TelemetryServer(
            InetSocketAddress address, Map<String, Page> pages, HealthEndpoints health)
            throws IOException {
        this.pages = Map.copyOf(pages);
        this.health = health;
        this.threads =
                Executors.newThreadPerTaskExecutor(
                        Thread.ofVirtual().name("lattice-telemetry-", 0).factory());
        this.server = HttpServer.create(address, 0);
        server.setExecutor(threads);
        server.createContext("/", this::serve);
    }

    /// Binds the address and starts serving.
    ///
    /// @param pages the pages by path
    /// @param health the health endpoints, which handle the other paths
    static TelemetryServer start(
            InetSocketAddress address, Map<String, Page> pages, HealthEndpoints health)
            throws IOException {
        TelemetryServer started;
        try {
            started = new TelemetryServer(address, pages, health);
        } catch (IOException e) {
            throw new IOException(
                    "the metrics port %s can't be bound: %s. Free that address, or set another in telemetry.metrics_bind or telemetry.metrics_urls (--listen-metrics-urls)."
                            .formatted(address, e.getMessage()),
                    e);
        }
        started.server.start();
        return started;
    }

    private static void limit(String property, int value) {
        if (System.getProperty(property) == null) {
            System.setProperty(property, Integer.toString(value));
        }
    }

    int port() {
        return server.getAddress().getPort();
    }

    private void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            Page page = pages.get(exchange.getRequestURI().getPath());
            String method = exchange.getRequestMethod();
            boolean head = method.equals("HEAD");
            if (!head && !method.equals("GET")) {
                exchange.getResponseHeaders().set("Allow", "GET, HEAD");
                answer(exchange, 405, "text/plain; charset=utf-8", "only GET is allowed\n", false);
            } else if (page != null) {
                answer(exchange, page, head);
            } else if (!answerHealth(exchange, head)) {
                answer(exchange, 404, "text/plain; charset=utf-8", "no such page\n", head);
            }
        }
    }

    /// Serves the request if it is for a health endpoint.
    ///
    /// @return whether it was for a health endpoint
    private boolean answerHealth(HttpExchange exchange, boolean head) throws IOException {
        CompletableFuture<HttpReply> answer = new CompletableFuture<>();
        if (!health.serve(
                HttpMethod.valueOf(exchange.getRequestMethod()),
                new QueryStringDecoder(exchange.getRequestURI()),
                answer::complete)) {
            return false;
        }
        HttpReply reply;
        try {
            reply = answer.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the server is closing");
        } catch (ExecutionException e) {
            throw new IllegalStateException(
                    "internal error: a response must not complete exceptionally", e);
        }
        answer(exchange, reply.status().code(), reply.contentType(), reply.body(), head);
        return true;
    }

    private void answer(HttpExchange exchange, Page page, boolean head) throws IOException {
        ByteString body;
        try {
            body = make(page, exchange);
        } catch (RuntimeException e) {
            LOG.warn(
                    "cannot generate the page {}. Only this HTTP request failed. If it repeats, report a bug with this log.",
                    exchange.getRequestURI(),
                    e);
            answer(
                    exchange,
                    500,
                    "text/plain; charset=utf-8",
                    "this page could not be generated; the node's log has the cause\n",
                    head);
            return;
        }
        answer(exchange, 200, page.contentType(), body, head);
    }

    private ByteString make(Page page, HttpExchange exchange) {
        making.lock();
        try {
            ByteString body = ByteString.copyFromUtf8(page.text().get());
            if (!ContentEncoding.acceptsGzip(
                    exchange.getRequestHeaders().getOrDefault("Accept-Encoding", List.of()))) {
                return body;
            }
            exchange.getResponseHeaders().set("Content-Encoding", ContentEncoding.GZIP);
            return ContentEncoding.gzip(body);
        } finally {
            making.unlock();
        }
    }

    private static void answer(
            HttpExchange exchange, int status, String contentType, String text, boolean head)
            throws IOException {
        answer(exchange, status, contentType, ByteString.copyFromUtf8(text), head);
    }

    private static void answer(
            HttpExchange exchange, int status, String contentType, ByteString body, boolean head)
            throws IOException {
        exchange.getResponseHeaders().set("Content-Type", contentType);
        exchange.getResponseHeaders().set("Cache-Control", "no-store");
        exchange.getResponseHeaders().set("X-Content-Type-Options", "nosniff");
        exchange.getResponseHeaders()
                .set(
                        "Content-Security-Policy",
                        "default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; connect-src 'self'; img-src data:; frame-ancestors 'none'");
        exchange.sendResponseHeaders(status, head ? -1 : body.size());
        if (!head) {
            try (OutputStream out = exchange.getResponseBody()) {
                body.writeTo(out);
            }
        }
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
