package io.lattice.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.lattice.gateway.wire.StreamControl;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.mvccpb.KeyValue;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The fast path, frame by frame. grpc-java is the oracle: it serves the same request if its body comes in two frames.
class UnaryCallsTest {
    private static final String FAST = "UnaryCall";
    private static final String GRPC = "ServerCallImpl";
    private static final int LONGEST_KEY = 16_376;

    private final Calls calls = new Calls();
    private PortFixture port;
    private FrameClient client;

    /// Notes who serves each call and how it ends, and misbehaves as the metadata `do` says.
    private static final class Calls extends ServerTransportFilter implements ServerInterceptor {
        private static final Metadata.Key<String> DO =
                Metadata.Key.of("do", Metadata.ASCII_STRING_MARSHALLER);
        private static final Metadata.Key<byte[]> DETAILS =
                Metadata.Key.of("details-bin", Metadata.BINARY_BYTE_MARSHALLER);

        final List<String> paths = new CopyOnWriteArrayList<>();
        final List<String> ends = new CopyOnWriteArrayList<>();
        final List<StreamControl> controls = new CopyOnWriteArrayList<>();

        /// Answers more than the sockets hold.
        @SuppressWarnings("unchecked") // asked for ranges only
        private static <A> void flood(ServerCall<?, A> call) {
            KeyValue large =
                    KeyValue.newBuilder().setValue(ByteString.copyFrom(new byte[64 << 20])).build();
            call.sendHeaders(new Metadata());
            call.sendMessage((A) RangeResponse.newBuilder().addKvs(large).build());
            call.close(Status.OK, new Metadata());
        }

        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            paths.add(call.getClass().getSimpleName());
            if ("refuse".equals(headers.get(DO))) {
                Metadata trailers = new Metadata();
                trailers.put(DETAILS, new byte[] {0, -1});
                call.close(Status.PERMISSION_DENIED.withDescription("100 % \u00fcber\n"), trailers);
                return new ServerCall.Listener<>() {};
            }
            StreamControl control = call.getAttributes().get(StreamControl.OF_CALL).get();
            controls.add(control);
            return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
                @Override
                public void onHalfClose() {
                    if ("throw".equals(headers.get(DO))) {
                        throw new IllegalStateException("as the test wants");
                    }
                    if ("flood".equals(headers.get(DO))) {
                        flood(call);
                    } else if ("flood, reset".equals(headers.get(DO))) {
                        flood(call);
                        // A reset that comes at once still finds room in the sockets.
                        CompletableFuture.delayedExecutor(500, TimeUnit.MILLISECONDS)
                                .execute(() -> control.reset(false));
                    } else {
                        super.onHalfClose();
                    }
                }

                @Override
                public void onComplete() {
                    ends.add("complete");
                }

