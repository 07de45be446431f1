package io.lattice.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lattice.raft.member.GroupSettings.PeerAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Two of three members are put back from older copies, and make more writes than they have lost. The third returns.
@Timeout(180)
class OlderMajorityTest {
    @TempDir Path root;

    private final List<PeerAddress> addresses = TestNode.addresses(3);
    private final Map<String, TestNode.Plan> copies = new HashMap<>();
    private final TestNodes nodes =
            new TestNodes(id ->
                    copies.getOrDefault(id, TestNode.settings(root.resolve(id), id, addresses)));

    @AfterEach
    void stop() {
        nodes.close();
    }

    @ParameterizedTest(name = "the leader has purged its log: {0}")
    @ValueSource(booleans = {false, true})
    void theThirdMemberStopsAndKeepsItsWrites(boolean purged) throws Exception {
        nodes.start(addresses);
        nodes.awaitLeader().put("common", "1");
        for (String id : List.of("n1", "n2")) {
            copies.put(id, nodes.get(id).copyAsKilled(root.resolve(id + ".copy")));
        }
        TestNode third = nodes.get("n3");
        third.put("lost", "1");
        String hash = third.hash();
        long lostIndex = third.handle().view().committedIndex();
        long lostTerm = third.handle().view().division().getInfo().getCurrentTerm();
        nodes.stop(third);
        nodes.close();
        nodes.start(addresses.subList(0, 2));
        // With a lower term, the pair's leader would step down when the third member returns.
        while (nodes.awaitLeader().handle().view().division().getInfo().getCurrentTerm()
                < lostTerm) {
            nodes.leadWithout(nodes.awaitLeader().settings().nodeId());
        }
        nodes.awaitLeader().fill(10);
        while (purged && !nodes.all().stream().allMatch(node -> logStart(node) > lostIndex + 1)) {
            nodes.awaitLeader().fill(100);
        }

        TestNode returned = nodes.start("n3");

        await().atMost(TestNodes.LIMIT).until(() -> !returned.fatal().isEmpty());
        assertThat(returned.fatal().getFirst())
                .contains("that its leader lacks", "contradicts this node's committed entry");
        await().atMost(TestNodes.LIMIT).until(returned::hash, hash::equals);
    }

    private static long logStart(TestNode node) {
        return node.handle().view().division().getRaftLog().getStartIndex();
    }
}
