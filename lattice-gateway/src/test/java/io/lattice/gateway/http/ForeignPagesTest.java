package io.lattice.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A port that refuses the requests of web pages whose origin is not listed.
class ForeignPagesTest {
    private static final String RANGE = "{\"key\":\"aw==\"}";

    private static PortFixture fixture;

    @BeforeAll
    static void open() throws IOException {
        fixture =
                PortFixture.plain(
                        new BrowserAccess(
                                List.of("https://ui.example"), false, List.of("*", "kv.example")));
    }

    @AfterAll
    static void close() throws InterruptedException {
        fixture.close();
    }

    private static String statusOf(String request) throws IOException {
        try (Socket socket = fixture.socket()) {
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            return new BufferedReader(
                            new InputStreamReader(
                                    socket.getInputStream(), StandardCharsets.US_ASCII))
                    .readLine();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "127.0.0.1:2379, , true",
        "127.0.0.1:2379, https://ui.example, true",
        "127.0.0.1:2379, http://127.0.0.1:2379, true",
        "[::1]:2379, http://[::1]:2379, true",
        "localhost:2379, http://localhost:2379, true",
        "kv.example:2379, http://kv.example:2379, true",
        "127.0.0.1:2379, https://page.example, false",
        "127.0.0.1:2379, http://127.0.0.1:8080, false",
        "127.0.0.1:2379, null, false",
        "rebound.example:2379, http://rebound.example:2379, false",
    })
    void callsPreflightsAndWebSocketsNeedAnAllowedOrigin(
            String host, String origin, boolean allowed) throws IOException {
        String head =
                " HTTP/1.1\r\nHost: "
                        + host
                        + (origin == null ? "" : "\r\nOrigin: " + origin)
                        + "\r\n";

        String call =
                statusOf(
                        "POST /v3/kv/range%sContent-Length: %d\r\n\r\n%s"
                                .formatted(head, RANGE.length(), RANGE));
        String preflight = statusOf("OPTIONS /v3/kv/range" + head + "\r\n");
        String webSocket =
                statusOf(
                        "GET /v3/watch"
                                + head
                                + "Upgrade: websocket\r\nConnection: upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n");

        assertThat(call).contains(allowed ? " 200 " : " 403 ");
        assertThat(preflight).contains(allowed ? " 200 " : " 403 ");
        assertThat(webSocket).contains(allowed ? " 101 " : " 403 ");
    }

    @Test
    void anUnlistedOriginIsRefusedOverHttp2Too() throws Exception {
        try (Http2Client client = new Http2Client(fixture.port.port())) {
            Http2Client.Stream call =
                    client.open(
                            Http2Client.head("POST", "/v3/kv/range")
                                    .add("origin", "https://page.example"),
                            true);

            assertThat(call.status()).isEqualTo("403");
        }
    }
}
