package io.lattice.raft;

import static io.lattice.raft.TestNodes.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lattice.raft.member.GroupSettings.PeerAddress;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A member gets another address, and keeps its identity and its data.
@Timeout(180)
class MovedMemberTest {
    @TempDir Path root;

    private List<PeerAddress> addresses = TestNode.addresses(3);
    private final TestNodes nodes =
            new TestNodes(nodeId -> TestNode.settings(root.resolve(nodeId), nodeId, addresses));

    @AfterEach
    void stopAll() throws IOException {
        nodes.close();
    }

    @Test
    void theOthersReachAMemberWhereItIsNowWithoutARestart() throws Exception {
        nodes.start(addresses);
        nodes.awaitLeader().put("before", "1");
        nodes.leadWithout("n3");
        String identity = nodes.get("n3").handle().view().raftId();
        PeerAddress moved = TestNode.addresses(3).getLast();

        await().atMost(LIMIT)
                .until(() -> {
                    TestNode leader = nodes.awaitLeader();
                    leader.member().readdress(Map.of("n3", "127.0.0.1:" + moved.port()));
                    return leader.handle().members().stream()
                            .anyMatch(it -> it.address().endsWith(":" + moved.port()));
                });
        nodes.stop(nodes.get("n3"));
        addresses = List.of(addresses.get(0), addresses.get(1), moved);
        TestNode back = nodes.start("n3");

        assertThat(back.handle().view().raftId()).isEqualTo(identity);
        assertThat(back.get("before")).isEqualTo("1");
        // Now each of the two that are left needs the other.
        nodes.stop(nodes.get("n1"));
        nodes.awaitLeader().put("after", "2");
        assertThat(nodes.get("n2").get("after")).isEqualTo("2");
        assertThat(back.get("after")).isEqualTo("2");
        nodes.assertNothingFatal();
    }
}
