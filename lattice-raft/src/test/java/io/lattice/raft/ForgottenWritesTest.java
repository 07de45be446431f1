package io.lattice.raft;

import static io.lattice.raft.TestNodes.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.write.Durability;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// With [Durability#ASYNC] a machine that loses its power forgets what it has confirmed, and the cluster doesn't, as long as another
/// node has it. Nothing here is synced that may wait.
@Timeout(300)
@Tag("faults")
class ForgottenWritesTest {
    private static final Duration NEVER = Duration.ofDays(1);
    private static final String ELECTIONS = "org.apache.ratis.server.impl.LeaderElection";

    @TempDir Path root;

    private final List<PeerAddress> addresses = TestNode.addresses(3);
    private final Set<String> rebooted = new HashSet<>();
    private Durability durability = Durability.ASYNC;
    private final TestNodes nodes = new TestNodes(this::plan);

    private TestNode.Plan plan(String nodeId) {
        TestNode.Plan plan =
                PowerLoss.unsynced(
                                TestNode.settings(root.resolve(nodeId), nodeId, addresses), NEVER)
                        .with(durability, Duration.ofSeconds(TestNode.CALL_SECONDS));
        return rebooted.contains(nodeId) ? PowerLoss.rebooted(plan) : plan;
    }

    @BeforeEach
    void startAll() throws Exception {
        nodes.start(addresses);
        nodes.awaitLeader().put("before", "1");
    }

    @AfterEach
    void stopAll() {
        nodes.close();
    }

    private TestNode follower() {
        TestNode leader = nodes.awaitLeader();
        return nodes.all().stream().filter(node -> node != leader).findFirst().orElseThrow();
    }

    /// Returns how many entries each has forgotten.
    private List<Long> cutPower(Collection<TestNode> all) throws IOException {
        all.forEach(node -> rebooted.add(node.settings().nodeId()));
        return PowerLoss.cut(nodes, List.copyOf(all), root.resolve("left"));
    }

    /// Puts until no running node has the last one on its disk, since a new leadership syncs what it finds.
    ///
    /// @return the last key
    private String putUnsynced(String name) {
        AtomicInteger puts = new AtomicInteger();
        await().atMost(LIMIT)
                .until(() -> {
                    nodes.awaitLeader().put(name + puts.incrementAndGet(), "1");
                    return nodes.all().stream().allMatch(PowerLoss::isLogUnsynced);
                });
        return name + puts.get();
    }

    private static void awaitRecovery(TestNode node) {
        await().atMost(LIMIT).until(() -> node.member().log().maySupport(0, 0));
    }

    @Test
    void whoForgotWritesElectsNobodyWithoutThem() throws Exception {
        TestNode behind = follower();
        nodes.stop(behind);
        String kept = putUnsynced("kept by the leader");

        TestNode leader = nodes.awaitLeader();
        TestNode forgetful = follower();
        assertThat(cutPower(List.of(forgetful))).allMatch(entries -> entries > 0);
        nodes.stop(leader);
        try (LogLines elections = LogLines.of(ELECTIONS)) {
            TestNode back = nodes.start(behind.settings().nodeId());
            TestNode cut = nodes.start(forgetful.settings().nodeId());
            String asked = back.handle().view().memberId() + "-LeaderElection";
            await().atMost(LIMIT)
                    .until(() ->
                            elections.count(line ->
                                    line.startsWith(asked) && line.contains("REJECTED"))
                                    > 2);
            assertThat(cut.handle().view().leader()).isNull();
        }
        nodes.start(leader.settings().nodeId());

        for (TestNode node : nodes.all()) {
            assertThat(node.get(kept)).isEqualTo("1");
            awaitRecovery(node);
        }
        nodes.assertNothingFatal();
    }

    @Test
    void anIdleLeaderGivesBackWhatAFollowerForgot() throws Exception {
        TestNode leader = nodes.awaitLeader();
        for (int i = 0; i < 20; i++) {
            leader.put("k" + i, "v" + i);
        }

        TestNode forgetful = follower();
        assertThat(cutPower(List.of(forgetful))).allMatch(entries -> entries > 10);
        TestNode back = nodes.start(forgetful.settings().nodeId());

        awaitRecovery(back);
        assertThat(back.get("k19")).isEqualTo("v19");
        nodes.assertNothingFatal();
    }

    @Test
    void allThatLosePowerAtOnceGoOnWithTheLongestLog() throws Exception {
        TestNode leader = nodes.awaitLeader();
        leader.configure(Durability.QUORUM);
        leader.put("synced", "by all, since one node wants it");
        leader.configure(Durability.ASYNC);
        String lost = putUnsynced("lost");
        long revision = nodes.awaitLeader().revision();
        assertThat(cutPower(nodes.all())).allMatch(entries -> entries > 0);

        nodes.start(addresses);

        for (TestNode node : nodes.all()) {
            assertThat(node.get("synced")).isNotEmpty();
            assertThat(node.get(lost)).isEmpty();
            assertThat(node.revision()).isLessThan(revision);
            awaitRecovery(node);
        }
        nodes.awaitLeader().put("after", "1");
        nodes.assertNothingFatal();
    }

    @Test
    void aModeThatSyncsHoldsFromTheNextWriteOnAndAfterAnyStop() throws Exception {
        nodes.awaitLeader().put("unsynced", "1");
        List<Path> marks =
                addresses.stream()
                        .map(a -> plan(a.nodeId()).groupLog().resolve("current/unsynced"))
                        .toList();
        assertThat(marks).anyMatch(Files::exists);

        durability = Durability.QUORUM;
        nodes.all().forEach(node -> node.configure(Durability.QUORUM));
        for (int i = 0; i < 2; i++) {
            nodes.awaitLeader().put("synced" + i, "1");
        }
        await().atMost(LIMIT).until(() -> marks.stream().noneMatch(Files::exists));
        assertThat(cutPower(nodes.all())).containsOnly(0L);
        nodes.start(addresses);

        for (TestNode node : nodes.all()) {
            assertThat(node.member().log().maySupport(0, 0)).isTrue();
            assertThat(node.get("synced1")).isEqualTo("1");
        }
        nodes.assertNothingFatal();
    }
}
