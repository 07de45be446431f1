package io.lattice.raft;

import static io.lattice.raft.TestNodes.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lattice.raft.member.GroupLeaver;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.statemachine.storage.FileTrees;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Two members run on wrong directories, and their group has never had the third member, which has all the data.
@Timeout(180)
class FalseRemovalTest {
    @TempDir Path root;

    private final List<PeerAddress> addresses = TestNode.addresses(3);
    private final List<PeerAddress> pair = addresses.subList(0, 2);
    private final Map<String, TestNode.Plan> wrong = new HashMap<>();
    private final TestNodes nodes = new TestNodes(id -> wrong.getOrDefault(id, plan(id, id)));

    private TestNode.Plan plan(String directory, String nodeId) {
        return TestNode.settings(root.resolve(directory), nodeId, addresses).fixed();
    }

    @AfterEach
    void stopAll() {
        nodes.close();
    }

    @Test
    void aMemberThatHasJustRejoinedKeepsItsDataWhenTheOthersBootstrapAgain() throws Exception {
        nodes.start(pair);
        nodes.get("n1").put("k1", "1");
        nodes.stop(nodes.start("n3"));
        FileTrees.delete(root.resolve("n3"));
        nodes.start("n3").put("k2", "1");
        stopBeforeTheKnownIndexIsWritten();
        pair.forEach(it -> wrong.put(it.nodeId(), plan(it.nodeId() + ".empty", it.nodeId())));
        nodes.start(pair);
        nodes.get("n1").put("wrong", "1");

        assertThirdIsRefused("their group has another cluster ID");

        nodes.close();
        wrong.clear();
        nodes.start(addresses);
        assertThat(nodes.get("n3").get("k1")).isEqualTo("1");
        assertThat(nodes.get("n3").get("k2")).isEqualTo("1");
        nodes.assertNothingFatal();
    }

    /// Their log has the same id as the third member's, and is longer.
    @Test
    void aMemberKeepsItsDataWhenTheOthersRunOnImagesFromBeforeItJoined() throws Exception {
        nodes.start(pair);
        nodes.get("n1").put("k1", "1");
        for (String id : List.of("n1", "n2")) {
            wrong.put(id, nodes.get(id).copyAsKilled(root.resolve(id + ".image")));
        }
        nodes.start("n3").put("k2", "1");
        stopBeforeTheKnownIndexIsWritten();
        nodes.start(pair);
        nodes.awaitLeader().fill(30);

        assertThirdIsRefused("contradicts this node's committed entry");
    }

    @Test
    void aRunningMemberThatWantsToLeaveDoesNotBelieveAnotherCluster() throws Exception {
        nodes.start(addresses);
        TestNode third = nodes.get("n3");
        third.put("k1", "1");
        for (String id : List.of("n1", "n2")) {
            nodes.stop(nodes.get(id));
        }
        List<PeerAddress> alone = addresses.subList(0, 1);
        wrong.put("n1", TestNode.settings(root.resolve("n1.empty"), "n1", alone));
        nodes.start("n1").put("wrong", "1");
        AtomicBoolean gone = new AtomicBoolean();

        try (LogLines lines = LogLines.of(GroupLeaver.class)) {
            await().atMost(LIMIT)
                    .until(() -> {
                        third.member().askWhetherGone(true, _ -> gone.set(true));
                        return gone.get() || lines.countWith("This node keeps its data") > 0;
                    });
        }

        assertThat(gone).isFalse();
    }

    /// The file is written at most once a second, so a member that stops soon after it has joined has no useful one.
    private void stopBeforeTheKnownIndexIsWritten() throws Exception {
        nodes.close();
        Files.deleteIfExists(plan("n3", "n3").groupLog().resolve("current/known-index"));
    }

    private void assertThirdIsRefused(String reason) {
        assertThat(nodes.begin("n3"))
                .failsWithin(LIMIT)
                .withThrowableThat()
                .withMessageContaining("was bootstrapped again while this node was away")
                .withMessageContaining(reason);
        assertThat(plan("n3", "n3").dataDirectory().resolve("left")).doesNotExist();
    }
}
