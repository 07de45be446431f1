package io.lattice.raft;

import static io.lattice.raft.TestNodes.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.member.RaftIdentity;
import io.lattice.raft.peer.RaftId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Three nodes begin, and one of them isn't there yet, or had others in mind.
@Timeout(180)
@Tag("faults")
class FirstStartTest {
    @TempDir Path root;

    private final List<PeerAddress> addresses = TestNode.addresses(3);
    private final TestNodes nodes = new TestNodes(this::plan);

    private TestNode.Plan plan(String nodeId) {
        return TestNode.settings(root.resolve(nodeId), nodeId, addresses).fixed();
    }

    @AfterEach
    void stopAll() {
        nodes.close();
    }

    private void startTwo() throws Exception {
        nodes.start(addresses.subList(0, 2));
        nodes.get("n1").put("a", "1");
    }

    private List<String> voters() {
        return nodes.awaitLeader().handle().view().voters().current().stream().sorted().toList();
    }

    @Test
    void aMajorityFoundsTheGroupAndTheThirdJoins() throws Exception {
        startTwo();
        assertThat(voters()).contains(RaftId.absent("n3").toString());

        TestNode third = nodes.start("n3");

        assertThat(third.get("a")).isEqualTo("1");
        String joined = third.handle().view().raftId();
        await().atMost(LIMIT).untilAsserted(() -> assertThat(voters()).hasSize(3).contains(joined));
        nodes.assertNothingFatal();
    }

    @Test
    void theStoreAndTheLogArePrivateInDirectoriesThatEveryoneCanRead() throws Exception {
        TestNode.Plan first = plan("n1");
        Files.createDirectories(first.raft().node().dataDirectory());
        Files.createDirectories(first.raft().node().walDirectory());

        startTwo();

        for (Path folder : List.of(first.store(), first.groupLog())) {
            assertThat(Files.getPosixFilePermissions(folder))
                    .as("%s", folder)
                    .isEqualTo(PosixFilePermissions.fromString("rwx------"));
        }
    }

    /// As if n3 had reached n2 alone, and had begun a log with it before n2 began one with n1.
    @Test
    void whoFoundedALogThatNeverGetsALeaderJoinsTheOthers() throws Exception {
        startTwo();
        TestNode.Plan third = plan("n3");
        begunInVain(third, nodes.get("n2").handle().view().raftId());
        nodes.stop(nodes.get("n2"));

        TestNode.Beginning beginning = nodes.begin("n3");
        await().atMost(LIMIT).until(() -> Files.exists(third.store().resolve("db/CURRENT")));
        assertThat(beginning).isNotDone();
        nodes.start("n2");

        assertThat(nodes.started(beginning).get("a")).isEqualTo("1");
        assertThat(nodes.get("n3").member().publicId())
                .isEqualTo(nodes.get("n1").member().publicId());
        nodes.assertNothingFatal();
    }

    private static void begunInVain(TestNode.Plan plan, String second) throws IOException {
        UUID group = plan.group().id();
        try (RaftIdentity identity = RaftIdentity.open(plan.raft().node())) {
            identity.founders()
                    .note(
                            group,
                            List.of(RaftId.absent("n1").toString(), second, identity.raftId()),
                            7);
            identity.founders().noteLogMade(group);
        }
        Path log = Files.createDirectories(plan.groupLog().resolve("current"));
        Files.writeString(log.resolve("raft-meta"), "term=0\nvotedFor=\n");
    }
}
