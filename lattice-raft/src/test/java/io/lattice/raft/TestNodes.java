package io.lattice.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lattice.raft.member.GroupSettings.PeerAddress;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The nodes of one group that run in this JVM.
public final class TestNodes implements AutoCloseable {
    public static final Duration LIMIT = Duration.ofSeconds(60);
    private static final long SNAPSHOT_THRESHOLD = 300;

    private final Map<String, TestNode> running = new HashMap<>();
    private final Function<String, TestNode.Plan> plans;
    private final long snapshotThreshold;

    /// @param plans of a node that is to be started, by its node id
    public TestNodes(Function<String, TestNode.Plan> plans) {
        this(plans, SNAPSHOT_THRESHOLD);
    }

    /// @param snapshotThreshold log entries between two checkpoints
    public TestNodes(Function<String, TestNode.Plan> plans, long snapshotThreshold) {
        this.plans = plans;
        this.snapshotThreshold = snapshotThreshold;
    }

    /// Begins to start a node. It is among these once it is [#started].
    TestNode.Beginning begin(String nodeId) {
        return TestNode.startAsync(plans.apply(nodeId), snapshotThreshold);
    }

    TestNode started(CompletableFuture<TestNode> beginning) throws Exception {
        TestNode node = beginning.get(LIMIT.toSeconds(), TimeUnit.SECONDS);
        running.put(node.settings().nodeId(), node);
        return node;
    }

    public TestNode start(String nodeId) throws Exception {
        return started(begin(nodeId));
    }

    /// Starts nodes that wait for each other.
    public void start(List<PeerAddress> addresses) throws Exception {
        List<TestNode.Beginning> beginning =
                addresses.stream().map(address -> begin(address.nodeId())).toList();
        for (CompletableFuture<TestNode> node : beginning) {
            started(node);
        }
    }

    public Collection<TestNode> all() {
        return running.values();
    }

    TestNode get(String nodeId) {
        return Objects.requireNonNull(running.get(nodeId));
    }

    void stop(TestNode node) throws IOException {
        running.remove(node.settings().nodeId());
        node.close();
    }

    private @Nullable TestNode leader() {
        return running.values().stream().filter(TestNode::leads).findFirst().orElse(null);
    }

    public TestNode awaitLeader() {
        return Objects.requireNonNull(await().atMost(LIMIT).until(this::leader, Objects::nonNull));
    }

    /// Has another node lead than this one.
    void leadWithout(String nodeId) {
        await().atMost(LIMIT)
                .until(() -> {
                    TestNode leader = awaitLeader();
                    if (leader == get(nodeId)) {
                        var _ = leader.member().handOver();
                    }
                    return leader != get(nodeId) && leader.leads();
                });
    }

    void assertNothingFatal() {
        running.values().forEach(node -> assertThat(node.fatal()).isEmpty());
    }

    @Override
    public void close() {
        List<TestNode> closing = List.copyOf(running.values());
        running.clear();
        TestNode.closeAll(closing);
    }
}
