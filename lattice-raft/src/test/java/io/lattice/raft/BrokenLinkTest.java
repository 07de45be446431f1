package io.lattice.raft;

import static io.lattice.raft.TestNodes.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lattice.proto.peer.ReadIndexReply;
import io.lattice.proto.peer.ReadIndexRequest;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.peer.DelayedLink;
import io.lattice.raft.ratis.RaftView;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.server.storage.SnapshotManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// What the others have to do with one node goes over a link that breaks.
@Timeout(180)
@Tag("faults")
class BrokenLinkTest {
    @TempDir Path root;

    private final DelayedLink link = new DelayedLink(Duration.ZERO);
    private final List<PeerAddress> addresses = new ArrayList<>(TestNode.addresses(3));
    private final PeerAddress behindLink = addresses.removeLast();
    private final TestNodes nodes = new TestNodes(this::plan);

    /// Set by a test that requires the same leader throughout, also on a busy machine.
    private boolean keepsLeader;

    BrokenLinkTest() throws IOException {
        link.leadTo(behindLink.port());
        addresses.add(new PeerAddress("n3", "127.0.0.1", link.port()));
    }

    @AfterEach
    void stopAll() throws IOException {
        nodes.close();
        link.close();
    }

    private TestNode.Plan plan(String nodeId) {
        List<PeerAddress> listening = new ArrayList<>(addresses.subList(0, 2));
        listening.add(behindLink);
        TestNode.Plan plan =
                new TestNode.Plan(
                        TestNode.settings(root.resolve(nodeId), nodeId, listening).raft(),
                        TestNode.settings(root.resolve(nodeId), nodeId, addresses).group());
        return keepsLeader ? plan.withLongElectionTimeouts() : plan;
    }

