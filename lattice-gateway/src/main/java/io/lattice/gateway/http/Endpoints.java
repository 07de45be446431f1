package io.lattice.gateway.http;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.lattice.gateway.admission.TenantAdmission;
import io.lattice.gateway.security.CertificateRequired;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Routes the client port's non-gRPC HTTP requests to the JSON gateway, the health endpoints or the
/// metrics page.
///
/// @param browsers the CORS and Host rules
/// @param seesPages whether a connection may read the version and the metrics
/// @param metrics the metrics page, or null if it is disabled
/// @param gateway the JSON gateway, or null if it is disabled
record Endpoints(
        BrowserAccess browsers,
        Predicate<Attributes> seesPages,
        HealthEndpoints health,
        @Nullable MetricsPage metrics,
        @Nullable JsonGateway gateway) {
    private static final Logger LOG = LoggerFactory.getLogger(Endpoints.class);

    /// Matches a host with a port. An IPv6 address is in brackets in that form.
    private static final Pattern PORT = Pattern.compile("\\[?([^\\[\\]]*?)]?:[0-9]*");

    /// The response to a CORS preflight request. It needs only the headers that every response
    /// gets.
    private static final HttpReply PREFLIGHT = HttpReply.text(HttpResponseStatus.OK, "");

    private static final HttpReply UNKNOWN =
            HttpReply.text(HttpResponseStatus.NOT_FOUND, "404 page not found\n");
    private static final Set<String> PAGES = Set.of("/metrics", "/version");
    private static final HttpReply UNCERTIFIED =
            HttpReply.text(HttpResponseStatus.UNAUTHORIZED, CertificateRequired.MESSAGE + "\n");
    private static final HttpReply FORBIDDEN =
            HttpReply.text(
                    HttpResponseStatus.FORBIDDEN,
                    "lattice: only an administrator may read the metrics on the client port, because they cover all tenants. Use an administrator's certificate, or read them at the address in telemetry.metrics_bind.\n");

    private static final HttpReply FAILED =
            HttpReply.text(HttpResponseStatus.INTERNAL_SERVER_ERROR, "Internal Server Error\n");

    /// Returns whether the request is a JSON gateway call. A call is dispatched as soon as its
    /// headers arrive and receives its body in pieces. The body of any other request is discarded.
    ///
    /// @throws IllegalArgumentException as [HttpExchange#target]
    boolean takesPieces(HttpMethod method, String uri) {
        return HttpMethod.POST.equals(method)
                && gateway != null
                && gateway.isCall(HttpExchange.target(uri).path());
    }

    /// Returns whether the request is a call whose body is an unbounded stream of request messages.
    ///
    /// @throws IllegalArgumentException as [HttpExchange#target]
    boolean streamsRequests(HttpMethod method, String uri) {
        return HttpMethod.POST.equals(method)
                && gateway != null
                && gateway.streamsRequests(HttpExchange.target(uri).path());
    }

    /// Returns the error response for a request that may not proceed, or else null. A socket may be
    /// reserved for gRPC. A plaintext request needs an allowed Host, which prevents DNS rebinding
    /// attacks from web pages. A request from a web page needs an allowed Origin, because a browser
    /// sends a simple POST or a WebSocket handshake without a preflight request.
    @Nullable HttpReply refusal(HttpHeaders headers, Attributes transport) {
        if (transport.get(ListeningSocket.SERVES) == ListeningSocket.Serves.GRPC) {
            return UNKNOWN;
        }
        boolean secure = transport.get(Grpc.TRANSPORT_ATTR_SSL_SESSION) != null;
        String authority = headers.get(HttpHeaderNames.HOST, "");
        Matcher port = PORT.matcher(authority);
        String host = port.matches() ? port.group(1) : authority;
        if (!secure && !browsers.allowsHost(host)) {
            return HttpReply.text(
                    HttpResponseStatus.MISDIRECTED_REQUEST,
                    "the host \"%s\" in the request is not allowed without TLS. Add it to listeners.grpc.allowed_hosts (--host-whitelist), or connect over TLS.\n"
                            .formatted(host));
        }
        String origin = headers.get(HttpHeaderNames.ORIGIN);
        if (origin == null || browsers.allowsOrigin(origin)) {
            return null;
        }
        // WebSocket libraries send the server's own address as their origin.
        boolean own =
                origin.equalsIgnoreCase((secure ? "https://" : "http://") + authority)
                        && (secure || browsers.isOwnHost(host));
        return own
                ? null
                : HttpReply.text(
                        HttpResponseStatus.FORBIDDEN,
                        "requests from the web origin \"%s\" are not allowed. If you trust its pages, add it to listeners.grpc.cors_origins.\n"
                                .formatted(origin));
    }

    /// Dispatches a request. The response may be sent asynchronously.
    void serve(HttpExchange exchange) {
        try {
            exchange.addToAnswer(
                    browsers.headersFor(exchange.headers().get(HttpHeaderNames.ORIGIN)));
            String clean = CleanPath.of(exchange.target());
            HttpReply refusal = refusal(exchange.headers(), exchange.stream().attributes());
            if (refusal != null) {
                exchange.reply(refusal);
            } else if (exchange.method().equals(HttpMethod.OPTIONS)) {
                exchange.reply(PREFLIGHT);
            } else if (clean != null) {
                exchange.reply(HttpReply.redirect(clean));
            } else if (PAGES.contains(exchange.path())
                    && !seesPages.test(exchange.stream().attributes())) {
                exchange.reply(UNCERTIFIED);
            } else if (metrics != null && exchange.path().equals("/metrics")) {
                serveMetrics(metrics, exchange);
            } else if ((gateway == null || !gateway.serve(exchange))
                    && !health.serve(exchange.method(), exchange.target(), exchange::reply)) {
                exchange.reply(UNKNOWN);
            }
        } catch (RuntimeException e) {
            LOG.error(
                    "{} {} failed unexpectedly. Only this HTTP request is affected. Report a bug with this log.",
                    exchange.method(),
                    exchange.path(),
                    e);
            exchange.reply(FAILED);
        }
    }

    private static void serveMetrics(MetricsPage page, HttpExchange exchange) {
        // A telemetry socket has no admission.
        BooleanSupplier admitted =
                exchange.stream().attributes().get(TenantAdmission.SEES_ALL_TENANTS);
        if (admitted == null || admitted.getAsBoolean()) {
            page.serve(exchange);
        } else {
            exchange.reply(FORBIDDEN);
        }
    }
}
