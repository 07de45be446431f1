package io.lattice.raft;

import static io.lattice.raft.TestNodes.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lattice.proto.command.ChangeMembers;
import io.lattice.proto.command.ClusterMember;
import io.lattice.proto.command.Command;
import io.lattice.raft.log.KnownIndex;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.write.ProposalFailure;
import io.lattice.raft.write.Proposer;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.txn.Outcome;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A node that began alone gets a second one.
@Timeout(120)
class GrownNodeTest {
    private static final int ENTRIES = 50;

    @TempDir Path root;

    private final List<PeerAddress> addresses = TestNode.addresses(2);
    private List<PeerAddress> members = addresses.subList(0, 1);
    private boolean standalone;
    private final TestNodes nodes = new TestNodes(this::plan);

    private TestNode.Plan plan(String nodeId) {
        TestNode.Plan plan = TestNode.settings(root.resolve(nodeId), nodeId, members);
        return standalone ? plan.fixed() : plan;
    }

    @AfterEach
    void stopAll() {
        nodes.close();
    }

    private void beginAlone() throws Exception {
        members = addresses.subList(0, 1);
        nodes.start("n1").put("alone", "1");
        members = addresses;
        nodes.get("n1").configure(members, List.of());
    }

    /// The second node has joined, so it knows nobody with whom its log began.
    @Test
    void whoHasDataDoesNotGiveItUpForAClusterThatTheFirstNodeBeganAnew() throws Exception {
        beginAlone();
        TestNode second = nodes.start("n2");
        second.fill(ENTRIES);
        Path log = second.settings().groupLog().resolve("current");
        await().atMost(LIMIT).until(() -> KnownIndex.read(log) >= ENTRIES);
        nodes.close();
        FileTrees.delete(root.resolve("n1"));
        beginAlone();

        TestNode.Beginning again = nodes.begin("n2");

        assertThat(again)
                .failsWithin(LIMIT)
                .withThrowableThat()
                .withMessageContaining("was bootstrapped again while this node was away")
                .withMessageContaining("their group has another cluster ID");
    }

    @Test
    void aManifestCountsAndNotWhatTheMembersAgreedOnBeforeThereWasOne() throws Exception {
        standalone = true;
        TestNode alone = nodes.start("n1");
        agree(alone);
        assertThat(alone.handle().agreedMembers().all()).hasSize(2);
        nodes.stop(alone);
        standalone = false;
        members = addresses;

        TestNode first = nodes.start("n1");
        TestNode second = nodes.start("n2");

        assertThat(second.handle().members())
                .extracting(GroupHandle.Member::nodeId)
                .containsExactlyInAnyOrder("n1", "n2");
        assertThat(first.handle().agreedMembers().isEmpty()).isTrue();
    }

    /// Adds a learner that never comes.
    private static void agree(TestNode node) throws Exception {
        CompletableFuture<Outcome> done = new CompletableFuture<>();
        ChangeMembers.Builder change =
                ChangeMembers.newBuilder()
                        .addFounding(member(1, "n1"))
                        .setAdd(member(2, "").toBuilder().setLearner(true));
        node.handle()
                .proposer()
                .propose(
                        Command.newBuilder().setChangeMembers(change).build(),
                        new Proposer.Completion() {
                            @Override
                            public void done(Outcome outcome) {
                                done.complete(outcome);
                            }

                            @Override
                            public void failed(ProposalFailure failure) {
                                done.completeExceptionally(
                                        new IllegalStateException(failure.toString()));
                            }
                        });
        assertThat(done.get(LIMIT.toSeconds(), TimeUnit.SECONDS))
                .isInstanceOf(Outcome.Applied.class);
    }

    private static ClusterMember member(int id, String nodeId) {
        return ClusterMember.newBuilder()
                .setId(id)
                .setNodeId(nodeId)
                .addPeerUrls("http://host" + id + ":2380")
                .build();
    }
}
