package io.lattice.it.frontdoor;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.lattice.it.Clusters;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.WatchCreateRequest;
import io.lattice.proto.etcdserverpb.WatchGrpc;
import io.lattice.proto.etcdserverpb.WatchRequest;
import io.lattice.proto.etcdserverpb.WatchResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A client opens a stream for each watch on one connection, as jetcd does, and never closes one.
@Tag("faults")
@OwnProcesses
class ManyStreamsTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(90);

    private final AtomicInteger created = new AtomicInteger();
    private final Queue<Status> refusals = new ConcurrentLinkedQueue<>();

    @Test
    void streamsBeyondTheBudgetAreRefusedAndOtherCallsGoOn() {
        TestCluster cluster =
                CLUSTERS.plain("budget", new LatticeKind("[limits]\nstreams_max = 10500\n"), 1);

        watch(cluster, 10_600);

        assertThat(created).hasValue(10_500);
        assertThat(refusals)
                .hasSize(100)
                .allMatch(
                        status -> String.valueOf(status.getDescription()).contains("streams_max"));
        assertThat(cluster.client(0).linearizableProbe().hasHeader()).isTrue();
        assertThat(cluster.process(0).logText()).contains("refused a stream of client 127.");
    }

    @Test
    void aConnectionThatReachesAConfiguredLimitIsLogged() throws IOException {
        TestCluster cluster = CLUSTERS.plain("limit", new LatticeKind(), 1);
        Path config = cluster.node(0).config();
        cluster.takeDown(0);
        Files.writeString(
                config,
                Files.readString(config)
                        .replace("[listeners.grpc]", "[listeners.grpc]\nconnection_calls_max = 7"));
        cluster.startAll();

        watch(cluster, 7);

        Await.until(
                "the node warns",
                LIMIT,
                () -> cluster.process(0).logText().contains("has 7 open calls and streams"));
    }

    /// Opens watches in groups, because streams count against the memory for requests until their first message.
    private void watch(TestCluster cluster, int streams) {
        for (int opened = 1; opened <= streams; opened++) {
            WatchGrpc.newStub(cluster.client(0).channel())
                    .watch(new Counter())
                    .onNext(
                            WatchRequest.newBuilder()
                                    .setCreateRequest(
                                            WatchCreateRequest.newBuilder()
                                                    .setKey(ByteString.copyFromUtf8("key")))
                                    .build());
            int expected = opened;
            if (opened % 1_000 == 0 || opened == streams) {
                Await.until(
                        "each watch has a response",
                        LIMIT,
                        () -> created.get() + refusals.size() == expected);
            }
        }
    }

    private final class Counter implements StreamObserver<WatchResponse> {
        @Override
        public void onNext(WatchResponse response) {
            created.incrementAndGet();
        }

        @Override
        public void onError(Throwable failure) {
            refusals.add(Status.fromThrowable(failure));
        }

        @Override
        public void onCompleted() {}
    }
}
