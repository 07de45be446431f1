package io.lattice.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.gateway.security.DevCertificates;
import io.lattice.gateway.security.TlsFiles;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Requests hold bounded memory over all connections, and none before they are admitted.
final class RequestBoundsTest {
    private static final Duration LONG = Duration.ofMinutes(5);
    private static final int MEMORY_BYTES = 300_000;
    private static final Limits LIMITS =
            new Limits(100, LONG, LONG, LONG, 1 << 20, "the test", MEMORY_BYTES);

    /// One fits into the share of a tenant, and two do not.
    private static final int PART_BYTES = 120_000;

    private static final String PART = "{\"key\":\"" + "A".repeat(PART_BYTES);
    private static final String POST =
            "POST /v3/kv/range HTTP/1.1\r\nHost: x\r\nContent-Length: 1000000\r\n\r\n";

    @Test
    void aCallWithoutACertificateIsRefusedAtItsHead(@TempDir Path directory) throws Exception {
        DevCertificates ca = PortFixture.authority(directory);
        TlsFiles client = ca.createClient("c");
        try (PortFixture fixture =
                        PortFixture.secure(ca.createServer("n1", "n1", "localhost"), LIMITS);
                Socket socket =
                        PortFixture.secured(fixture.socket(), PortFixture.context(client, false))) {
            send(socket, POST);

            assertThat(line(socket)).startsWith("HTTP/1.1 401");
        }
    }

    @Test
    void unfinishedBodiesAreBoundedOverConnections() throws Exception {
        try (PortFixture fixture = PortFixture.plain(LIMITS)) {
            try (Socket first = fixture.socket();
                    Socket second = fixture.socket()) {
                send(first, POST + PART);
                awaitHeld(fixture, PART_BYTES);

                send(second, POST + PART);

                assertThat(line(second)).startsWith("HTTP/1.1 429");
                assertSmallCallsAreServed(fixture);
            }
            awaitNothingHeld(fixture);
        }
    }

    @Test
    void unfinishedBodiesOfHttp2AreBounded() throws Exception {
        try (PortFixture fixture = PortFixture.plain(LIMITS);
                Http2Client client = new Http2Client(fixture.port.port())) {
            Http2Client.Stream first = client.open(Http2Client.head("POST", "/v3/watch"), false);
            first.send(PART);
            awaitHeld(fixture, PART_BYTES);

            Http2Client.Stream second = client.open(Http2Client.head("POST", "/v3/kv/put"), false);
            second.send(PART);

            assertThat(second.status()).isEqualTo("429");
            assertThat(second.body())
                    .contains("too many requests in flight", "its limit is 200000");
            first.cancel();
            awaitNothingHeld(fixture);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"/etcdserverpb.KV/Put", "/etcdserverpb.Watch/Watch"})
    void unfinishedMessagesOfGrpcAreBounded(String path) throws Exception {
        byte[] part = ByteBuffer.allocate(PART_BYTES).put((byte) 0).putInt(1_000_000).array();
        try (PortFixture fixture = PortFixture.plain(LIMITS);
                Http2Client client = new Http2Client(fixture.port.port())) {
            Http2Client.Stream first = client.open(grpc(path), false);
            first.send(part, false);
            awaitHeld(fixture, PART_BYTES);

            Http2Client.Stream second = client.open(grpc(path), false);
            second.send(part, false);

            assertThat(second.header("grpc-status")).isEqualTo("8");
            assertSmallCallsAreServed(fixture);
            first.cancel();
            awaitNothingHeld(fixture);
            Awaitility.await().until(() -> fixture.node.openWatches.get() == 0);
        }
    }

    @Test
    void aCompleteMessageCountsUntilItsStreamEnds() throws Exception {
        byte[] whole = ByteBuffer.allocate(5 + PART_BYTES).put((byte) 0).putInt(PART_BYTES).array();
        try (PortFixture fixture = PortFixture.plain(LIMITS);
                Http2Client client = new Http2Client(fixture.port.port())) {
            Http2Client.Stream call = client.open(grpc("/etcdserverpb.KV/Put"), false);

            call.send(whole, false);

            awaitHeld(fixture, PART_BYTES);
            call.send(new byte[0], true);
            awaitNothingHeld(fixture);
        }
    }