                @Override
                public void onCancel() {
                    ends.add("cancel");
                }
            };
        }
    }

    @BeforeEach
    void open() throws IOException {
        port = PortFixture.behind(null, calls);
        client = new FrameClient(port.socket(), new Http2Settings());
    }

    @AfterEach
    void close() throws Exception {
        port.node.putMayEnd.countDown();
        client.close();
        port.close();
    }

    private void reconnect(Http2Settings settings) throws IOException {
        client.close();
        client = new FrameClient(port.socket(), settings);
    }

    private static Http2Headers head(String method) {
        return Http2Client.head("POST", "/etcdserverpb.KV/" + method)
                .set("content-type", "application/grpc")
                .set("te", "trailers");
    }

    /// A range or a put with a key of that length.
    private static byte[] body(int keyBytes) {
        byte[] message =
                RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k".repeat(keyBytes)))
                        .build()
                        .toByteArray();
        return ByteBuffer.allocate(5 + message.length)
                .put((byte) 0)
                .putInt(message.length)
                .put(message)
                .array();
    }

    private FrameClient ask(int stream, Http2Headers head, byte[] body) throws Exception {
        return client.head(stream, head).data(stream, body, true).flush();
    }

    private void awaitEnds(String... ends) {
        await().untilAsserted(() -> assertThat(calls.ends).containsExactly(ends));
    }

    @Test
    void aSystemPropertyLeavesAllCallsToGrpc() throws Exception {
        close();
        System.setProperty(ClientPort.NO_FAST_PATH, "true");
        try {
            open();
        } finally {
            System.clearProperty(ClientPort.NO_FAST_PATH);
        }

        ask(1, head("Range"), body(3));

        awaitEnds("complete");
        assertThat(calls.paths).containsExactly(GRPC);
    }

    static Stream<Arguments> usualCalls() {
        return Stream.of(
                Arguments.of(head("Range"), 0),
                Arguments.of(head("Range"), 3),
                Arguments.of(head("Range"), LONGEST_KEY - 7),
                Arguments.of(head("Range"), LONGEST_KEY),
                Arguments.of(head("Range").set("grpc-timeout", "99999999H"), 3),
                Arguments.of(head("Range").set("do", "refuse"), 3),
                Arguments.of(head("Range").set("do", "throw"), 3),
                Arguments.of(head("Put"), 0),
                Arguments.of(head("Put").set("grpc-timeout", "200m"), 3),
                Arguments.of(head("Compact"), 0));
    }

    @ParameterizedTest
    @MethodSource("usualCalls")
    void answersAsGrpcDoes(Http2Headers head, int keyBytes) throws Exception {
        FrameClient.Answer fast = ask(1, head, body(keyBytes)).answer();

        client.head(3, head).data(3, new byte[0], false).data(3, body(keyBytes), true).flush();

        assertThat(fast).isEqualTo(client.answer());
        assertThat(calls.paths).containsExactly(FAST, GRPC);
    }

    static Stream<Arguments> unusualCalls() {
        return Stream.of(
                Arguments.of(head("Range").set("grpc-encoding", "unheard-of"), body(3)),
                Arguments.of(head("Range").set("grpc-timeout", "soon"), body(3)),
                Arguments.of(head("Range").method("GET"), body(3)),
                Arguments.of(head("Range"), new byte[0]),
                Arguments.of(head("Range"), new byte[10]),
                Arguments.of(head("Range"), new byte[] {1, 0, 0, 0, 0}),
                Arguments.of(head("Range"), new byte[] {0, 0, 0, 0, 1}),
                Arguments.of(head("Nothing"), body(3)));
    }

    @ParameterizedTest
    @MethodSource("unusualCalls")
    void leavesWhatIsWrongToGrpc(Http2Headers head, byte[] body) throws Exception {
        FrameClient.Answer answer = ask(1, head, body).answer();

        assertThat(answer.headers()).isNotEmpty().doesNotContainEntry("grpc-status", "0");
        assertThat(calls.paths).doesNotContain(FAST);
    }

    @Test
    void aCallBeginsThoughItsRequestIsLate() throws Exception {
        client.head(1, head("Range")).flush();
        await().untilAsserted(() -> assertThat(calls.paths).containsExactly(GRPC));

        client.data(1, body(3), true).flush();

        assertThat(client.answer().headers()).containsEntry("grpc-status", "0");
    }

    @Test
    void framesOfSeveralCallsMayTakeTurns() throws Exception {
        client.head(1, head("Range")).head(3, head("Range")).head(5, head("Range"));

        client.data(5, body(3), true).cancel(3).data(1, body(3), true).flush();

        assertThat(client.next(Http2FrameTypes.DATA).stream()).isEqualTo(5);
        assertThat(client.next(Http2FrameTypes.DATA).stream()).isEqualTo(1);
        assertThat(calls.paths).containsExactly(FAST, FAST);
        awaitEnds("complete", "complete");
    }

    @Test
    void answersKeepWithinTheWindowOfTheConnection() throws Exception {
        int taken = 0;
        for (int stream = 1; stream < 9; stream += 2) {
            taken += ask(stream, head("Range"), body(15_000)).answer().body().size();
        }

        int part = ask(9, head("Range"), body(15_000)).next(Http2FrameTypes.DATA).payload().length;

        assertThat(taken + part).isEqualTo(Http2CodecUtil.DEFAULT_WINDOW_SIZE);
        assertThat(part + client.window(0, 20_000).flush().answer().body().size())
                .isEqualTo(taken / 4);
    }

    @Test
    void anAnswerKeepsWithinTheWindowOfItsStream() throws Exception {
        reconnect(new Http2Settings().initialWindowSize(10));

        ask(1, head("Range"), body(100));

        assertThat(client.next(Http2FrameTypes.DATA).payload()).hasSize(10);
        assertThat(calls.ends).isEmpty();
        assertThat(client.window(1, 200).flush().answer().headers())
                .containsEntry("grpc-status", "0");
        awaitEnds("complete");
    }

    @Test
    void aSmallerTableOfHeadersIsConfirmed() throws Exception {
        reconnect(new Http2Settings().headerTableSize(0));

        ask(1, head("Range"), body(3));

        assertThat(client.next(Http2FrameTypes.HEADERS).payload())
                .as("begins with a new size of 0")
                .startsWith(0x20);
    }

    @Test
    void aClientMayPingWithEachRequest() throws Exception {
        for (int stream = 1; stream < 20; stream += 2) {
            client.ping();

            assertThat(ask(stream, head("Range"), body(3)).answer().headers())
                    .containsEntry("grpc-status", "0");
        }
    }

    @Test
    void aServiceHearsOfAClientThatCancelsOrLeaves() throws Exception {
        ask(1, head("Put"), body(3));
        ask(3, head("Put"), body(3));

        client.cancel(1).flush();
        awaitEnds("cancel");
        client.close();

        awaitEnds("cancel", "cancel");
        assertThat(calls.paths).containsExactly(FAST, FAST);
    }

    @Test
    void aDeadlineEndsACallWhoseClientReadsNothing() throws Exception {
        reconnect(new Http2Settings().initialWindowSize(1 << 30));
        client.window(0, 1 << 30);

        ask(1, head("Range").set("do", "flood").set("grpc-timeout", "500m"), body(3));

        awaitEnds("cancel");
        assertThat(calls.paths).containsExactly(FAST);
    }

    /// gRPC ends the call in any case.
    @Test
    void aDeadlineOfGrpcFreesAStreamWhoseClientReadsNothing() throws Exception {
        reconnect(new Http2Settings().initialWindowSize(1 << 30));
        client.window(0, 1 << 30);

        client.head(1, head("Range").set("do", "flood").set("grpc-timeout", "1S"));
        client.data(1, new byte[0], false).data(1, body(3), true).flush();

        awaitEnds("cancel");
        var call = (Http2Requests.CallControl) calls.controls.getFirst();
        Callable<Integer> streams = call.http2().connection()::numActiveStreams;
        await().until(() -> call.ctx().executor().submit(streams).get() == 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {FAST, GRPC})
    void aResetEndsACallWhoseClientReadsNothing(String path) throws Exception {
        reconnect(new Http2Settings().initialWindowSize(1 << 30));
        client.window(0, 1 << 30);

        client.head(1, head("Range").set("do", "flood, reset"));
        if (path.equals(GRPC)) {
            client.data(1, new byte[0], false);
        }
        client.data(1, body(3), true).flush();

        await().untilAsserted(() -> assertThat(calls.ends).hasSize(1));
        assertThat(calls.paths).containsExactly(path);
    }

    @Test
    void aCallUnderWayIsAnsweredWhileThePortStops() throws Exception {
        ask(1, head("Put"), body(3));
        await().until(() -> port.node.putsWaiting.get() == 1);

        port.port.shutdown();
        client.next(Http2FrameTypes.GO_AWAY);
        port.node.putMayEnd.countDown();

        assertThat(client.answer().headers()).containsEntry("grpc-status", "0");
    }
}
