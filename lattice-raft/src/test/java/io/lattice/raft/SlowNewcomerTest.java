package io.lattice.raft;

import static io.lattice.raft.TestNodes.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.member.Membership;
import io.lattice.raft.peer.DelayedLink;
import io.lattice.raft.ratis.RaftView;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A lone node gets a second one, whose link stalls as soon as the leader adds it.
@Timeout(180)
@Tag("faults")
class SlowNewcomerTest {
    @TempDir Path root;

    private final List<PeerAddress> ports = TestNode.addresses(2);
    private List<PeerAddress> members = ports.subList(0, 1);

    private TestNode.Plan plan(String nodeId) {
        Path directory = root.resolve(nodeId);
        return new TestNode.Plan(
                TestNode.settings(directory, nodeId, ports).raft(),
                TestNode.settings(directory, nodeId, members).group());
    }

    @Test
    void theLeaderDependsOnNoNewcomerThatLacksTheData() throws Exception {
        try (DelayedLink link = new DelayedLink(Duration.ZERO);
                TestNodes nodes = new TestNodes(this::plan);
                LogLines lines = LogLines.of(Membership.class.getPackage())) {
            link.leadTo(ports.getLast().port());
            nodes.start("n1").put("alone", "1");
            members = List.of(ports.getFirst(), new PeerAddress("n2", "127.0.0.1", link.port()));
            nodes.get("n1").configure(members, List.of());
            lines.whenOne(
                    line -> line.startsWith("changing") && line.contains(":" + link.port()),
                    () -> link.holdUp(Duration.ofHours(1)));

            TestNode.Beginning stalled = nodes.begin("n2");
            RaftView before = nodes.get("n1").handle().view();
            await().atMost(LIMIT).until(() -> before.listeners().size() == 1);
            nodes.get("n1").put("stalled", "2");
            nodes.stop(nodes.get("n1"));
            nodes.start("n1").put("restarted", "3");

            assertThat(stalled).isNotDone();
            assertThat(nodes.get("n1").handle().view().voters().current()).hasSize(1);

            stalled.kill();
            link.holdUp(Duration.ZERO);
            link.breakOff();
            TestNode second = nodes.start("n2");

            assertThat(second.handle().view().isVoter()).isTrue();
            assertThat(second.get("alone") + second.get("stalled") + second.get("restarted"))
                    .isEqualTo("123");
            assertThat(second.member().publicId())
                    .isNotZero()
                    .isEqualTo(nodes.get("n1").member().publicId());
            assertThat(second.settings().dataDirectory().resolve("left")).doesNotExist();
            nodes.assertNothingFatal();
        }
    }
}