    @Test
    void aFollowerWhoseHostDiedWithTheSnapshotIsSentWhatItNeedsWhenItIsBack() throws Exception {
        keepsLeader = true;
        nodes.start(addresses);
        nodes.awaitLeader().put("before", "1");
        nodes.stop(nodes.get("n3"));
        TestNode leader = nodes.awaitLeader();
        long had = leader.handle().view().lastIndex();
        while (leader.handle().view().startIndex() <= had) {
            leader.fillFast(200);
        }

        TestNode dying;
        try (LogLines lines = LogLines.of(SnapshotManager.class)) {
            // Before the answer leaves.
            lines.whenOne(
                    line ->
                            line.startsWith("Installed snapshot, renaming")
                                    && line.contains(root.toString()),
                    link::abandon);
            dying = nodes.start("n3");
            await().atMost(LIMIT).until(link::isAbandoned);
        }
        nodes.stop(dying);
        leader.put("meanwhile", "1");
        TestNode back = nodes.start("n3");

        await().atMost(LIMIT)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(back.getLocally("meanwhile")).isEqualTo("1"));
        assertThat(leader.leads()).isTrue();
        nodes.assertNothingFatal();
    }

    /// As after a break of the network, when TCP waits long before it tries again.
    @Test
    void aFollowerWhoseConnectionsAreDeadIsReachedByNewOnes() throws Exception {
        nodes.start(addresses);
        nodes.leadWithout("n3");
        nodes.awaitLeader().put("before", "1");

        link.abandon();
        nodes.get("n1").put("after", "1");

        await().atMost(LIMIT)
                .ignoreExceptions()
                .untilAsserted(
                        () -> assertThat(nodes.get("n3").getLocally("after")).isEqualTo("1"));
        nodes.assertNothingFatal();
    }

    /// The entry takes longer than the check for dead connections would wait on an idle link.
    @Test
    void aSlowLinkIsNotMistakenForADeadOne() throws Exception {
        nodes.start(addresses);
        nodes.leadWithout("n3");
        String large = "x".repeat(1_400_000);

        link.limitTo(150_000);
        nodes.awaitLeader().put("large", large);

        await().atMost(LIMIT)
                .ignoreExceptions()
                .until(() -> large.equals(nodes.get("n3").getLocally("large")));
        nodes.assertNothingFatal();
    }

    /// The follower's own requests reach the leader, but its acknowledgements do not.
    @Test
    void aFollowerCommitsBeforeItsLeaderWhoseReadsCoverThatWrite() throws Exception {
        keepsLeader = true;
        nodes.start(addresses);
        nodes.leadWithout("n3");
        TestNode leader = nodes.awaitLeader();
        leader.raiseLevel();
        nodes.stop(nodes.get(leader.settings().nodeId().equals("n1") ? "n2" : "n1"));
        TestNode follower = nodes.get("n3");
        RaftView view = follower.handle().view();

        await().atMost(LIMIT).pollInSameThread().until(() -> commitsAlone(follower, leader));

        assertThat(follower.get("key")).isEqualTo("new");
        assertThat(leader.getLocally("key")).isEqualTo("old");
        CompletableFuture<ReadIndexReply> index = new CompletableFuture<>();
        ReadIndexRequest request =
                ReadIndexRequest.newBuilder().setRaftId(view.raftId()).setTerm(view.term()).build();
        leader.member().services().readIndex(request, index::complete);
        assertThat(index.get(LIMIT.toSeconds(), TimeUnit.SECONDS).getIndex())
                .isEqualTo(view.committedIndex())
                .isGreaterThan(leader.handle().view().committedIndex());
        CompletableFuture<String> read = leader.getAsync("key");

        link.breakOff();

        assertThat(read.get(LIMIT.toSeconds(), TimeUnit.SECONDS)).isEqualTo("new");
        nodes.assertNothingFatal();
    }

    /// Has the follower write while its acknowledgements are lost. An announcement is sent only once and may be dropped,
    /// so if the write does not end soon, this method mends the link and returns false.
    private boolean commitsAlone(TestNode follower, TestNode leader) throws Exception {
        leader.put("key", "old");
        // Announcements have a connection of their own, which cannot open without answers.
        List<String> raftIds = List.of(follower.handle().view().raftId());
        if (leader.handle().peers().answering(raftIds, LIMIT.toNanos()).get().isEmpty()) {
            return false;
        }
        link.loseAnswers();
        CompletableFuture<Long> put = follower.putAsync("key", "new");
        try {
            return put.get(1, TimeUnit.SECONDS) > 0;
        } catch (TimeoutException unannounced) {
            link.breakOff();
            assertThat(put.get(LIMIT.toSeconds(), TimeUnit.SECONDS)).isPositive();
            return false;
        }
    }

    /// Nothing else can be written before that entry is committed, and nobody but this follower is there to store it.
    @Test
    void anEntryWhoseAnswerWasLostIsCommittedAllTheSame() throws Exception {
        nodes.start(addresses);
        nodes.leadWithout("n3");
        TestNode leader = nodes.awaitLeader();
        nodes.stop(nodes.get(leader.settings().nodeId().equals("n1") ? "n2" : "n1"));
        TestNode follower = nodes.get("n3");

        // A busy machine may change the leader, and a new one finds out by itself.
        await().atMost(LIMIT)
                .ignoreExceptions()
                .until(() -> {
                    TestNode leading = nodes.awaitLeader();
                    long term = leading.handle().view().term();
                    long had = follower.handle().view().flushedIndex();
                    link.loseAnswers();
                    CompletableFuture<Long> put = leading.putAsync("key", "value");
                    try {
                        await().pollInterval(Duration.ofMillis(1))
                                .until(() -> follower.handle().view().flushedIndex() > had);
                    } finally {
                        link.breakOff();
                    }
                    return put.get(LIMIT.toSeconds(), TimeUnit.SECONDS) > 0
                            && leading.handle().view().term() == term;
                });

        assertThat(follower.get("key")).isEqualTo("value");
        nodes.assertNothingFatal();
    }
}
