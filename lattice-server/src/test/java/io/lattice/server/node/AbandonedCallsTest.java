package io.lattice.server.node;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.lattice.gateway.admission.Limit;
import io.lattice.gateway.rpc.Responses;
import io.lattice.proto.etcdserverpb.Compare;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.WatchCreateRequest;
import io.lattice.proto.etcdserverpb.WatchGrpc;
import io.lattice.proto.etcdserverpb.WatchRequest;
import io.lattice.proto.etcdserverpb.WatchResponse;
import io.lattice.raft.TestNode;
import io.lattice.server.config.ConfigLoader;
import io.lattice.server.config.LatticeConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A client retries its calls with a short deadline while the majority is lost. The calls that it has
/// given up stay in the node's queues, so they must go on counting against the limits.
@Timeout(120)
final class AbandonedCallsTest {
    private static final int CALLS_MAX = 10;
    private static final int STREAMS_MAX = 4;
    private static final long DEADLINE_MS = 50;
    private static final int VALUE_BYTES = 100_000;
    private static final ByteString KEY = copyFromUtf8("k");
    private static final RangeRequest GET = RangeRequest.newBuilder().setKey(KEY).build();

    @TempDir Path root;

    /// Two Raft ports, then two client ports.
    private final List<Integer> ports =
            TestNode.addresses(4).stream().map(address -> address.port()).toList();

    private LatticeNode first;
    private LatticeNode second;
    private ManagedChannel channel;

    @BeforeEach
    void start() throws Exception {
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<LatticeNode> other = threads.submit(() -> LatticeNode.start(config(2)));
            first = LatticeNode.start(config(1));
            second = other.get();
        }
        channel = NettyChannelBuilder.forAddress("127.0.0.1", ports.get(2)).usePlaintext().build();
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        first.stop();
        second.stop();
    }

    private LatticeConfig config(int node) throws Exception {
        String toml =
                """
                [cluster]
                node_id = "n%d"
                raft_bind = "127.0.0.1:%d"
                peers = ["n1=127.0.0.1:%d", "n2=127.0.0.1:%d"]
                [listeners.grpc]
                bind = "127.0.0.1:%d"
                insecure = true
                [paths]
                data_dir = "data"
                wal_dir = "wal"
                [telemetry]
                enabled = false
                [limits]
                request_timeout_ms = 100000
                calls_max = %d
                streams_max = %d
                """
                        .formatted(
                                node,
                                ports.get(node - 1),
                                ports.get(0),
                                ports.get(1),
                                ports.get(node + 1),
                                CALLS_MAX,
                                STREAMS_MAX);
        return ConfigLoader.load(toml, "test", root.resolve("n" + node), Map.of(), Map.of());
    }

    @Test
    void retriedCallsFillTheirLimitsAndFreeThemWhenTheMajorityIsBack() throws Exception {
        KVGrpc.newBlockingStub(channel).range(GET);
        second.stop();
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), "ahead.50000");
        Channel withLaterToken =
                ClientInterceptors.intercept(
                        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
        ByteString value = ByteString.copyFrom(new byte[VALUE_BYTES]);
        TxnRequest compare =
                TxnRequest.newBuilder()
                        .addCompare(Compare.newBuilder().setKey(KEY).setValue(value))
                        .addSuccess(RequestOp.newBuilder().setRequestRange(GET))
                        .build();

        for (Channel client : List.of(channel, withLaterToken)) {
            long before = requestBytes();
            await().until(() -> {
                assertThatThrownBy(() -> impatient(client).txn(compare))
                        .hasMessageContaining("DEADLINE_EXCEEDED");
                return requestBytes() - before >= 2 * VALUE_BYTES;
            });
        }
        await().untilAsserted(() ->
                assertThatThrownBy(() -> impatient(channel).range(GET))
                        .hasMessageContaining("limits.calls_max"));
        await().until(() -> watchBriefly().getCode() == Status.Code.RESOURCE_EXHAUSTED);

        assertThat(used(Limit.CALLS)).isEqualTo(CALLS_MAX);
        assertThat(used(Limit.STREAMS)).isEqualTo(STREAMS_MAX);
        assertThat(used(Limit.WATCHERS)).isPositive();
        second = LatticeNode.start(config(2));
        await().atMost(Duration.ofSeconds(60))
                .untilAsserted(() ->
                        assertThat(
                                        List.of(
                                                used(Limit.CALLS),
                                                used(Limit.STREAMS),
                                                used(Limit.WATCHERS),
                                                requestBytes()))
                                .containsOnly(0L));
    }

    private static KVGrpc.KVBlockingStub impatient(Channel client) {
        return KVGrpc.newBlockingStub(client).withDeadlineAfter(DEADLINE_MS, TimeUnit.MILLISECONDS);
    }

    private Status watchBriefly() throws Exception {
        Responses<WatchResponse> responses = new Responses<>();
        WatchGrpc.newStub(channel)
                .withDeadlineAfter(DEADLINE_MS, TimeUnit.MILLISECONDS)
                .watch(responses)
                .onNext(
                        WatchRequest.newBuilder()
                                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY))
                                .build());
        return responses.end();
    }

    private long used(Limit limit) {
        NodeContext node = first.parts().context();
        return node.pools().of(limit).of(node.tenants().get().defaultTenant().keyspace()).used();
    }

    private long requestBytes() {
        return first.parts().clientPort().requestMemory().heldBytes();
    }
}