    @Test
    void headsWithoutMessagesAreBounded() throws Exception {
        try (PortFixture fixture = PortFixture.plain(LIMITS)) {
            try (Http2Client client = new Http2Client(fixture.port.port())) {
                List<Http2Client.Stream> streams = new ArrayList<>();
                for (int i = 0; i < 100; i++) {
                    streams.add(client.open(grpc("/etcdserverpb.KV/Put"), false));
                }

                assertThat(streams.getLast().header("grpc-status")).isEqualTo("8");
                assertSmallCallsAreServed(fixture);
            }
            awaitNothingHeld(fixture);
        }
    }

    @Test
    void anUnfinishedFrameOfAWebSocketCounts() throws Exception {
        try (PortFixture fixture = PortFixture.plain(LIMITS)) {
            try (Socket socket = fixture.socket()) {
                send(
                        socket,
                        "GET /v3/watch HTTP/1.1\r\nHost: x\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                                + "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Version: 13\r\n\r\n");
                assertThat(line(socket)).startsWith("HTTP/1.1 101");

                // A masked text frame with a length of eight bytes.
                ByteBuffer frame = ByteBuffer.allocate(PART_BYTES);
                socket.getOutputStream()
                        .write(frame.putShort((short) 0x81ff).putLong(1_000_000).array());

                awaitHeld(fixture, PART_BYTES);
            }
            awaitNothingHeld(fixture);
        }
    }

    @Test
    void headsOfHttp1CountAndHaveFewLines() throws Exception {
        try (PortFixture fixture = PortFixture.plain(LIMITS)) {
            try (Socket unfinished = fixture.socket();
                    Socket many = fixture.socket()) {
                send(unfinished, "GET /health HTTP/1.1\r\nX: " + "x".repeat(50_000));
                send(many, "GET /health HTTP/1.1\r\n" + "a:b\r\n".repeat(600) + "\r\n");

                assertThat(line(many)).startsWith("HTTP/1.1 431");
                awaitHeld(fixture, 50_000);
            }
            awaitNothingHeld(fixture);
        }
    }

    @Test
    void jsonIsParsedWithinBounds() throws Exception {
        try (PortFixture fixture = PortFixture.plain(new Limits(100, LONG, LONG, LONG, 8 << 20))) {
            String unknown = "{\"x\":[" + "0,".repeat(1_000_000) + "0],\"key\":\"aw==\"}";
            String deep = "{\"x\":" + "[".repeat(100_000) + "]".repeat(100_000) + "}";
            String elements = "{\"success\":[" + "{},".repeat(300_000) + "{}]}";
            String text = "{\"key\":\"" + "A".repeat(5 << 20) + "\"}";
            String number = "{\"limit\":\"" + "1".repeat(1_000_000) + "\"}";

            assertThat(fixture.http(null, "/v3/kv/range", unknown).body()).contains("aw==");
            assertThat(fixture.http(null, "/v3/kv/range", deep).statusCode()).isEqualTo(400);
            assertThat(fixture.http(null, "/v3/kv/range", number).statusCode()).isEqualTo(400);
            assertThat(fixture.http(null, "/v3/kv/txn", elements).body())
                    .contains(
                            "262144 elements. Send a smaller request, or raise limits.request_bytes.");
            assertThat(fixture.http(null, "/v3/kv/range", text).body())
                    .contains(
                            "4194304 characters. Send a smaller request, or raise limits.request_bytes.");
            awaitNothingHeld(fixture);
        }
    }

    private static Http2Headers grpc(String path) {
        return Http2Client.head("POST", path)
                .set("content-type", "application/grpc")
                .set("te", "trailers");
    }

    private static void assertSmallCallsAreServed(PortFixture fixture) throws Exception {
        RangeRequest range = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
        assertThat(fixture.grpc(null, false).range(range).getCount()).isEqualTo(1);
        assertThat(fixture.http(null, "/v3/kv/range", "{}").statusCode()).isEqualTo(200);
    }

    private static void awaitHeld(PortFixture fixture, int bytes) {
        Awaitility.await().until(() -> fixture.port.requestBytes() >= bytes);
    }

    private static void awaitNothingHeld(PortFixture fixture) {
        Awaitility.await().until(() -> fixture.port.requestBytes() == 0);
    }

    private static void send(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
    }

    private static String line(Socket socket) throws IOException {
        return new BufferedReader(
                        new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII))
                .readLine();
    }
}
