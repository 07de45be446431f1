package io.lattice.raft;

import static io.lattice.raft.TestNodes.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.ratis.RatisServer;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.server.leader.LogAppender;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Three nodes in this JVM, over real connections and directories.
@Timeout(180)
@Execution(ExecutionMode.CONCURRENT)
class RaftGroupTest {
    private static final int TRIES_MAX = 5;

    /// Marks a test that an election would spoil.
    private static final String KEEPS_LEADER = "keeps-leader";

    @TempDir Path root;

    private final List<PeerAddress> addresses = TestNode.addresses(3);
    private final TestNodes nodes = new TestNodes(this::plan);
    private boolean keepsLeader;

    private TestNode.Plan plan(String nodeId) {
        TestNode.Plan plan = TestNode.settings(root.resolve(nodeId), nodeId, addresses);
        return keepsLeader ? plan.withLongElectionTimeouts() : plan;
    }

    @BeforeEach
    void startAll(TestInfo test) throws Exception {
        keepsLeader = test.getTags().contains(KEEPS_LEADER);
        nodes.start(addresses);
        nodes.awaitLeader();
    }

    @AfterEach
    void stopAll() throws IOException {
        nodes.close();
    }

    private TestNode follower() {
        TestNode leader = nodes.awaitLeader();
        return nodes.all().stream().filter(n -> n != leader).findFirst().orElseThrow();
    }

    private void awaitSameContent() {
        await().atMost(LIMIT)
                // A store can't be read while a snapshot replaces it.
                .ignoreExceptionsInstanceOf(IllegalStateException.class)
                .untilAsserted(() ->
                        assertThat(nodes.all().stream().map(TestNode::hash).distinct()).hasSize(1));
    }

    @Test
    void everyNodeWritesAndEveryNodeReadsIt() throws Exception {
        for (TestNode writer : List.copyOf(nodes.all())) {
            String key = "from " + writer.settings().nodeId();
            writer.put(key, "1");

            for (TestNode reader : nodes.all()) {
                assertThat(reader.get(key)).isEqualTo("1");
            }
        }
        awaitSameContent();
        nodes.assertNothingFatal();
    }

    @Test
    void leadershipIsHandedOverWhileWritesGoOn() throws Exception {
        // A handover may end before the first put, or leave its only put with an unknown outcome.
        int acknowledged = 0;
        for (int round = 0; round < 5 && acknowledged == 0; round++) {
            acknowledged = handOverWhileWriting("k" + round + "-");
        }
        assertThat(acknowledged).isPositive();
    }

    /// Returns the number of acknowledged puts that began during the handover.
    private int handOverWhileWriting(String prefix) throws Exception {
        TestNode old = nodes.awaitLeader();
        TestNode next = follower();
        List<CompletableFuture<Long>> puts = new ArrayList<>();
        old.put("a", "1");

        CompletableFuture<?> transfer =
                old.handle().transferLeadership(next.handle().view().raftId());
        while (!transfer.isDone()) {
            CompletableFuture<Long> put = next.putAsync(prefix + puts.size(), "v");
            puts.add(put);
            await().atMost(LIMIT).until(() -> put.isDone() || transfer.isDone());
        }

        await().atMost(LIMIT).until(next::leads);
        assertThat(next.get("a")).isEqualTo("1");
        int acknowledged = 0;
        for (int i = 0; i < puts.size(); i++) {
            if (succeeds(puts.get(i))) {
                acknowledged++;
                assertThat(old.get(prefix + i)).isEqualTo("v");
            }
        }
        old.put("b", "2");
        assertThat(next.get("b")).isEqualTo("2");
        awaitSameContent();
        nodes.assertNothingFatal();
        return acknowledged;
    }

