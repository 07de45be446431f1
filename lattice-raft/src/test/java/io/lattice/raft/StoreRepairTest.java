package io.lattice.raft;

import static io.lattice.raft.StoreFiles.database;
import static io.lattice.raft.StoreFiles.flip;
import static io.lattice.raft.StoreFiles.flipIn;
import static io.lattice.raft.StoreFiles.flipInKeys;
import static io.lattice.raft.StoreFiles.tableOf;
import static io.lattice.raft.TestNodes.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.lattice.raft.log.KnownIndex;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.member.Membership;
import io.lattice.statemachine.raft.FollowerHold;
import io.lattice.statemachine.raft.RepairStatus;
import io.lattice.statemachine.raft.StoreRepair;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.TableFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Members in this JVM that replace their damaged stores.
@Timeout(180)
@Execution(ExecutionMode.CONCURRENT)
class StoreRepairTest {
    @TempDir Path root;
    private List<PeerAddress> addresses = List.of();
    private final TestNodes nodes =
            new TestNodes(nodeId -> TestNode.settings(root.resolve(nodeId), nodeId, addresses));

    /// Starts a group whose members have a key in their tables and checkpoints, and returns its leader. No
    /// member can repair a table by itself.
    private TestNode start(int members) throws Exception {
        return start(members, true);
    }

    private TestNode start(int members, boolean purged) throws Exception {
        addresses = TestNode.addresses(members);
        nodes.start(addresses);
        if (purged) {
            nodes.awaitLeader().purgeLogs(nodes.all());
        }
        nodes.awaitLeader().put("key", "first");
        for (TestNode node : nodes.all()) {
            assertThat(node.get("key")).isEqualTo("first");
            node.handle().reclaim(1);
        }
        return nodes.awaitLeader();
    }

    @AfterEach
    void stop() {
        nodes.close();
    }

    private List<TestNode> othersThan(TestNode node) {
        return nodes.all().stream().filter(other -> other != node).toList();
    }

    private static StoreRepair repair(TestNode node) {
        return node.member().stateMachine().repair();
    }

    private static void verify(TestNode node) throws IOException {
        node.member().stateMachine().verifier().verifyAll(_ -> {});
    }

    private static void awaitRepaired(TestNode node) {
        await().atMost(LIMIT)
                .until(() ->
                        repair(node).lastRepair().isPresent()
                                && repair(node).status() == null
                                && !node.member().stateMachine().isInstalling());
    }

    private void assertAllAreEqualAndIntact() throws Exception {
        TestNode leader = nodes.awaitLeader();
        leader.put("last", "write");
        for (TestNode node : nodes.all()) {
            assertThat(node.get("last")).isEqualTo("write");
            verify(node);
            assertThat(repair(node).status()).isNull();
            assertThat(node.settings().store().resolve("damaged")).doesNotExist();
        }
        await().atMost(LIMIT)
                .until(() -> nodes.all().stream().map(TestNode::hash).distinct().count() == 1);
        nodes.assertNothingFatal();
    }

    @Test
    void aFollowerKeepsItsLogAndTheEvidence() throws Exception {
        TestNode follower = othersThan(start(3)).getFirst();
        long firstEntry = follower.handle().view().startIndex();
        Path table = flipInKeys(follower.settings());
        byte[] damaged = Files.readAllBytes(table);

        verify(follower);

        awaitRepaired(follower);
        assertAllAreEqualAndIntact();
        assertThat(follower.handle().view().startIndex()).isEqualTo(firstEntry);
        Path evidence = follower.settings().store().resolve("repaired");
        assertThat(evidence.resolve(table.getFileName())).hasBinaryContent(damaged);
        assertThat(evidence.resolve("finding.txt")).content().contains(table.toString());

        follower.handle().reclaim(1);
        assertThat(FileTrees.list(evidence)).containsExactly(evidence.resolve("finding.txt"));
    }

