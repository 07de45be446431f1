package io.lattice.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.write.Durability;
import io.lattice.raft.write.ProposalFailure;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Three nodes whose writes are acknowledged when all voters have them on disk.
@Timeout(300)
@Tag("faults")
class DurabilityTest {
    private static final Duration PATIENCE = Duration.ofSeconds(4);

    @TempDir Path root;

    private final List<PeerAddress> addresses = TestNode.addresses(3);

    private TestNode.Plan plan(String nodeId) {
        return TestNode.settings(root.resolve(nodeId), nodeId, addresses)
                .with(Durability.SYNC, PATIENCE);
    }

    private static CompletableFuture<Void> putAfter(TestNodes nodes, TestNode node, String key) {
        long before = nodes.awaitLeader().handle().view().lastIndex();
        return node.putAsync(key, "v")
                .thenAccept(_ ->
                        assertThat(nodes.all())
                                .allSatisfy(voter ->
                                        assertThat(voter.handle().view().flushedIndex())
                                                .as(key)
                                                .isGreaterThan(before)));
    }

    @Test
    void aWriteWaitsForAllVotersAndEverythingElseGoesOnWithoutOne() throws Exception {
        try (TestNodes nodes = new TestNodes(this::plan)) {
            nodes.start(addresses);
            nodes.awaitLeader();
            for (int i = 0; i < 30; i++) {
                for (TestNode node : List.copyOf(nodes.all())) {
                    putAfter(nodes, node, "k" + i).get();
                }
            }

            TestNode leader = nodes.awaitLeader();
            TestNode away =
                    nodes.all().stream().filter(node -> node != leader).findFirst().orElseThrow();
            nodes.stop(away);
            for (TestNode node : List.copyOf(nodes.all())) {
                String key = "without-" + away.settings().nodeId();
                assertThatThrownBy(() -> node.putAsync(key, "v").get())
                        .hasMessageContaining(ProposalFailure.NOT_ON_ALL_VOTERS.toString());
                assertThat(node.get(key)).as("it is in force").isEqualTo("v");
            }

            CompletableFuture<Long> waiting = new CompletableFuture<>();
            nodes.start(away.settings().nodeId());
            await().atMost(TestNodes.LIMIT)
                    .ignoreExceptions()
                    .until(() -> waiting.complete(leader.putAsync("again", "v").get()));
            assertThat(waiting.join()).isPositive();
            nodes.assertNothingFatal();
        }
    }
}
