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

import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.statemachine.raft.RepairStatus;
import io.lattice.statemachine.raft.StoreVerifier;
import io.lattice.statemachine.storage.DamagedFileException;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.ManifestFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Members in this JVM whose stores or checkpoints have a flipped bit.
@Timeout(180)
@Execution(ExecutionMode.CONCURRENT)
class DamagedStoreTest {
    private static final String VALUE = "v";

    @TempDir Path root;

    private List<PeerAddress> addresses = List.of();
    private final TestNodes nodes =
            new TestNodes(nodeId -> TestNode.settings(root.resolve(nodeId), nodeId, addresses));

    /// Starts a group whose members have a key in their tables and checkpoints, and returns its leader. No
    /// member can repair a table by itself.
    private TestNode start(int members) throws Exception {
        addresses = TestNode.addresses(members);
        nodes.start(addresses);
        nodes.awaitLeader().purgeLogs(nodes.all());
        nodes.awaitLeader().put("key", VALUE);
        for (TestNode node : nodes.all()) {
            assertThat(node.get("key")).isEqualTo(VALUE);
            node.handle().reclaim(1);
        }
        return nodes.awaitLeader();
    }

    @AfterEach
    void stop() {
        nodes.close();
    }

    private static StoreVerifier verifier(TestNode node) {
        return node.member().stateMachine().verifier();
    }

    private static Path damagedFile(TestNode node) {
        RepairStatus status = node.member().stateMachine().repair().status();
        return status == null ? null : status.file();
    }

    private static Path checkpoint(TestNode node) throws IOException {
        List<Path> all = FileTrees.list(node.settings().store().resolve("snapshots"));
        assertThat(all).hasSize(1);
        return all.getFirst();
    }

    private TestNode restart(TestNode node) throws Exception {
        nodes.stop(node);
        return nodes.start(node.settings().nodeId());
    }

    private TestNode replaceDisk(TestNode node) throws Exception {
        nodes.stop(node);
        FileTrees.delete(node.settings().walDirectory());
        FileTrees.delete(node.settings().dataDirectory());
        return nodes.start(node.settings().nodeId());
    }

    private TestNode otherThan(TestNode node) {
        return nodes.all().stream().filter(other -> other != node).findFirst().orElseThrow();
    }

    private static void assertIntact(TestNode node) throws Exception {
        assertThat(node.get("key")).isEqualTo(VALUE);
        node.handle().store().verify(_ -> {});
        assertThat(node.handle().health().isDamaged()).isFalse();
    }

    @Test
    void damageThatNobodyReadsIsFoundAndOutlastsARestartUntilItIsGone() throws Exception {
        TestNode node = start(1);
        Path table = flipInKeys(node.settings());

        await().atMost(LIMIT).until(node.handle().health()::isDamaged);
        TestNode restarted = restart(node);

        assertThat(damagedFile(restarted)).isEqualTo(table);
        assertThat(restarted.handle().damagedNodes()).containsOnlyKeys("n1");
        assertThatThrownBy(() -> restarted.get("key"))
                .hasCauseInstanceOf(DamagedFileException.class);
        nodes.assertNothingFatal();

        flipInKeys(node.settings());
        assertIntact(restart(restarted));
    }

    @Test
    void anEntryThatMeetsDamageEndsTheProcessWithTheFileAndTheRepair() throws Exception {
        TestNode former = start(1);
        nodes.stop(former);
        Path table = flipInKeys(former.settings());
        TestNode node = nodes.start("n1");
        nodes.awaitLeader();

        var _ = node.putAsync("key", "other");

        await().atMost(LIMIT).until(() -> !node.fatal().isEmpty());
        assertThat(node.fatal().getFirst())
                .startsWith("a committed log entry can't be applied: " + table + " is damaged")
                .contains("docs/replace-a-disk.md");
    }

    @Test
    void aTableThatCannotBeOpenedEndsTheProcess() throws Exception {
        TestNode node = start(1);
        Path table = tableOf(database(node.settings()), "current");
        Files.delete(table);
        Files.createSymbolicLink(table, table);

        verifier(node).verifyAll(_ -> {});

        assertThat(node.fatal()).first().asString().contains("can't be read", table.toString());
        assertThat(node.handle().health().isDamaged()).isFalse();
    }

    @Test
    void aCheckpointIsReplacedIfOnlyItIsDamaged() throws Exception {
        TestNode node = start(1);

        for (String kind : List.of("CURRENT", "MANIFEST")) {
            flipIn(checkpoint(node), kind);
            verifier(node).verifyAll(_ -> {});
            assertThat(ManifestFile.verify(checkpoint(node))).isPositive();

            flipIn(checkpoint(node), kind);
            node.put("later", kind);
            verifier(node).verifyAll(_ -> {});
            assertThat(ManifestFile.verify(checkpoint(node))).isPositive();
        }

        assertIntact(restart(node));
    }