    @Test
    void aLeaderHandsOverAndIsRepairedWhileWritesGoOn() throws Exception {
        TestNode leader = start(3);
        TestNode writer = othersThan(leader).getFirst();
        flip(tableOf(database(leader.settings()), "events"));

        verify(leader);

        assertThat(leader.leads() && repair(leader).lastRepair().isEmpty()).isFalse();
        await().atMost(LIMIT)
                .pollInterval(Duration.ofMillis(1))
                .until(() -> {
                    writer.fill(5);
                    return repair(leader).lastRepair().isPresent();
                });
        awaitRepaired(leader);
        assertAllAreEqualAndIntact();
    }

    @Test
    void aMemberThatCannotApplyAnEntryIsRepairedInsteadOfExiting() throws Exception {
        TestNode leader = start(3);
        TestNode former = othersThan(leader).getFirst();
        nodes.stop(former);
        flipInKeys(former.settings());
        leader.put("key", "second");

        TestNode restarted = nodes.start(former.settings().nodeId());

        awaitRepaired(restarted);
        assertThat(restarted.get("key")).isEqualTo("second");
        assertAllAreEqualAndIntact();
    }

    @ParameterizedTest
    @ValueSource(strings = {"CURRENT", "MANIFEST"})
    void aStoreThatCannotBeOpenedIsRepairedAtTheStart(String kind) throws Exception {
        TestNode former = othersThan(start(3)).getFirst();
        nodes.stop(former);
        flipIn(database(former.settings()), kind);

        TestNode restarted = nodes.start(former.settings().nodeId());

        awaitRepaired(restarted);
        assertThat(restarted.get("key")).isEqualTo("first");
        assertAllAreEqualAndIntact();
    }

    @ParameterizedTest
    @CsvSource({"1, CURRENT", "1, MANIFEST", "1, table", "3, CURRENT"})
    void membersWithoutAnIntactPeerUseTheirOwnCheckpoints(int members, String kind)
            throws Exception {
        start(members).put("key", "after the checkpoint");
        for (TestNode node : List.copyOf(nodes.all())) {
            nodes.stop(node);
            if (kind.equals("table")) {
                Files.delete(tableOf(database(node.settings()), "current"));
            } else {
                flipIn(database(node.settings()), kind);
            }
        }

        nodes.start(addresses);

        nodes.all().forEach(StoreRepairTest::awaitRepaired);
        assertThat(nodes.awaitLeader().get("key")).isEqualTo("after the checkpoint");
        assertAllAreEqualAndIntact();
    }

    @Test
    void aSoleVoterReplaysItsWholeLogWhileWritesGoOn() throws Exception {
        TestNode node = start(1, false);
        flip(tableOf(database(node.settings()), "events"));
        List<CompletableFuture<String>> writes = new ArrayList<>();

        verify(node);
        await().atMost(LIMIT)
                .pollInterval(Duration.ofMillis(1))
                .until(() -> {
                    String key = "write" + writes.size();
                    writes.add(
                            node.putAsync(key, "v")
                                    .handle((_, failure) -> failure == null ? key : ""));
                    return repair(node).lastRepair().isPresent();
                });

        awaitRepaired(node);
        for (CompletableFuture<String> write : writes) {
            if (!write.get().isEmpty()) {
                assertThat(node.get(write.get())).isEqualTo("v");
            }
        }
        assertThat(node.get("key")).isEqualTo("first");
        assertAllAreEqualAndIntact();
    }

    @Test
    void anOlderCheckpointServesIfTheNewestSharesTheDamage() throws Exception {
        TestNode node = start(1);
        long older = node.checkpointIndex();
        Set<Path> tables = Set.copyOf(FileTrees.list(database(node.settings())));
        FollowerHold hold = node.member().stateMachine().newHold();
        hold.keepLogFrom(0);
        while (node.checkpointIndex() == older) {
            node.fill(10);
        }
        node.put("key", "second");
        flip(
                FileTrees.list(database(node.settings())).stream()
                        .filter(file -> TableFile.isTable(file) && !tables.contains(file))
                        .findFirst()
                        .orElseThrow());

        verify(node);

        awaitRepaired(node);
        hold.close();
        assertThat(node.get("key")).isEqualTo("second");
        assertAllAreEqualAndIntact();
    }

