package io.lattice.raft;

import static io.lattice.raft.TestNodes.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.peer.DelayedLink;
import io.lattice.raft.ratis.Follower;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// A follower, n3, catches up over a link that stalls and breaks.
@Timeout(180)
@Execution(ExecutionMode.CONCURRENT)
@Tag("faults")
class SlowFollowerTest {
    private static final int VALUE_BYTES = 400_000;
    private static final int VALUES = 25;

    @TempDir Path root;

    private final DelayedLink link = new DelayedLink(Duration.ZERO);
    private final List<PeerAddress> addresses = new ArrayList<>(TestNode.addresses(3));
    private final PeerAddress behindLink = addresses.removeLast();
    private final TestNodes nodes = new TestNodes(this::plan);
    private final Random random = new Random(1);
    private TestNode leader;
    private String slow;

    SlowFollowerTest() throws IOException {
        link.leadTo(behindLink.port());
        addresses.add(new PeerAddress("n3", "127.0.0.1", link.port()));
    }

    private TestNode.Plan plan(String nodeId) {
        List<PeerAddress> listening = new ArrayList<>(addresses.subList(0, 2));
        listening.add(behindLink);
        return new TestNode.Plan(
                        TestNode.settings(root.resolve(nodeId), nodeId, listening).raft(),
                        TestNode.settings(root.resolve(nodeId), nodeId, addresses).group())
                .withLongElectionTimeouts();
    }

    @BeforeEach
    void startAll() throws Exception {
        nodes.start(addresses);
        nodes.leadWithout("n3");
        leader = nodes.awaitLeader();
        slow = nodes.get("n3").handle().view().raftId();
        nodes.get("n3").put("before", "1");
    }

    @AfterEach
    void stopAll() throws IOException {
        nodes.close();
        link.close();
    }

    /// Values that hardly compress.
    private void putLargeValues() throws Exception {
        byte[] bytes = new byte[VALUE_BYTES / 4 * 3];
        for (int i = 0; i < VALUES; i++) {
            random.nextBytes(bytes);
            leader.put("large" + i, Base64.getEncoder().encodeToString(bytes));
        }
    }

    private void fillUntilPurged() throws Exception {
        long last = leader.handle().view().lastIndex();
        while (leader.handle().view().startIndex() <= last) {
            leader.fillFast(200);
        }
    }

    private static long bytesIn(Path folder) throws IOException {
        try (Stream<Path> tree = Files.walk(folder)) {
            return tree.filter(Files::isRegularFile)
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        }
    }

    private Path tmpOfSlow() {
        return plan("n3").store().resolve("tmp");
    }

    /// Returns the size of the snapshot, three quarters of which have arrived.
    private long stallASnapshot() throws Exception {
        nodes.stop(nodes.get("n3"));
        putLargeValues();
        fillUntilPurged();
        long size =
                leader.member().stateMachine().getLatestSnapshot().getFiles().stream()
                        .mapToLong(file -> file.getFileSize())
                        .sum();
        link.stallAfter(size * 3 / 4);
        nodes.start("n3");
        await().atMost(LIMIT).until(() -> link.isStalled() && bytesIn(tmpOfSlow()) > size * 2 / 3);
        return size;
    }

    private void awaitCaughtUp() throws Exception {
        leader.put("last", "1");
        await().atMost(LIMIT)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(nodes.get("n3").hash()).isEqualTo(leader.hash()));
        assertThat(FileTrees.list(tmpOfSlow()))
                .noneMatch(left -> left.toString().contains("snapshot-"));
        nodes.assertNothingFatal();
    }

    @Test
    void aSnapshotIsContinuedAfterARestartOfTheFollowerWhateverTheLeaderDeletesMeanwhile()
            throws Exception {
        long size = stallASnapshot();
        long logStart = leader.handle().view().startIndex();
        for (int i = 0; i < 5; i++) {
            leader.fillFast(200);
        }
        leader.member().stateMachine().reclaim(1);
        nodes.stop(nodes.get("n3"));
        link.breakOff();
        leader.fillFast(400);
        assertThat(leader.handle().view().startIndex()).isLessThan(logStart + 400);

        long carried = link.carried();
        link.resume();
        nodes.start("n3");

        awaitCaughtUp();
        assertThat(link.carried() - carried).isLessThan(size / 2);
        // The log is cut again.
        fillUntilPurged();
    }

    @Test
    void aSnapshotIsContinuedAfterARestartOfTheLeader() throws Exception {
        long size = stallASnapshot();
        String name = leader.settings().nodeId();
        // The other node would send files of its own.
        nodes.stop(nodes.get("n3"));
        nodes.stop(leader);
        link.breakOff();
        leader = nodes.start(name);
        nodes.leadWithout(name.equals("n1") ? "n2" : "n1");

        long carried = link.carried();
        link.resume();
        nodes.start("n3");

        awaitCaughtUp();
        assertThat(link.carried() - carried).isLessThan(size / 2);
    }

    private Follower slowAsTheLeaderSeesIt() {
        return leader.member().appenders().followers().stream()
                .filter(follower -> follower.raftId().equals(slow))
                .findFirst()
                .orElseThrow();
    }

    /// The closed segments of a node's log whose entries are on the heap.
    private static long cachedSegments(TestNode node) throws ReflectiveOperationException {
        Object found = node.handle().view().division().getRaftLog();
        for (String getter : List.of("getRaftLogCache", "getCachedSegmentNum")) {
            Method method = found.getClass().getDeclaredMethod(getter);
            method.setAccessible(true);
            found = method.invoke(found);
        }
        return (Long) found;
    }

    @Test
    void aStalledFollowerTakesLittleOfTheLeadersMemoryAndCatchesUpFromTheLogsFiles()
            throws Exception {
        long term = leader.handle().view().term();
        link.stallAfter(0);

        putLargeValues();

        Follower stalled = slowAsTheLeaderSeesIt();
        assertThat((stalled.nextIndex() - stalled.matchIndex() - 1) * VALUE_BYTES)
                .isLessThan(3 << 20);
        long stalledNanos = System.nanoTime();
        await("heartbeats are answered while the entries wait")
                .atMost(LIMIT)
                .until(() -> {
                    long stalledMs =
                            TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - stalledNanos);
                    return slowAsTheLeaderSeesIt().heardMs() < stalledMs;
                });
        await().atMost(LIMIT).until(() -> cachedSegments(leader) <= 2);
        link.resume();
        awaitCaughtUp();
        await().atMost(LIMIT).until(() -> cachedSegments(leader) <= 2);
        assertThat(nodes.get("n3").checkpointIndex()).as("it needed no snapshot").isEqualTo(-1);
        assertThat(leader.handle().view().term()).isEqualTo(term);
    }

    @Test
    void aRestartOfAFollowerIsTwoLinesInTheLeadersLog() throws Exception {
        try (LogLines own = LogLines.of("io.lattice.raft.ratis.PeerAvailability");
                LogLines ratis = LogLines.of("org.apache.ratis.grpc.server.GrpcLogAppender")) {
            nodes.stop(nodes.get("n3"));
            leader.fill(20);
            await().atMost(LIMIT).until(() -> own.count("lost peer " + slow) > 0);
            leader.fill(20);
            nodes.start("n3");
            await().atMost(LIMIT).until(() -> own.count("peer " + slow + " is back") > 0);

            assertThat(own.countWith(slow)).isEqualTo(2);
            assertThat(ratis.countWith(slow)).isZero();
        }
    }
}
