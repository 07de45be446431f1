package io.lattice.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.lattice.gateway.rpc.ResponseMemory;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.SnapshotRequest;
import io.lattice.proto.etcdserverpb.SnapshotResponse;
import io.lattice.raft.TestNode;
import io.lattice.statemachine.backup.SnapshotFile;
import io.lattice.statemachine.backup.SnapshotSummary;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A node with 4 MB in it.
class SnapshotStreamTest {
    private static final long SECONDS = 30;
    private static final int KEYS = 20;

    /// For a client that takes nothing: longer than a put takes on a busy machine.
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    @TempDir static Path root;

    private static LatticeNode node;
    private static ManagedChannel channel;

    @BeforeAll
    static void start() throws Exception {
        var ports = TestNode.addresses(2);
        node =
                LatticeNode.start(
                        PlainConfig.of(
                                root,
                                "n1",
                                ports.getFirst().port(),
                                ports.getLast().port(),
                                "[limits]\nresponse_bytes_max = 8388608"),
                        pool -> new ResponseMemory(pool, PATIENCE, PATIENCE));
        channel =
                NettyChannelBuilder.forAddress("127.0.0.1", ports.getLast().port())
                        .usePlaintext()
                        .disableRetry()
                        .flowControlWindow(64 << 10)
                        .build();
        for (int i = 0; i < KEYS; i++) {
            put("k" + i, 200_000);
        }
    }

    @AfterAll
    static void stop() {
        channel.shutdownNow();
        node.stop();
    }

    private static void put(String key, int bytes) {
        var _ =
                KVGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(SECONDS, TimeUnit.SECONDS)
                        .put(
                                PutRequest.newBuilder()
                                        .setKey(ByteString.copyFromUtf8(key))
                                        .setValue(ByteString.copyFrom(new byte[bytes]))
                                        .build());
    }

    /// Saves a snapshot, a piece whenever it is told to.
    private static final class Saver extends ClientCall.Listener<SnapshotResponse> {
        private final ClientCall<SnapshotRequest, SnapshotResponse> call =
                channel.newCall(MaintenanceGrpc.getSnapshotMethod(), CallOptions.DEFAULT);
        private final BlockingQueue<SnapshotResponse> pieces = new LinkedBlockingQueue<>();
        private final CompletableFuture<Status> end = new CompletableFuture<>();

        Saver() {
            call.start(this, new Metadata());
            call.sendMessage(SnapshotRequest.getDefaultInstance());
            call.halfClose();
        }

        SnapshotResponse next() throws InterruptedException {
            call.request(1);
            SnapshotResponse piece = pieces.poll(SECONDS, TimeUnit.SECONDS);
            assertThat(piece).isNotNull();
            return piece;
        }

        Status rest() throws Exception {
            call.request(Integer.MAX_VALUE);
            return end.get(SECONDS, TimeUnit.SECONDS);
        }

        @Override
        public void onMessage(SnapshotResponse message) {
            pieces.add(message);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            end.complete(status);
        }
    }

    @Test
    void aSnapshotShowsOneRevisionWhateverIsWrittenMeanwhile() throws Exception {
        Saver saver = new Saver();
        SnapshotResponse first = saver.next();

        put("later", 10);
        assertThat(saver.rest()).isEqualTo(Status.OK);

        Path file = root.resolve("snapshot.db");
        List<SnapshotResponse> rest = List.copyOf(saver.pieces);
        try (OutputStream out = Files.newOutputStream(file)) {
            first.getBlob().writeTo(out);
            for (SnapshotResponse piece : rest) {
                piece.getBlob().writeTo(out);
            }
        }
        assertThat(first.getRemainingBytes() + first.getBlob().size() + 32)
                .isEqualTo(Files.size(file));
        assertThat(rest.getLast().getRemainingBytes()).isZero();
        try (SnapshotFile saved = SnapshotFile.open(file)) {
            assertThat(saved.digest(true)).hasSize(32);
            SnapshotSummary summary = SnapshotSummary.of(saved);
            assertThat(summary.keys()).isEqualTo(KEYS);
            assertThat(summary.revision()).isEqualTo(KEYS + 1);
        }
    }

    @Test
    void aSnapshotThatNobodyTakesEndsWithAnError() throws Exception {
        Saver saver = new Saver();
        SnapshotResponse first = saver.next();

        // It takes nothing until the node has given up, which frees what the snapshot held.
        Awaitility.await("the node gives up")
                .atMost(SECONDS, TimeUnit.SECONDS)
                .until(() -> threads("lattice-snapshot") == 0);

        assertThat(saver.rest().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        long taken = saver.pieces.stream().mapToLong(piece -> piece.getBlob().size()).sum();
        assertThat(taken).isLessThan(first.getRemainingBytes());
    }

    private static long threads(String name) {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals(name))
                .count();
    }
}