    @Test
    void aLeaderWithADamagedTableHandsOverInsteadOfSendingIt() throws Exception {
        TestNode damaged = start(3);
        flipInKeys(damaged.settings());

        TestNode replaced = replaceDisk(otherThan(damaged));

        assertIntact(replaced);
        await().atMost(LIMIT).until(() -> damaged.handle().lastRepair().isPresent());
        assertThat(replaced.put("later", VALUE)).isPositive();
        nodes.assertNothingFatal();
    }

    @Test
    void aLeaderReplacesADamagedCheckpointBeforeItSendsIt() throws Exception {
        TestNode leader = start(3);
        flipIn(checkpoint(leader), "MANIFEST");

        TestNode replaced = replaceDisk(otherThan(leader));

        assertIntact(replaced);
        assertIntact(leader);
        nodes.assertNothingFatal();
    }

    @Test
    void filesThatHoldNoDataBlockNeitherAStartNorATransfer() throws Exception {
        TestNode former = start(3);
        nodes.stop(former);
        makeUnreadable(database(former.settings()), "IDENTITY");
        assertIntact(nodes.start(former.settings().nodeId()));

        for (TestNode node : nodes.all()) {
            node.handle().reclaim(1);
            makeUnreadable(checkpoint(node), "OPTIONS");
        }
        assertIntact(replaceDisk(otherThan(nodes.awaitLeader())));
        nodes.assertNothingFatal();
    }

    /// A directory can be opened, but not read.
    private static void makeUnreadable(Path folder, String kind) throws IOException {
        List<Path> files =
                FileTrees.list(folder).stream()
                        .filter(file -> file.getFileName().toString().startsWith(kind))
                        .toList();
        assertThat(files).isNotEmpty();
        for (Path file : files) {
            Files.delete(file);
            Files.createDirectory(file);
        }
    }

    @Test
    void aDamagedStoreIsNotDefragmentedAndKeepsTakingWrites() throws Exception {
        TestNode node = start(1);
        flip(tableOf(database(node.settings()), "events"));
        verifier(node).verifyAll(_ -> {});
        node.put("later", VALUE);

        assertThatThrownBy(() -> node.handle().reclaim(1)).isInstanceOf(DamagedFileException.class);

        assertThat(node.put("last", VALUE)).isPositive();
        nodes.assertNothingFatal();
    }

    @Test
    void aLeaderWhoseCheckpointsWereDeletedMakesAnotherForANewcomer() throws Exception {
        TestNode leader = start(3);
        FileTrees.delete(leader.settings().store().resolve("snapshots"));

        TestNode replaced = replaceDisk(otherThan(leader));

        assertIntact(replaced);
        assertThat(replaced.checkpointIndex()).isPositive();
        nodes.assertNothingFatal();
    }

    @Test
    void aCheckpointIsMadeAlthoughItsFoldersWereDeleted() throws Exception {
        TestNode node = start(1);
        FileTrees.delete(node.settings().store().resolve("snapshots"));
        FileTrees.delete(node.settings().store().resolve("tmp"));

        node.handle().reclaim(1);

        assertThat(ManifestFile.verify(checkpoint(node))).isPositive();
    }

    @Test
    void theVerificationReplacesADeletedCheckpoint() throws Exception {
        TestNode node = start(1);
        FileTrees.delete(checkpoint(node));

        verifier(node).verifyAll(_ -> {});

        assertThat(ManifestFile.verify(checkpoint(node))).isPositive();
    }

    @Test
    void theOthersKnowOfTheDamageEvenAfterTheMemberHasStopped() throws Exception {
        TestNode former = start(3);
        TestNode other = otherThan(former);
        String name = former.settings().nodeId();
        nodes.all().forEach(node -> node.monitorHealth(false));
        // A member that has just been repaired stays damaged.
        StoreFiles.pretendRepaired(former.settings());
        TestNode damaged = restart(former);
        damaged.monitorHealth(false);
        flipIn(database(damaged.settings()), "MANIFEST");

        verifier(damaged).verifyAll(_ -> {});

        await().atMost(LIMIT).until(() -> damaged.handle().relayTarget() != null);
        await().atMost(LIMIT).until(() -> other.handle().damagedNodes().containsKey(name));
        nodes.stop(damaged);
        await().atMost(LIMIT)
                .until(() -> !other.handle().health().reaches(damaged.handle().view().raftId()));
        assertThat(other.handle().damagedNodes()).containsOnlyKeys(name);
        assertThat(other.put("later", VALUE)).isPositive();
    }
}
