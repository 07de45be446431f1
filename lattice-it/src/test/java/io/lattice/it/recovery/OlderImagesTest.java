package io.lattice.it.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.PutRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Two of three members are put back from older images of their disks, and elect a leader. The third returns.
@Tag("faults")
@OwnProcesses
class OlderImagesTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(90);
    private static final int INTACT = 2;
    private static final int NEWER_WRITES = 10;

    @ParameterizedTest
    @ValueSource(ints = {0, 3})
    void theMemberWithTheNewerDataStaysStoppedAndKeepsIt(int writesOfThePair) throws IOException {
        TestCluster cluster = CLUSTERS.plain("after-" + writesOfThePair, new LatticeKind(), 3);
        put(cluster, "old", 1);
        cluster.killAll();
        for (int node : List.of(0, 1)) {
            run("cp", "-a", directory(cluster, node), directory(cluster, node) + ".image");
        }
        cluster.startAll();
        put(cluster, "newer", NEWER_WRITES);
        long revision = cluster.client(INTACT).linearizableProbe().getHeader().getRevision();
        cluster.terminate(INTACT);
        cluster.killAll();
        for (int node : List.of(0, 1)) {
            TestCluster.deleteTree(Path.of(directory(cluster, node)));
            run("mv", directory(cluster, node) + ".image", directory(cluster, node));
            cluster.startNode(node);
        }
        cluster.awaitReady(0);
        put(cluster, "other", writesOfThePair);

        for (int start = 0; start < 2; start++) {
            cluster.startNode(INTACT);
            assertThat(cluster.process(INTACT).awaitExit(LIMIT)).isNotZero();
            assertThat(cluster.process(INTACT).logTail(20))
                    .contains("has writes of group g1 that its leader lacks", "lattice recover");
        }

        String advice =
                Command.lattice(
                                LIMIT,
                                List.of(
                                        "recover",
                                        "--config",
                                        cluster.node(INTACT).config().toString()))
                        .orThrow()
                        .out();
        assertThat(advice).containsPattern("n3 +stopped .* " + revision + " ");
        if (writesOfThePair == 0) {
            assertThat(advice)
                    .contains(
                            "Force group g1 from the copy on n3",
                            "takes until it is stopped",
                            "--bump-revision");
        } else {
            assertThat(advice).contains("you have to choose one");
        }
    }

    private static String directory(TestCluster cluster, int node) {
        return cluster.node(node).config().getParent().toString();
    }

    private static void run(String... command) {
        Command.run(LIMIT, List.of(command)).orThrow();
    }

    private static void put(TestCluster cluster, String prefix, int count) {
        for (int i = 0; i < count; i++) {
            cluster.client(0)
                    .kv(LIMIT.toSeconds())
                    .put(
                            PutRequest.newBuilder()
                                    .setKey(ByteString.copyFromUtf8(prefix + i))
                                    .build());
        }
    }
}
