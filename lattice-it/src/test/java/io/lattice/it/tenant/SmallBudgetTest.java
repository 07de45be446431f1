package io.lattice.it.tenant;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.GivenHeap;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.NodeSpec;
import io.lattice.it.cluster.ServerKind;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// A node with a heap of 128 MiB runs on a large machine, and with a large log.
@Tag("faults")
class SmallBudgetTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final int KEYS = 15_000;

    @Test
    void aNodeStartsWithASegmentThatIsLargerThanItsHeap() {
        LatticeKind lattice = new LatticeKind("[raft]\nsegment_size_bytes = 268435456\n");
        TestCluster cluster = CLUSTERS.plain("segment", new GivenHeap(128, lattice), 1);
        PutRequest put =
                PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k"))
                        .setValue(ByteString.copyFrom(new byte[1 << 20]))
                        .build();
        for (int i = 0; i < 150; i++) {
            cluster.client(0).kv(60).put(put);
        }
        long revision = cluster.client(0).revision();

        cluster.kill(0);
        Clusters.restartEnded(cluster);

        assertThat(cluster.client(0).kv(60).put(put).getHeader().getRevision())
                .isEqualTo(revision + 1);
    }

    @Test
    void listsOnManyProcessorsWaitForMemory(@TempDir Path directory) throws Exception {
        LatticeKind kind = new LatticeKind();
        try (TestCluster cluster =
                TestCluster.prepare(TestCluster.Plan.plain(kind, 1, directory))) {
            NodeSpec node = cluster.node(0);
            List<String> command =
                    kind.command(node, new ServerKind.Layout("lists", List.of(node), null), false);
            Map<String, String> machine =
                    Map.of("_JAVA_OPTIONS", "-Xmx128m -XX:ActiveProcessorCount=64");
            try (ServerProcess process =
                    ServerProcess.start("n1", command, machine, directory.resolve("log"))) {
                Await.until(
                        "the node serves",
                        Duration.ofSeconds(120),
                        () -> cluster.client(0).linearizableProbe().hasHeader(),
                        () -> process.logTail(60));

                assertConcurrentListsSucceed(cluster.client(0));
            }
        }
    }

    private static void assertConcurrentListsSucceed(NodeClient client) throws Exception {
        client.grantWithKeys(1, 3_600, "k", KEYS);
        RangeRequest all =
                RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k"))
                        .setRangeEnd(ByteString.copyFromUtf8("l"))
                        .setSerializable(true)
                        .build();
        Callable<Integer> list = () -> client.kv(120).range(all).getKvsCount();

        try (ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
            for (Future<Integer> listed : clients.invokeAll(Collections.nCopies(96, list))) {
                assertThat(listed.get()).isEqualTo(KEYS);
            }
        }
    }
}
