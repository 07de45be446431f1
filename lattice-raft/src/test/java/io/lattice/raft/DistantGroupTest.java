package io.lattice.raft;

import static io.lattice.raft.TestNodes.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.peer.DelayedLink;
import io.lattice.raft.ratis.RatisSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Three nodes in this JVM, far from each other, with the election timeouts that the manual names for it.
@Timeout(300)
@Tag("faults")
class DistantGroupTest {
    @TempDir Path root;

    private final Map<String, DelayedLink> links = new HashMap<>();
    private final List<PeerAddress> addresses = new ArrayList<>();

    @AfterEach
    void closeLinks() throws IOException {
        for (DelayedLink link : links.values()) {
            link.close();
        }
    }

    private TestNode.Plan plan(String nodeId, Duration electionMin, Duration electionMax) {
        TestNode.Plan near = TestNode.settings(root.resolve(nodeId), nodeId, TestNode.addresses(3));
        RatisSettings ratis = near.raft().ratis();
        Objects.requireNonNull(links.get(nodeId)).leadTo(ratis.bindPort());
        return new TestNode.Plan(
                new RaftSettings(
                        near.raft().node(),
                        new RatisSettings(
                                false,
                                ratis.bindHost(),
                                ratis.bindPort(),
                                ratis.moreBinds(),
                                electionMin,
                                electionMax,
                                ratis.segmentSizeBytes(),
                                ratis.logRetainedEntries(),
                                ratis.syncPause()),
                        near.raft().writes(),
                        null),
                TestNode.settings(root, nodeId, addresses).group());
    }

    @ParameterizedTest
    @CsvSource({"30, 500, 1000", "100, 2000, 3000"})
    void everyNodeWritesAndReadsAndGoesOnAfterASecondWithoutTheNetwork(
            long distanceMs, long electionMinMs, long electionMaxMs) throws Exception {
        for (String nodeId : List.of("n1", "n2", "n3")) {
            DelayedLink link = new DelayedLink(Duration.ofMillis(distanceMs));
            links.put(nodeId, link);
            addresses.add(new PeerAddress(nodeId, "127.0.0.1", link.port()));
        }
        try (TestNodes nodes =
                new TestNodes(nodeId ->
                        plan(
                                nodeId,
                                Duration.ofMillis(electionMinMs),
                                Duration.ofMillis(electionMaxMs)))) {
            nodes.start(addresses);
            nodes.awaitLeader().raiseLevel();
            everyNodeWritesAndAllReadIt(nodes, "before");

            links.values().forEach(link -> link.holdUp(Duration.ofSeconds(1)));
            List<CompletableFuture<String>> reads = new ArrayList<>();
            for (TestNode node : nodes.all()) {
                reads.add(node.getAsync("before n1"));
            }

            for (CompletableFuture<String> read : reads) {
                assertThat(read.get(LIMIT.toSeconds(), TimeUnit.SECONDS)).isEqualTo("1");
            }
            await().atMost(LIMIT)
                    .ignoreExceptions()
                    .untilAsserted(() -> everyNodeWritesAndAllReadIt(nodes, "after"));
            nodes.assertNothingFatal();
        }
    }

    private static void everyNodeWritesAndAllReadIt(TestNodes nodes, String when) throws Exception {
        for (TestNode writer : nodes.all()) {
            String key = when + " " + writer.settings().nodeId();
            writer.put(key, "1");
            for (TestNode reader : nodes.all()) {
                assertThat(reader.get(key)).isEqualTo("1");
            }
        }
    }
}
