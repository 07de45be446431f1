package io.lattice.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.powercut.Choices;
import io.lattice.raft.write.Durability;
import io.lattice.statemachine.storage.FileTrees;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Power cuts of whole nodes under load: log, term and vote, identity, checkpoints and database. With `-Dlattice.seed=N` one state is
/// played again on new files, with `-Dlattice.cuts=N` as many are looked at.
@Timeout(600)
@Execution(ExecutionMode.CONCURRENT)
@Tag("faults")
class PowerCutTest {
    private static final long NO_SNAPSHOTS = 1_000_000;
    private static final int WRITES = 150;
    private static final int CUTS = Integer.getInteger("lattice.cuts", 4);
    private static final int CLUSTER_CUTS = Math.ceilDiv(CUTS, 3);
    private static final long SEED = Long.getLong("lattice.seed", 1);

    @TempDir Path root;

    private static void assertHasAll(TestNode node, List<String> kept, long seed) {
        for (String key : kept) {
            assertThat(node.getLocally(key))
                    .as("%s, seed %d", key, seed)
                    .isEqualTo(RecordedNodes.value(key));
        }
    }

    @ParameterizedTest
    @EnumSource(
            value = Durability.class,
            names = {"QUORUM", "ASYNC"})
    void aLoneNodeComesBackWithAllThatItsDurabilitySays(Durability durability) throws Exception {
        List<PeerAddress> addresses = TestNode.addresses(1);
        RecordedNodes.Left left = RecordedNodes.run(root, addresses, durability, WRITES);

        for (long seed = SEED; seed < SEED + CUTS; seed++) {
            Path cut = root.resolve("cut" + seed);
            left.files().leave(cut, Choices.random(seed));
            TestNode.Plan plan =
                    PowerLoss.rebooted(RecordedNodes.plan(cut, "n1", addresses, durability));
            try (TestNode node = TestNode.start(plan, NO_SNAPSHOTS)) {
                node.get("any");

                assertHasAll(node, left.kept(durability), seed);
                assertThat(node.put("after", "1")).isPositive();
                assertThat(node.fatal()).isEmpty();
            }
            FileTrees.delete(cut);
        }
    }

    @ParameterizedTest
    @EnumSource(Durability.class)
    void aClusterThatLosesItsPowerLosesNoMoreThanItsDurabilitySays(Durability durability)
            throws Exception {
        List<PeerAddress> addresses = TestNode.addresses(3);
        RecordedNodes.Left left = RecordedNodes.run(root, addresses, durability, WRITES);

        for (long seed = SEED; seed < SEED + CLUSTER_CUTS; seed++) {
            Path cut = root.resolve("cut" + seed);
            left.files().leave(cut, Choices.random(seed));
            try (TestNodes nodes =
                    new TestNodes(id ->
                            PowerLoss.rebooted(
                                    RecordedNodes.plan(cut, id, addresses, durability)))) {
                nodes.start(addresses);
                for (TestNode node : nodes.all()) {
                    node.get("any");

                    assertHasAll(node, left.kept(durability), seed);
                }
                assertThat(nodes.all().stream().map(TestNode::hash).distinct()).hasSize(1);
                nodes.assertNothingFatal();
            }
            FileTrees.delete(cut);
        }
    }
}
