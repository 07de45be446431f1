package io.lattice.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.codec.http.QueryStringDecoder;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Requests as browsers, proxies and careless programs make them are answered as by etcd.
class BrowsersAndProxiesTest {
    private static final String RANGE = "{\"key\":\"aw==\"}";
    private static final String RANGED =
            "{\"kvs\":[{\"key\":\"aw==\",\"version\":\"7\"}],\"count\":\"1\"}";

    private PortFixture fixture;

    @BeforeEach
    void open() throws IOException {
        fixture = PortFixture.plain(PortFixture.LIMITS);
    }

    @AfterEach
    void close() throws InterruptedException {
        fixture.close();
    }

    /// Everything that comes until the port closes the connection.
    private String answer(String head, String body) throws IOException {
        try (Socket socket = fixture.socket()) {
            send(socket, head, body);
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
        }
    }

    private static void send(Socket socket, String head, String body) throws IOException {
        socket.getOutputStream()
                .write(
                        "%s\r\nHost: x\r\nContent-Length: %d\r\n\r\n%s"
                                .formatted(head, body.length(), body)
                                .getBytes(StandardCharsets.US_ASCII));
    }

    @ParameterizedTest
    @ValueSource(strings = {"/v3/kv/range", "/v3/watch", "/health", "//nowhere", "*"})
    void aBrowserMayAskForAnyPage(String path) throws Exception {
        String allowed = answer("OPTIONS " + path + " HTTP/1.1\r\nConnection: close", "");

        assertThat(allowed)
                .startsWith("HTTP/1.1 200 OK\r\n")
                .contains(
                        "access-control-allow-origin: *\r\n",
                        "access-control-allow-methods: POST, GET, OPTIONS, PUT, DELETE\r\n",
                        "access-control-allow-headers: accept, content-type, authorization\r\n")
                .endsWith("\r\n\r\n");
    }

    @Test
    void everyAnswerIsForPagesOfAnyOrigin() throws Exception {
        String allowed = "access-control-allow-origin: *\r\n";

        assertThat(answer("POST /v3/kv/range HTTP/1.1\r\nConnection: close", RANGE))
                .contains(allowed)
                .endsWith(RANGED);
        assertThat(answer("GET /nowhere HTTP/1.1\r\nConnection: close", "")).contains(allowed);
        assertThat(answer("POST /v3/watch HTTP/1.0", "{\"create_request\":")).contains(allowed);
        try (Http2Client client = new Http2Client(fixture.port.port())) {
            Http2Client.Stream preflight =
                    client.open(Http2Client.head("OPTIONS", "/v3/kv/range"), true);
            Http2Client.Stream watch = client.post("/v3/watch", "{\"create_request\":{}}");
            assertThat(preflight.status()).isEqualTo("200");
            assertThat(preflight.header("access-control-allow-origin")).isEqualTo("*");
            assertThat(watch.header("access-control-allow-origin")).isEqualTo("*");
            watch.cancel();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "//v3/kv/range, /v3/kv/range",
        "/v3//kv/./range, /v3/kv/range",
        "/x/../v3/kv/range?a=b%20c, /v3/kv/range?a=b%20c",
        "/../../v3/kv/a%20b/, /v3/kv/a%20b/",
        "//, /",
        "/v3/kv/range,",
        "/v3/kv/range/,",
        "/.well-known/x,",
        "http://x/v3,",
    })
    void aPathIsCleaned(String path, String clean) {
        assertThat(CleanPath.of(new QueryStringDecoder(path))).isEqualTo(clean);
    }

    @Test
    void anUncleanPathIsSentOnWithItsMethodAndBody() throws Exception {
        assertThat(answer("POST //v3/kv/range HTTP/1.1\r\nConnection: close", RANGE))
                .startsWith("HTTP/1.1 307 Temporary Redirect\r\n")
                .contains("location: /v3/kv/range\r\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "GET //health\0",
                "GET /health?x=\u007F",
                "POST /v3/watch\u0001",
                "POST /v3/watch?x=%zz",
            })
    void whatIsNoPathIsRefused(String request) throws Exception {
        try (Socket socket = fixture.socket()) {
            send(socket, request + " HTTP/1.1", "");
            // The client is to close.
            BufferedReader answer =
                    new BufferedReader(
                            new InputStreamReader(
                                    socket.getInputStream(), StandardCharsets.US_ASCII));
            assertThat(answer.readLine()).isEqualTo("HTTP/1.1 400 Bad Request");
        }
    }

    @Test
    void anAnswerToHttp10HasNoChunks() throws Exception {
        assertThat(answer("POST /v3/kv/range HTTP/1.0", RANGE))
                .startsWith("HTTP/1.0 200 OK\r\n")
                .endsWith("\r\n\r\n" + RANGED);
        // A stream that ends: its second message is broken.
        assertThat(answer("POST /v3/watch HTTP/1.0", "{\"create_request\":{}} broken"))
                .startsWith("HTTP/1.0 200 OK\r\n")
                .doesNotContainIgnoringCase("transfer-encoding")
                .contains("\r\n\r\n{\"result\":{\"watch_id\":\"1\",\"created\":true}}\n{\"error\":")
                .endsWith("}}\n");
    }

    @Test
    void aConnectionOfHttp10StaysIfItsClientWants() throws Exception {
        String kept = "GET /healthz HTTP/1.0\r\nConnection: keep-alive\r\n\r\n";
        try (Socket socket = fixture.socket()) {
            socket.getOutputStream()
                    .write(
                            (kept + "GET /healthz HTTP/1.0\r\n\r\n")
                                    .getBytes(StandardCharsets.US_ASCII));

            assertThat(
                            new String(
                                    socket.getInputStream().readAllBytes(),
                                    StandardCharsets.US_ASCII))
                    .containsOnlyOnce("connection: keep-alive\r\n")
                    .matches("(?s)(HTTP/1.0 200 OK.*?\r\n\r\nok\n){2}");
        }
    }

    @Test
    void metricsAreNeverOlderThanTheirRequest() throws Exception {
        for (int i = 0; i < 3; i++) {
            int next = fixture.node.scrapes.get() + 1;
            assertThat(answer("GET /metrics HTTP/1.1\r\nConnection: close", ""))
                    .startsWith("HTTP/1.1 200 OK\r\n")
                    .contains("text/plain; version=0.0.4; charset=utf-8")
                    .endsWith("\r\n\r\nscrapes " + next + "\n");
        }
    }
}