    /// The log of the second case no longer begins with its first entry, and the group needs the member's vote.
    @ParameterizedTest
    @CsvSource({"3, false", "2, true"})
    void aStoreWhoseFilesWereAllDeletedIsRepairedAtTheStart(int members, boolean purged)
            throws Exception {
        TestNode former = othersThan(start(members, purged)).getFirst();
        await().atMost(LIMIT)
                .until(() ->
                        KnownIndex.read(former.member().log().folders().log())
                                >= former.handle().view().startIndex());
        nodes.stop(former);
        try (Stream<Path> all = Files.walk(former.settings().store())) {
            for (Path file : all.filter(Files::isRegularFile).toList()) {
                Files.delete(file);
            }
        }

        TestNode restarted = nodes.start(former.settings().nodeId());

        awaitRepaired(restarted);
        assertThat(restarted.get("key")).isEqualTo("first");
        assertAllAreEqualAndIntact();
    }

    @Test
    void aDamagedMemberThatHasMissedPurgedEntriesIsRepairedByItsSnapshot() throws Exception {
        TestNode leader = start(3);
        TestNode former = othersThan(leader).getFirst();
        long last = former.handle().view().lastIndex();
        nodes.stop(former);
        flipIn(database(former.settings()), "MANIFEST");
        flipInKeys(former.settings());
        await().atMost(LIMIT)
                .until(() -> {
                    leader.fill(200);
                    return nodes.all().stream()
                            .allMatch(node -> node.handle().view().startIndex() > last + 10);
                });

        TestNode restarted = nodes.start(former.settings().nodeId());

        awaitRepaired(restarted);
        assertAllAreEqualAndIntact();
    }

    @Test
    void aChangeOfMembersIsStoredAlthoughTheApplyThreadLagsBehindTheRepair() throws Exception {
        TestNode leader = start(4);
        TestNode follower = othersThan(leader).getFirst();
        String demoted = othersThan(leader).getLast().settings().nodeId();
        CompletableFuture<Void> resume = holdApplyThread(follower);
        try {
            Map<Boolean, List<PeerAddress>> votes =
                    addresses.stream()
                            .collect(
                                    Collectors.partitioningBy(
                                            each -> !each.nodeId().equals(demoted)));
            nodes.all().forEach(node -> node.configure(votes.get(true), votes.get(false)));
            List<String> voters = votes.get(true).stream().map(PeerAddress::nodeId).toList();
            await().atMost(LIMIT)
                    .until(() -> {
                        nodes.awaitLeader().member().reconcile(voters, List.of(demoted), false);
                        return storedVoters(leader) == 3;
                    });
            leader.put("key", "second");
            assertThat(storedVoters(follower)).isEqualTo(4);
            flip(tableOf(database(follower.settings()), "events"));

            verify(follower);

            await().atMost(LIMIT)
                    .until(() -> repair(follower).status().detail().contains("applying its log"));
        } finally {
            resume.complete(null);
        }

        awaitRepaired(follower);
        assertThat(storedVoters(follower)).isEqualTo(3);
        assertAllAreEqualAndIntact();
    }

    /// Blocks a node's apply thread in the completion of a write, until the result is completed.
    private static CompletableFuture<Void> holdApplyThread(TestNode node) {
        CompletableFuture<Void> resume = new CompletableFuture<>();
        AtomicBoolean held = new AtomicBoolean();
        await().atMost(LIMIT)
                .until(() -> {
                    var _ =
                            node.putAsync("held", "")
                                    .thenRun(() -> {
                                        if (Thread.currentThread()
                                                .getName()
                                                .contains("StateMachineUpdater")) {
                                            held.set(true);
                                            resume.join();
                                        }
                                    });
                    return held.get();
                });
        return resume;
    }

    private static int storedVoters(TestNode node) throws IOException {
        var stored = node.member().stateMachine().configuration().read().getConfigurationEntry();
        return Math.max(stored.getPeersCount(), stored.getOldPeersCount());
    }

    @Test
    void twoOfThreeAreRepairedFromTheThird() throws Exception {
        TestNode leader = start(3);
        TestNode follower = othersThan(leader).getFirst();
        nodes.all().forEach(node -> node.monitorHealth(false));
        flipInKeys(leader.settings());
        flipInKeys(follower.settings());

        verify(follower);
        verify(leader);

        awaitRepaired(leader);
        awaitRepaired(follower);
        assertAllAreEqualAndIntact();
    }

