package io.lattice.raft;

import static io.lattice.raft.TestNodes.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.member.Membership;
import io.lattice.statemachine.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A node without its disk is taken in again, whatever became of its former attempts, while the others go on.
/// `-Dlattice.seed=N` replays the moments at which it dies, `-Dlattice.rounds=N` plays more rounds.
@Timeout(600)
@Tag("faults")
class KilledWhileJoiningTest {
    private static final int DELAY_MS_MAX = 300;
    private static final int ROUNDS = Integer.getInteger("lattice.rounds", 1);

    @TempDir Path root;

    /// That have been lost. Only n3 starts again.
    private int disks;

    private final List<PeerAddress> addresses = TestNode.addresses(3);
    private final TestNodes nodes =
            new TestNodes(nodeId ->
                    TestNode.settings(root.resolve(nodeId + "-" + disks), nodeId, addresses));

    @BeforeEach
    void startAll() throws Exception {
        nodes.start(addresses);
        nodes.awaitLeader().put("before", "1");
    }

    @AfterEach
    void stopAll() throws IOException {
        nodes.close();
    }

    /// It gets another disk, since what is killed in this process may go on holding its files.
    private void loseDisk() {
        disks++;
    }

    private void assertServes(TestNode node) throws Exception {
        assertThat(node.get("before")).isEqualTo("1");
        nodes.assertNothingFatal();
    }

    private String addressOfN3() {
        return "127.0.0.1:" + addresses.getLast().port();
    }

    /// Lines about this test's nodes.
    private Predicate<String> ofOurs(String start) {
        return line -> line.startsWith(start) && line.contains(addressOfN3());
    }

    private static void kill(TestNode.Beginning node) {
        try {
            node.kill();
        } catch (InterruptedException | IOException e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void aNodeThatLosesItsDiskAgainWhileItIsTakenInIsTakenInTheNextTime() throws Exception {
        nodes.stop(nodes.get("n3"));
        loseDisk();
        // Not the whole package: the joiner must be able to log while the action waits for its end.
        try (LogLines lines = LogLines.of("io.lattice.raft.member.MembershipChanges")) {
            CompletableFuture<TestNode.Beginning> first = new CompletableFuture<>();
            // Its leader is about to add it.
            lines.whenOne(ofOurs("changing the members"), () -> kill(first.join()));
            first.complete(nodes.begin("n3"));
            await().atMost(LIMIT).until(() -> first.join().isDone());

            loseDisk();
            TestNode back = nodes.start("n3");

            assertServes(back);
            assertThat(nodes.awaitLeader().handle().view().listeners()).isEmpty();
            nodes.stop(back);
        }
        long seed = Seeds.single();
        System.out.println("-Dlattice.seed=" + seed);
        Random random = new Random(seed);
        for (int round = 0; round < ROUNDS; round++) {
            dieAtAnyMomentAndComeBack(random);
        }
    }

    private void dieAtAnyMomentAndComeBack(Random random) throws Exception {
        loseDisk();
        try (LogLines lines = LogLines.of(Membership.class.getPackage())) {
            TestNode.Beginning first = nodes.begin("n3");
            await().atMost(LIMIT).until(() -> lines.count(ofOurs("changing the members")) > 0);
            TimeUnit.MILLISECONDS.sleep(random.nextInt(DELAY_MS_MAX));
            kill(first);
        }
        loseDisk();

        TestNode back = nodes.start("n3");

        assertServes(back);
        nodes.stop(back);
    }

    /// Somebody has started another machine with a copy of the node's configuration.
    @Test
    void aNodeThatIsNotWhereTheOthersReachItIsTurnedAwayAndHarmsNobody() throws Exception {
        for (int round = 0; round < ROUNDS; round++) {
            beReplacedForAWhile(root.resolve("copy" + round));
        }
    }

    private void beReplacedForAWhile(Path copy) throws Exception {
        nodes.leadWithout("n3");
        List<PeerAddress> elsewhere = new ArrayList<>(addresses.subList(0, 2));
        elsewhere.addAll(TestNode.addresses(3).subList(2, 3));
        String real = nodes.get("n3").handle().view().raftId();
        try (LogLines lines = LogLines.of(Membership.class.getPackage())) {
            TestNode.Beginning impostor =
                    TestNode.startAsync(
                            new TestNode.Plan(
                                    TestNode.settings(copy, "n3", elsewhere).raft(),
                                    TestNode.settings(copy, "n3", addresses).group()),
                            1_000);

            await().atMost(LIMIT)
                    .until(() ->
                            lines.countWith("cannot join the group: " + real + " answers at ") > 0);
            await().atMost(LIMIT)
                    .until(() ->
                            lines.count(line ->
                                    line.startsWith("not in group test yet: ")
                                            && line.contains(real + " answers at "))
                                    > 0);
            nodes.stop(nodes.get("n3"));
            await().atMost(LIMIT)
                    .until(() -> lines.countWith("nothing answers at " + addressOfN3()) > 0);
            loseDisk();
            TestNode back = nodes.start("n3");

            assertServes(back);
            assertThat(impostor.isDone()).isFalse();
            impostor.giveUp();
        }
    }
}
