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
import org.junit.jupiter.api.Test;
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
        NewerData newer = putPairBack(cluster, writesOfThePair);
        // With a lower term, the pair's leader would step down when the third member returns.
        raiseTerm(cluster, newer.lastTerm());

        for (int start = 0; start < 2; start++) {
            cluster.startNode(INTACT);
            assertStopsAsDiverged(cluster, INTACT);
        }

        String advice = adviceOfIntactMember(cluster, newer);
        if (writesOfThePair == 0) {
            assertThat(advice)
                    .contains(
                            "Force group g1 from the copy on n3",
                            "takes until it is stopped",
                            "lattice force")
                    .doesNotContain("--bump-revision 0");
        } else {
            assertThat(advice).contains("you have to choose one");
        }
    }

    @Test
    void aMemberOnAnOlderImageDoesNotContinueItsWritesWithTheNewerOnes() throws IOException {
        TestCluster cluster = CLUSTERS.plain("intact-leads", new LatticeKind(), 3);
        NewerData newer = putPairBack(cluster, 3);
        // Only the member with the newer data can now win an election.
        cluster.kill(1);

        cluster.startNode(INTACT);

        assertStopsAsDiverged(cluster, 0);
        cluster.terminate(INTACT);
        assertThat(adviceOfIntactMember(cluster, newer))
                .contains("Force group g1 from the copy on n3");
    }

    private record NewerData(long revision, long lastTerm) {}

    /// Leaves the intact member stopped. The pair has then made its writes in the same term as the newer writes, and the
    /// intact member's log ends in a later term.
    private static NewerData putPairBack(TestCluster cluster, int writesOfThePair)
            throws IOException {
        put(cluster, "old", 1);
        // This leaves room for split votes after each of the two starts.
        long termOfWrites = term(cluster) + 4;
        cluster.killAll();
        for (int node : List.of(0, 1)) {
            run("cp", "-a", directory(cluster, node), directory(cluster, node) + ".image");
        }
        cluster.startAll();
        termOfWrites = raiseTerm(cluster, termOfWrites);
        put(cluster, "newer", NEWER_WRITES);
        raiseTerm(cluster, termOfWrites + 1);
        long revision = cluster.client(INTACT).linearizableProbe().getHeader().getRevision();
        cluster.terminate(INTACT);
        NewerData newer = new NewerData(revision, term(cluster));
        cluster.killAll();
        for (int node : List.of(0, 1)) {
            TestCluster.deleteTree(Path.of(directory(cluster, node)));
            run("mv", directory(cluster, node) + ".image", directory(cluster, node));
            cluster.startNode(node);
        }
        cluster.awaitReady(0);
        cluster.awaitReady(1);
        raiseTerm(cluster, termOfWrites);
        put(cluster, "other", writesOfThePair);
        return newer;
    }

    /// Moves the leadership between the first two members until the term is at least the given one, and returns the term.
    private static long raiseTerm(TestCluster cluster, long least) {
        while (term(cluster) < least) {
            cluster.makeLeader(cluster.awaitLeader() == 0 ? 1 : 0);
        }
        return term(cluster);
    }

    private static long term(TestCluster cluster) {
        return cluster.client(cluster.awaitLeader()).statusProbe().getRaftTerm();
    }

    private static void assertStopsAsDiverged(TestCluster cluster, int node) {
        assertThat(cluster.process(node).awaitExit(LIMIT)).isNotZero();
        assertThat(cluster.process(node).logText())
                .contains("has writes of group g1 that its leader lacks", "lattice recover");
    }

    private static String adviceOfIntactMember(TestCluster cluster, NewerData newer) {
        String config = cluster.node(INTACT).config().toString();
        String advice =
                Command.lattice(LIMIT, List.of("recover", "--without=n1,n2", "--config", config))
                        .orThrow()
                        .out();
        assertThat(advice).containsPattern("n3 +stopped .* " + newer.revision() + " ");
        return advice;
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