    @Test
    void aDamagedMemberPassesOnEntriesThatNoOtherVoterHas() throws Exception {
        TestNode leader = start(3);
        TestNode lagging = othersThan(leader).getFirst();
        TestNode damaged = othersThan(leader).getLast();
        nodes.stop(lagging);
        leader.put("key", "second");
        nodes.stop(leader);
        nodes.stop(damaged);
        flipIn(database(damaged.settings()), "MANIFEST");
        flipInKeys(damaged.settings());

        TestNode.Beginning repairing = nodes.begin(damaged.settings().nodeId());
        TestNode healthy = nodes.start(lagging.settings().nodeId());

        awaitRepaired(nodes.started(repairing));
        assertThat(healthy.get("key")).isEqualTo("second");
        assertAllAreEqualAndIntact();
    }

    @Test
    void aSecondDamageWithinADayIsNotRepaired() throws Exception {
        TestNode follower = othersThan(start(3)).getFirst();
        flipInKeys(follower.settings());
        verify(follower);
        awaitRepaired(follower);

        flipIn(database(follower.settings()), "MANIFEST");
        verify(follower);

        assertThat(repair(follower).status().state()).isEqualTo(RepairStatus.State.REPEATED);
        nodes.stop(follower);
        String name = follower.settings().nodeId();
        assertThatThrownBy(() -> nodes.start(name)).hasMessageContaining("is damaged");

        Files.setLastModifiedTime(
                follower.settings().store().resolve("repaired/finding.txt"),
                FileTime.from(Instant.now().minus(Duration.ofHours(25))));
        awaitRepaired(nodes.start(name));
        assertAllAreEqualAndIntact();
    }

    /// There are no health reports, so the leader has to ask.
    @Test
    void aLeaderThatIsToLeaveStaysUntilAnIntactVoterDoes() throws Exception {
        TestNode former = othersThan(start(3)).getFirst();
        nodes.stop(former);
        StoreFiles.pretendRepaired(former.settings());
        TestNode damaged = nodes.start(former.settings().nodeId());
        flip(tableOf(database(damaged.settings()), "events"));
        verify(damaged);
        TestNode leader = nodes.awaitLeader();
        TestNode intact =
                othersThan(leader).stream().filter(node -> node != damaged).findAny().orElseThrow();
        String leaving = leader.settings().nodeId();
        String kept = damaged.settings().nodeId();
        String other = intact.settings().nodeId();
        intact.put("key", "second");

        try (LogLines lines = LogLines.of(Membership.class)) {
            leader.member().reconcile(List.of(kept), List.of(leaving, other), false);

            assertThat(lines.countWith("handing leadership to " + kept)).isZero();
        }
        leader.put("key", "third");
        assertThat(storedVoters(leader)).isEqualTo(3);

        await().atMost(LIMIT)
                .until(() -> {
                    leader.member().reconcile(List.of(kept, other), List.of(leaving), false);
                    return intact.leads();
                });
        nodes.assertNothingFatal();
    }

    @Test
    void aMemberThatWillNotBeRepairedNeverLeadsWhileAHealthyOneCan() throws Exception {
        TestNode former = othersThan(start(3)).getFirst();
        nodes.stop(former);
        StoreFiles.pretendRepaired(former.settings());
        TestNode damaged = nodes.start(former.settings().nodeId());
        nodes.all().forEach(node -> node.monitorHealth(false));
        flip(tableOf(database(damaged.settings()), "events"));
        verify(damaged);
        TestNode leader = nodes.awaitLeader();

        String raftId = damaged.handle().view().raftId();
        boolean transferred =
                leader.handle().transferLeadership(raftId).exceptionally(_ -> false).join();

        assertThat(transferred).isFalse();
        assertThat(nodes.awaitLeader()).isNotSameAs(damaged);
        assertThat(repair(damaged).status().state()).isEqualTo(RepairStatus.State.REPEATED);
        nodes.assertNothingFatal();
    }
}