    @Test
    @Tag(KEEPS_LEADER)
    void balancingAvoidsANodeWhoseHealthMonitorHasHandedOver() {
        TestNode old = nodes.awaitLeader();
        assertThat(old.member().wasRelieved()).isFalse();

        nodes.all().forEach(node -> node.monitorHealth(node == old));

        await().atMost(LIMIT).until(() -> nodes.awaitLeader() != old);
        assertThat(old.member().wasRelieved()).isTrue();
        nodes.assertNothingFatal();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    @Tag(KEEPS_LEADER)
    void aLeaderDoesNotHandOverToAFollowerThatHasJustStopped(int stopped) throws Exception {
        TestNode old = nodes.awaitLeader();
        List<TestNode> followers = nodes.all().stream().filter(node -> node != old).toList();
        String gone = followers.get(stopped).handle().view().raftId();
        nodes.all().forEach(node -> node.monitorHealth(false));
        old.put("a", "1");
        awaitSameContent();

        nodes.stop(followers.get(stopped));
        await().atMost(LIMIT).until(() -> !old.handle().health().reaches(gone));
        var _ = old.member().handOver();

        await().atMost(LIMIT).until(followers.get(1 - stopped)::leads);
    }

    /// False if the write's fate is unknown.
    private static boolean succeeds(CompletableFuture<Long> put) throws Exception {
        try {
            put.get(60, TimeUnit.SECONDS);
            return true;
        } catch (ExecutionException e) {
            assertThat(TestNode.isFateUnknown(e)).as(e.toString()).isTrue();
            return false;
        }
    }

    @Test
    void theOthersElectALeaderWhenTheirsIsGone() throws Exception {
        TestNode old = nodes.awaitLeader();
        old.put("a", "1");

        nodes.stop(old);

        TestNode next = nodes.awaitLeader();
        assertThat(next.get("a")).isEqualTo("1");
        next.put("b", "2");
        assertThat(follower().get("b")).isEqualTo("2");
        assertThat(isDispensable(next, old)).isTrue();
        assertThat(isDispensable(next, follower())).isFalse();
        TestNode last = follower();
        nodes.stop(last);
        assertThat(isDispensable(next, last)).as("next can't commit without it").isFalse();
    }

    private static boolean isDispensable(TestNode asked, TestNode member) {
        return asked.handle()
                .peers()
                .isDispensable(member.handle().view().raftId(), TimeUnit.SECONDS.toNanos(5))
                .join();
    }

    @Test
    @Tag("faults")
    void aFollowerWhoseSenderDiedIsServedAgain() throws Exception {
        TestNode leader = nodes.awaitLeader();
        TestNode cutOff = follower();
        leader.put("before", "1");
        long term = leader.handle().view().term();

        sender(leader, cutOff).stopAsync().get(30, TimeUnit.SECONDS);
        leader.put("after", "2");

        await().atMost(LIMIT).until(() -> cutOff.getLocally("after").equals("2"));
        // By another leadership, as Ratis doesn't do it by itself.
        assertThat(cutOff.handle().view().term()).isGreaterThan(term);
        cutOff.put("last", "3");
        assertThat(nodes.awaitLeader().get("last")).isEqualTo("3");
        awaitSameContent();
        nodes.assertNothingFatal();
    }

    @Test
    void aPeerThatIsAwayCostsItsLeaderAFewAttemptsASecond() throws Exception {
        TestNode away = follower();
        LogAppender sender = sender(nodes.awaitLeader(), away);
        long asked = sender.getCallId();
        nodes.stop(away);

        // The first attempts come almost without pauses.
        await().atMost(LIMIT)
                .until(() -> sender.getFollower().getLastRpcResponseTime().elapsedTimeMs() > 1_500);

        assertThat(sender.getCallId() - asked).isLessThan(1_000);
        long later = sender.getCallId();
        await().atMost(LIMIT).until(() -> sender.getCallId() > later + 1);
    }

    @Test
    @Tag("faults")
    void aPeerThatWasAwayIsServedAgainByTheSameLeadership() throws Exception {
        int tries = 1;
        // On a busy machine another leader may be elected meanwhile.
        while (!isServedAgainByTheSameLeadership()) {
            assertThat(tries++).isLessThan(TRIES_MAX);
        }
        nodes.assertNothingFatal();
    }

    private boolean isServedAgainByTheSameLeadership() throws Exception {
        TestNode away = follower();
        TestNode leader = nodes.awaitLeader();
        long term = leader.handle().view().term();
        String name = away.settings().nodeId();
        LogAppender sender = sender(leader, away);
        nodes.stop(away);
        await().atMost(LIMIT)
                .until(() -> sender.getFollower().getLastRpcResponseTime().elapsedTimeMs() > 1_500);
        String value = String.valueOf(term);
        nodes.awaitLeader().put("meanwhile", value);

        TestNode back = nodes.start(name);

        await().atMost(LIMIT).until(() -> value.equals(back.getLocally("meanwhile")));
        return leader.handle().view().term() == term && sender(leader, back) == sender;
    }

    private static LogAppender sender(TestNode leader, TestNode follower) {
        return Objects.requireNonNull(
                leader.member().appenders().get(follower.handle().view().raftId()));
    }

    @Test
    @Tag("faults")
    void aLeaderWhoseEntriesRatisRefusesForGoodGivesUpLeadership() throws Exception {
        TestNode old = nodes.awaitLeader();
        old.put("before", "1");

        old.exhaustPermits();

        assertThat(old.putAsync("after", "2").get(30, TimeUnit.SECONDS)).isPositive();
        TestNode next = nodes.awaitLeader();
        assertThat(next).isNotSameAs(old);
        assertThat(next.get("after")).isEqualTo("2");
        awaitSameContent();
        nodes.assertNothingFatal();
    }

    @Test
    @Tag(KEEPS_LEADER)
    void aFollowerThatWasAwayTooLongIsCaughtUpByASnapshot() throws Exception {
        TestNode away = follower();
        String name = away.settings().nodeId();
        nodes.awaitLeader().put("before", "1");
        String awayId = away.handle().view().raftId();
        long lastSeen = away.handle().view().lastIndex();
        nodes.stop(away);

        TestNode leader = fillUntilPurged(lastSeen + 1);
        LogAppender sender = sender(leader, away);
        try (LogLines log = LogLines.of(RatisServer.class.getPackage())) {
            long asked = sender.getCallId();
            await().atMost(LIMIT).until(() -> sender.getCallId() >= asked + 10);
            assertThat(log.count(line -> line.contains("snapshot") && line.contains(awayId)))
                    .as("snapshots for nobody")
                    .isZero();
        }
        nodes.start(name);

        awaitSameContent();
        TestNode back = nodes.get(name);
        assertThat(back.handle().store().applied().index()).isGreaterThan(lastSeen + 1);
        assertThat(back.get("before")).isEqualTo("1");
        back.put("after", "2");
        assertThat(nodes.awaitLeader().get("after")).isEqualTo("2");
        awaitSameContent();
        nodes.assertNothingFatal();

        nodes.stop(back);
        nodes.start(name);
        awaitSameContent();
        nodes.assertNothingFatal();

        wipedNodeRejoinsWhileWritesGoOn(name);
    }

    /// Returns the leader, whose log doesn't have this entry any more.
    private TestNode fillUntilPurged(long index) throws Exception {
        TestNode leader = nodes.awaitLeader();
        while (leader.handle().view().startIndex() <= index) {
            leader.fillFast(200);
            leader = nodes.awaitLeader();
        }
        return leader;
    }

    /// With the log's beginning gone.
    private void wipedNodeRejoinsWhileWritesGoOn(String name) throws Exception {
        TestNode leader = nodes.awaitLeader();
        TestNode wiped = nodes.get(name) == leader ? follower() : nodes.get(name);
        long term = leader.handle().view().term();
        nodes.stop(wiped);
        FileTrees.delete(wiped.settings().walDirectory());
        FileTrees.delete(wiped.settings().dataDirectory());
        AtomicBoolean joined = new AtomicBoolean();
        CompletableFuture<Long> writes =
                CompletableFuture.supplyAsync(() -> writeUntil(joined, leader));

        nodes.start(wiped.settings().nodeId());
        joined.set(true);

        assertThat(writes.get(LIMIT.toSeconds(), TimeUnit.SECONDS)).isPositive();
        awaitSameContent();
        assertThat(leader.handle().view().term()).as("nobody had to help out").isEqualTo(term);
        nodes.assertNothingFatal();
    }

    /// The number of writes.
    private static long writeUntil(AtomicBoolean done, TestNode node) {
        try {
            long written = 0;
            while (!done.get()) {
                node.put("meanwhile", Long.toString(written++));
            }
            return written;
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void aWipedNodeRejoinsUnderANewIdentityInTheOldOnesPlace() throws Exception {
        TestNode wiped = follower();
        String name = wiped.settings().nodeId();
        String oldId = wiped.handle().view().raftId();
        nodes.awaitLeader().fill(20);
        nodes.stop(wiped);
        FileTrees.delete(wiped.settings().walDirectory());
        FileTrees.delete(wiped.settings().dataDirectory());

        nodes.start(name);

        TestNode back = nodes.get(name);
        String newId = back.handle().view().raftId();
        assertThat(newId).startsWith(name + "~").isNotEqualTo(oldId);
        await().atMost(LIMIT)
                .untilAsserted(() ->
                        assertThat(nodes.awaitLeader().handle().members())
                                .hasSize(3)
                                .extracting(GroupHandle.Member::raftId)
                                .contains(newId)
                                .doesNotContain(oldId));
        back.put("after", "1");
        assertThat(nodes.awaitLeader().get("after")).isEqualTo("1");
        awaitSameContent();
        nodes.assertNothingFatal();
    }

    @Test
    @Tag("faults")
    void allNodesKilledAtOnceLoseNothing() throws Exception {
        TestNode leader = nodes.awaitLeader();
        leader.fill(50);
        leader.put("a", "1");
        String hash = leader.hash();
        Map<String, TestNode.Plan> killed = new HashMap<>();
        for (TestNode node : nodes.all()) {
            killed.put(
                    node.settings().nodeId(),
                    node.copyAsKilled(root.resolve("killed-" + node.settings().nodeId())));
        }
        nodes.close();
        for (TestNode.Plan settings : killed.values()) {
            FileTrees.delete(root.resolve(settings.nodeId()));
            java.nio.file.Files.move(
                    Objects.requireNonNull(settings.walDirectory().getParent()),
                    root.resolve(settings.nodeId()));
        }

        nodes.start(addresses);

        for (TestNode node : nodes.all()) {
            assertThat(node.get("a")).isEqualTo("1");
            assertThat(node.hash()).isEqualTo(hash);
        }
        nodes.assertNothingFatal();
    }

    /// Its state was never flushed, and nobody tells it how much of its log is committed.
    @Test
    @Tag("faults")
    void aKilledNodeComesBackToWhereItWasWithoutALeader() throws Exception {
        nodes.awaitLeader().fill(50);
        TestNode follower = follower();
        String hash = follower.hash();
        TestNode.Plan killed = follower.copyAsKilled(root.resolve("killed"));
        nodes.close();

        try (TestNode alone = TestNode.start(killed, 1_000)) {
            await().atMost(LIMIT).until(() -> alone.hash().equals(hash));

            assertThat(alone.handle().view().leader()).isNull();
            assertThat(alone.fatal()).isEmpty();
        }
    }
}
