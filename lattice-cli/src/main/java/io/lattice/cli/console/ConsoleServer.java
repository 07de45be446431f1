package io.lattice.cli.console;

import com.google.gson.JsonObject;
import com.google.protobuf.Message;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.lattice.cli.client.EtcdException;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.gateway.wire.JsonText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The console's HTTP server. The process holds the user's rights, so it serves only its own page:
///
/// - It listens on loopback, and refuses a foreign `Host`, which DNS rebinding would send.
/// - It refuses a foreign `Origin`, and sends no CORS headers.
/// - Every call needs the token of the link in a header. A cookie would also reach other ports of this host.
/// - The page may load only its own files, and may not be framed.
final class ConsoleServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ConsoleServer.class);

    private static final String API = "/api/";
    private static final String TOKEN_HEADER = "X-Lattice-Token";
    private static final int TOKEN_BYTES = 24;
    private static final int BODY_BYTES_MAX = 4 << 20;
    private static final String JSON = "application/json";

    /// The hash of the import map in `index.html`, by which Preact's hooks find Preact. Browsers accept
    /// such a map only inline.
    private static final String IMPORT_MAP =
            "'sha256-YYdE2w+YWCiSF8bSzxa0feH8yRzbSDnyVBoVtuKtdAs='";

    private static final String POLICY =
            "default-src 'none'; script-src 'self' "
                    + IMPORT_MAP
                    + "; style-src 'self'; connect-src 'self'; img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    /// A tunnel may forward any port of these hosts to the console.
    private static final Pattern OWN_HOST =
            Pattern.compile("(127\\.0\\.0\\.1|localhost)(:\\d{1,5})?");

    private final HttpServer server;
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final ConsoleCalls calls;
    private final String token;

    private ConsoleServer(HttpServer server, ConsoleCalls calls) {
        this.server = server;
        this.calls = calls;
        byte[] secret = new byte[TOKEN_BYTES];
        new SecureRandom().nextBytes(secret);
        this.token = HexFormat.of().formatHex(secret);
    }

    /// Starts to serve.
    ///
    /// @param port 0 for any free one
    static ConsoleServer start(int port, ConsoleCalls calls) throws IOException {
        // The JDK's server sends headers and body apart, and Nagle's algorithm would delay each
        // response.
        System.setProperty("sun.net.httpserver.nodelay", "true");
        HttpServer server;
        try {
            server =
                    HttpServer.create(
                            new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), port), 0);
        } catch (IOException e) {
            throw new IOException(
                    "cannot listen on port %d: %s. Choose another --port, or omit it to get a free one."
                            .formatted(port, e.getMessage()),
                    e);
        }
        ConsoleServer console = new ConsoleServer(server, calls);
        server.setExecutor(console.threads);
        server.createContext("/", console::serve);
        server.start();
        return console;
    }

    /// Returns the link. The token is in its fragment, which a browser sends nowhere.
    String link() {
        return "http://127.0.0.1:%d/#token=%s".formatted(server.getAddress().getPort(), token);
    }

    private void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            Headers request = exchange.getRequestHeaders();
            String host = String.valueOf(request.getFirst("Host"));
            String origin = request.getFirst("Origin");
            String path = String.valueOf(exchange.getRequestURI().getPath());
            if (!OWN_HOST.matcher(host).matches()
                    || (origin != null && !origin.equals("http://" + host))) {
                fail(
                        exchange,
                        HttpURLConnection.HTTP_FORBIDDEN,
                        "the request's Host or Origin header is not the console's own. Open the link that `lattice console` printed, with the host 127.0.0.1 or localhost.");
            } else if (!path.startsWith(API)) {
                serveFile(exchange, path);
            } else if (!MessageDigest.isEqual(
                    utf8(token), utf8(String.valueOf(request.getFirst(TOKEN_HEADER))))) {
                fail(
                        exchange,
                        HttpURLConnection.HTTP_UNAUTHORIZED,
                        "the access token is missing or invalid. Open the full link that `lattice console` printed when it last started.");
            } else if (!exchange.getRequestMethod().equals("POST")) {
                fail(
                        exchange,
                        HttpURLConnection.HTTP_BAD_METHOD,
                        "the console's API accepts only POST requests");
            } else {
                serveCall(exchange, path.substring(API.length()));
            }
        }
    }

    private static void serveFile(HttpExchange exchange, String path) throws IOException {
        PageFiles.PageFile file =
                exchange.getRequestMethod().equals("GET") ? PageFiles.at(path) : null;
        if (file == null) {
            fail(exchange, HttpURLConnection.HTTP_NOT_FOUND, "there is no such page");
        } else {
            respond(
                    exchange,
                    HttpURLConnection.HTTP_OK,
                    file.contentType(),
                    file.content().toByteArray());
        }
    }

    private void serveCall(HttpExchange exchange, String name) throws IOException {
        byte[] body = exchange.getRequestBody().readNBytes(BODY_BYTES_MAX + 1);
        if (body.length > BODY_BYTES_MAX) {
            fail(
                    exchange,
                    HttpURLConnection.HTTP_ENTITY_TOO_LARGE,
                    "the request is larger than the console's limit of "
                            + BODY_BYTES_MAX
                            + " bytes. Use etcdctl to write a value of this size.");
            return;
        }
        Lines lines = new Lines(exchange);
        try {
            calls.call(name, new String(body, StandardCharsets.UTF_8), lines::send);
        } catch (CallRefusedException e) {
            lines.fail(e.status(), e);
        } catch (EtcdException e) {
            lines.fail(
                    e.isTransient()
                            ? HttpURLConnection.HTTP_UNAVAILABLE
                            : HttpURLConnection.HTTP_CONFLICT,
                    e.explained());
        } catch (IOException e) {
            lines.fail(HttpURLConnection.HTTP_CONFLICT, e);
        } catch (UncheckedIOException e) {
            LOG.debug("the page has stopped reading", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            LOG.error(
                    "the console's API call {} failed unexpectedly. Try it again. If it repeats, report a bug with this log.",
                    VisibleText.line(name),
                    e);
            lines.fail(HttpURLConnection.HTTP_INTERNAL_ERROR, e);
        }
    }

    /// The response to a call: one line of JSON for each message. A failure is a line with the
    /// field `error`.
    private static final class Lines {
        private final HttpExchange exchange;
        private boolean begun;

        Lines(HttpExchange exchange) {
            this.exchange = exchange;
        }

        void send(Message message) {
            try {
                write(HttpURLConnection.HTTP_OK, JsonText.of(message));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        void fail(int status, Exception failure) throws IOException {
            write(status, error(String.valueOf(failure.getMessage())));
        }

        private void write(int status, String json) throws IOException {
            if (!begun) {
                begun = true;
                begin(exchange, status, JSON, 0);
            }
            exchange.getResponseBody().write(utf8(json + "\n"));
            exchange.getResponseBody().flush();
        }
    }

    private static String error(String text) {
        JsonObject error = new JsonObject();
        error.addProperty("error", VisibleText.line(text));
        return error.toString();
    }

    private static void fail(HttpExchange exchange, int status, String text) throws IOException {
        respond(exchange, status, JSON, utf8(error(text) + "\n"));
    }

    private static void respond(HttpExchange exchange, int status, String contentType, byte[] body)
            throws IOException {
        begin(exchange, status, contentType, body.length);
        exchange.getResponseBody().write(body);
    }

    /// Sends the headers.
    ///
    /// @param length 0 if it is not known
    private static void begin(HttpExchange exchange, int status, String contentType, long length)
            throws IOException {
        Headers headers = exchange.getResponseHeaders();
        headers.set("Content-Type", contentType);
        headers.set("Cache-Control", "no-store");
        headers.set("X-Content-Type-Options", "nosniff");
        headers.set("Referrer-Policy", "no-referrer");
        headers.set("Cross-Origin-Resource-Policy", "same-origin");
        headers.set("Content-Security-Policy", POLICY);
        exchange.sendResponseHeaders(status, length);
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}
