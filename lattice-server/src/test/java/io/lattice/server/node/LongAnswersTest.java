package io.lattice.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.util.JsonFormat;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.gateway.wire.JsonText;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.DeleteRangeResponse;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeRequest.SortOrder;
import io.lattice.proto.etcdserverpb.RangeRequest.SortTarget;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.raft.TestNode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// A node whose answers may take 4.5 MiB together, with 10 MB in it: two long answers at a time.
final class LongAnswersTest {
    private static final long SECONDS = 30;
    private static final int KEYS = 50;
    private static final int VALUE_BYTES = 200_000;
    private static final RangeRequest ALL =
            RangeRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("k"))
                    .setRangeEnd(ByteString.copyFromUtf8("l"))
                    .build();

    /// The same keys, by a request that takes more than one frame and so never the fast path.
    private static final RangeRequest ALL_BY_GRPC =
            ALL.toBuilder().setKey(ByteString.copyFromUtf8("k" + "\0".repeat(20_000))).build();

    @TempDir static Path root;

    private static int port;
    private static LatticeNode node;
    private static ManagedChannel channel;

    private final List<SlowReader> slow = new ArrayList<>();

    @BeforeAll
    static void start() throws Exception {
        var ports = TestNode.addresses(2);
        port = ports.getLast().port();
        node =
                LatticeNode.start(
                        PlainConfig.of(
                                root,
                                "n1",
                                ports.getFirst().port(),
                                port,
                                "[limits]\nresponse_bytes_max = 4718592"),
                        pool ->
                                new ResponseMemory(
                                        pool, Duration.ofMinutes(1), Duration.ofMillis(200)));
        channel = connect();
        Random random = new Random(1);
        for (int i = 0; i < KEYS; i++) {
            byte[] value = new byte[VALUE_BYTES];
            random.nextBytes(value);
            put("k%03d".formatted(i), ByteString.copyFrom(value));
        }
    }

    @AfterEach
    void stopReaders() {
        slow.forEach(SlowReader::close);
    }

    @AfterAll
    static void stop() {
        channel.shutdownNow();
        node.stop();
    }

    private static ManagedChannel connect() {
        return NettyChannelBuilder.forAddress("127.0.0.1", port)
                .usePlaintext()
                .disableRetry()
                .flowControlWindow(64 << 10)
                .maxInboundMessageSize(64 << 20)
                .build();
    }

    private static KVGrpc.KVBlockingStub client() {
        return KVGrpc.newBlockingStub(channel).withDeadlineAfter(SECONDS, TimeUnit.SECONDS);
    }

    private static void put(String key, ByteString value) {
        var _ =
                client().put(
                                PutRequest.newBuilder()
                                        .setKey(ByteString.copyFromUtf8(key))
                                        .setValue(value)
                                        .build());
    }

    private static KeyValue get(String key) {
        RangeRequest request =
                RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
        return client().range(request).getKvs(0);
    }

    private static List<KeyValue> all() {
        return Stream.iterate(0, i -> i < KEYS, i -> i + 1)
                .map(i -> get("k%03d".formatted(i)))
                .toList();
    }

    static Stream<Named<RangeRequest>> requests() {
        return Stream.of(Named.of("a small request", ALL), Named.of("a large one", ALL_BY_GRPC));
    }

    @ParameterizedTest
    @MethodSource("requests")
    void answersAreWhole(RangeRequest request) {
        List<KeyValue> expected = all();

        RangeResponse ascending = client().range(request);
        RangeResponse descending =
                client().range(
                                request.toBuilder()
                                        .setSortTarget(SortTarget.MOD)
                                        .setSortOrder(SortOrder.DESCEND)
                                        .setLimit(30)
                                        .build());
        TxnResponse twice =
                client().txn(
                                TxnRequest.newBuilder()
                                        .addSuccess(RequestOp.newBuilder().setRequestRange(request))
                                        .addSuccess(RequestOp.newBuilder().setRequestRange(request))
                                        .build());
        List<KeyValue> streamed = new ArrayList<>();
        client().rangeStream(request)
                .forEachRemaining(chunk -> streamed.addAll(chunk.getRangeResponse().getKvsList()));

        assertThat(ascending.getKvsList()).isEqualTo(expected);
        assertThat(ascending.getCount()).isEqualTo(KEYS);
        assertThat(descending.getKvsList()).isEqualTo(expected.reversed().subList(0, 30));
        assertThat(descending.getMore()).isTrue();
        assertThat(twice.getResponsesList())
                .extracting(response -> response.getResponseRange().getKvsList())
                .containsExactly(expected, expected);
        assertThat(streamed).isEqualTo(expected);
    }

    /// Its answer is made after it was applied.
    @Test
    void writesWithLongAnswersAreAnswered() throws Exception {
        List<KeyValue> expected = all();
        List<KeyValue> copies = new ArrayList<>();
        for (KeyValue original : expected) {
            String copy = "copy of " + original.getKey().toStringUtf8();
            put(copy, original.getValue());
            copies.add(get(copy));
        }
        TxnRequest readAndPut =
                TxnRequest.newBuilder()
                        .addSuccess(RequestOp.newBuilder().setRequestRange(ALL))
                        .addSuccess(
                                RequestOp.newBuilder()
                                        .setRequestPut(
                                                PutRequest.newBuilder()
                                                        .setKey(ByteString.copyFromUtf8("x"))
                                                        .setPrevKv(true)))
                        .build();
        put("x", ByteString.copyFromUtf8("before"));

        TxnResponse.Builder inJson = TxnResponse.newBuilder();
        JsonFormat.parser().merge(json("txn", JsonText.of(readAndPut)), inJson);
        TxnResponse inProtobuf = client().txn(readAndPut);
        DeleteRangeResponse deletion =
                client().deleteRange(
                                DeleteRangeRequest.newBuilder()
                                        .setKey(ByteString.copyFromUtf8("copy"))
                                        .setRangeEnd(ByteString.copyFromUtf8("d"))
                                        .setPrevKv(true)
                                        .build());

        assertThat(inJson.getResponses(0).getResponseRange().getKvsList()).isEqualTo(expected);
        assertThat(inJson.getResponses(1).getResponsePut().getPrevKv().getValue().toStringUtf8())
                .isEqualTo("before");
        assertThat(inProtobuf.getResponses(0).getResponseRange().getKvsList()).isEqualTo(expected);
        assertThat(inProtobuf.getResponses(1).getResponsePut().getPrevKv().getVersion())
                .isEqualTo(2);
        assertThat(deletion.getPrevKvsList()).isEqualTo(copies);
        assertThat(deletion.getDeleted()).isEqualTo(KEYS);
        awaitOpen(0);
    }

    private static TxnRequest putAgain(List<KeyValue> keyValues) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (KeyValue keyValue : keyValues) {
            txn.addSuccess(
                    RequestOp.newBuilder()
                            .setRequestPut(
                                    PutRequest.newBuilder()
                                            .setKey(keyValue.getKey())
                                            .setIgnoreValue(true)
                                            .setPrevKv(true)));
        }
        return txn.build();
    }

    /// What one writes has to fit into the memory of all nodes.
    @Test
    void aTransactionWritesOnlySoManyValuesAgain() {
        List<KeyValue> many = new ArrayList<>();
        ByteString value = get("k000").getValue();
        for (int i = 0; i < 90; i++) {
            put("many%02d".formatted(i), value);
            many.add(get("many%02d".formatted(i)));
        }

        assertThatThrownBy(() -> client().txn(putAgain(many)))
                .hasMessage("INVALID_ARGUMENT: etcdserver: request is too large");
        TxnResponse fewer = client().txn(putAgain(many.subList(0, KEYS)));

        assertThat(fewer.getResponsesList())
                .extracting(response -> response.getResponsePut().getPrevKv())
                .isEqualTo(many.subList(0, KEYS));
        KeyValue after = get("many00");
        assertThat(after.getValue()).isEqualTo(value);
        assertThat(after.getVersion()).isEqualTo(2);
    }

    /// Such a call begins when this node has applied what was acknowledged before.
    @Test
    void callsWithATokenOfALaterLogEntryAreAnswered() {
        Metadata headers = new Metadata();
        headers.put(
                Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
                "abcdefghijklmnop." + Long.MAX_VALUE);
        KVGrpc.KVBlockingStub late =
                client().withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));
        ByteString key = ByteString.copyFromUtf8("y");

        assertThat(late.put(PutRequest.newBuilder().setKey(key).build()).hasHeader()).isTrue();
        assertThat(late.range(ALL).getKvsCount()).isEqualTo(KEYS);
        assertThat(
                        late.deleteRange(DeleteRangeRequest.newBuilder().setKey(key).build())
                                .getDeleted())
                .isEqualTo(1);
    }

    @Test
    void answersInJsonAreWhole() throws IOException, InterruptedException {
        TxnRequest txn =
                TxnRequest.newBuilder()
                        .addSuccess(RequestOp.newBuilder().setRequestRange(ALL))
                        .addSuccess(
                                RequestOp.newBuilder()
                                        .setRequestRange(ALL.toBuilder().setCountOnly(true)))
                        .build();

        assertThat(json("range", JsonText.of(ALL)).equals(JsonText.of(client().range(ALL))))
                .isTrue();
        assertThat(json("txn", JsonText.of(txn)).equals(JsonText.of(client().txn(txn)))).isTrue();
    }

    @Test
    void sortedListsAndPreviousValuesInJsonAreWhole() throws IOException, InterruptedException {
        RangeRequest sorted =
                ALL.toBuilder()
                        .setSortTarget(RangeRequest.SortTarget.VALUE)
                        .setSortOrder(RangeRequest.SortOrder.DESCEND)
                        .setLimit(12)
                        .build();
        DeleteRangeRequest deletion =
                DeleteRangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("json/"))
                        .setRangeEnd(ByteString.copyFromUtf8("json0"))
                        .setPrevKv(true)
                        .build();
        for (int i = 0; i < 3; i++) {
            put("json/" + i, ByteString.copyFrom(new byte[1_000_000]));
        }

        DeleteRangeResponse.Builder deleted = DeleteRangeResponse.newBuilder();
        JsonFormat.parser().merge(json("deleterange", JsonText.of(deletion)), deleted);

        assertThat(deleted.getPrevKvsCount()).isEqualTo(3);
        assertThat(json("range", JsonText.of(sorted)).equals(JsonText.of(client().range(sorted))))
                .isTrue();
    }

    /// Returns the body of a response, which must have announced its length.
    private static String json(String call, String request)
            throws IOException, InterruptedException {
        try (HttpClient client = HttpClient.newHttpClient()) {
            HttpResponse<String> response =
                    client.send(
                            HttpRequest.newBuilder(
                                            URI.create(
                                                    "http://127.0.0.1:" + port + "/v3/kv/" + call))
                                    .version(HttpClient.Version.HTTP_1_1)
                                    .timeout(Duration.ofSeconds(SECONDS))
                                    .POST(HttpRequest.BodyPublishers.ofString(request))
                                    .build(),
                            HttpResponse.BodyHandlers.ofString());
            assertThat(response.headers().firstValueAsLong("content-length"))
                    .hasValue(response.body().length());
            return response.body();
        }
    }

    @ParameterizedTest
    @MethodSource("requests")
    void whoTakesItsAnswerLateSeesNoLaterWrite(RangeRequest request) throws Exception {
        List<KeyValue> expected = all();
        SlowReader reader = reader(request);
        awaitOpen(1);

        put("k%03d".formatted(KEYS - 1), ByteString.copyFromUtf8("later"));
        reader.take();

        assertThat(reader.answer.get(SECONDS, TimeUnit.SECONDS).getKvsList()).isEqualTo(expected);
        awaitOpen(0);
        put("k%03d".formatted(KEYS - 1), expected.getLast().getValue());
    }

    @ParameterizedTest
    @MethodSource("requests")
    void whoGoesFreesItsView(RangeRequest request) {
        SlowReader reader = reader(request);
        awaitOpen(1);

        reader.close();

        awaitOpen(0);
    }

    @ParameterizedTest
    @MethodSource("requests")
    @Tag("faults")
    void whoTakesNothingIsCutOffWhenOthersWait(RangeRequest request) throws Exception {
        SlowReader first = reader(request);
        SlowReader second = reader(request);
        awaitOpen(2);

        // What is small needs no memory of theirs.
        assertThat(get("k000").getVersion()).isPositive();
        assertThat(node.parts().context().reads().open()).isEqualTo(2);
        assertThat(client().range(ALL).getKvsCount()).isEqualTo(KEYS);

        int cutOff = 0;
        for (SlowReader reader : List.of(first, second)) {
            reader.take();
            try {
                assertThat(reader.answer.get(SECONDS, TimeUnit.SECONDS).getKvsCount())
                        .isEqualTo(KEYS);
            } catch (ExecutionException e) {
                assertThat(e).hasCauseInstanceOf(StatusRuntimeException.class);
                cutOff++;
            }
        }
        assertThat(cutOff).as("one may be enough").isPositive();
        awaitOpen(0);
    }

    private static void awaitOpen(int count) {
        Awaitility.await("%d long answers".formatted(count))
                .atMost(SECONDS, TimeUnit.SECONDS)
                .pollInterval(Duration.ofMillis(5))
                .until(() -> node.parts().context().reads().open() == count);
    }

    private SlowReader reader(RangeRequest request) {
        SlowReader reader = new SlowReader(request);
        slow.add(reader);
        return reader;
    }

    /// Asks for everything, on a connection of its own, and takes no message until it is told to.
    private static final class SlowReader extends ClientCall.Listener<RangeResponse> {
        private final ManagedChannel connection = connect();
        private final ClientCall<RangeRequest, RangeResponse> call =
                connection.newCall(KVGrpc.getRangeMethod(), CallOptions.DEFAULT);
        private final CompletableFuture<RangeResponse> answer = new CompletableFuture<>();
        private @Nullable RangeResponse taken;

        SlowReader(RangeRequest request) {
            call.start(this, new Metadata());
            call.sendMessage(request);
            call.halfClose();
        }

        void take() {
            call.request(2);
        }

        void close() {
            call.cancel("enough", null);
            connection.shutdownNow();
        }

        @Override
        public void onMessage(RangeResponse message) {
            taken = message;
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (status.isOk()) {
                answer.complete(taken);
            } else {
                answer.completeExceptionally(status.asRuntimeException());
            }
        }
    }
}
