package io.lattice.it.backup;

import static io.lattice.it.backup.BackedUpNode.lattice;
import static io.lattice.it.backup.BackedUpNode.restoreTo;
import static io.lattice.it.backup.BackedUpNode.start;
import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Several clusters have the same `backup.to`, and a name has several owners.
@Tag("faults")
class OwnershipTest {

    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    /// Restores a cluster that has the backup's folder as its own location, and does not start it.
    private static BackedUpNode restore(String name, Path folder, String... options) {
        TestCluster cluster =
                CLUSTERS.prepare(
                        TestCluster.Plan.plain(
                                new LatticeKind(BackedUpNode.sections(folder, "")),
                                1,
                                CLUSTERS.directory(name)));
        restoreTo(cluster.node(0).directory().resolve("data"), folder, options).orThrow();
        return new BackedUpNode(cluster);
    }

    private static Command.Result newest(Path folder) {
        return restoreTo(CLUSTERS.directory("newest-" + UUID.randomUUID()), folder);
    }

    private static List<Path> tenantFiles(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(file -> !file.startsWith(folder.resolve("_owner")))
                    .sorted()
                    .toList();
        }
    }

    /// Starts an empty cluster on purpose, although the folder has a backup.
    private static BackedUpNode startAnew(String name, Path folder) {
        LatticeKind kind = new LatticeKind(BackedUpNode.sections(folder, ""));
        TestCluster cluster =
                CLUSTERS.prepare(TestCluster.Plan.plain(kind, 1, CLUSTERS.directory(name)));
        cluster.startAnew(0);
        return new BackedUpNode(cluster);
    }

    @Test
    void neitherACopyNorAnEmptyClusterWritesUnasked() throws IOException {
        Path folder = CLUSTERS.directory("copied-backup");
        // The default interval gives an overloaded owner the most time to deny a claim.
        BackedUpNode original =
                start(
                        CLUSTERS,
                        "copied",
                        BackedUpNode.sections(folder, "").replace("\"1s\"", "\"10s\""));
        original.put("acme", "k", "saved");
        original.awaitSaved("acme");
        List<Path> before = tenantFiles(folder);

        BackedUpNode drill = restore("copy", folder);
        drill.cluster().startAll();
        assertThat(drill.run("backup", "now").err()).contains("was still running", "--take-over");
        original.cluster().takeAllDown();
        drill.run("tenant", "suspend", "acme").orThrow();
        drill.run("tenant", "erase", "acme", "--yes").orThrow();
        assertThat(drill.run("backup", "now").err()).contains("was still running");
        drill.cluster().takeAllDown();
        BackedUpNode empty = startAnew("empty", folder);
        empty.put("acme", "k", "one");
        empty.put("acme", "k", "two");
        assertThat(empty.run("backup", "now").err())
                .contains(
                        "was not restored from that backup",
                        "ignore the saved data of acme",
                        "docs/restore.md");
        assertThat(tenantFiles(folder)).isEqualTo(before);

        assertThat(empty.run("backup", "now", "--take-over").orThrow().err())
                .contains("another cluster (incarnation ", "can then no longer back up there");
        empty.cluster().takeAllDown();
        original.cluster().startAll();
        assertThat(original.run("backup", "now").err()).contains("an administrator has claimed it");
        assertThat(newest(folder).orThrow().out()).contains("acme at revision 3");
    }

    @Test
    @OwnProcesses
    void anOwnerThatWasAwayGetsItsLocationBack() {
        Path folder = CLUSTERS.directory("away-backup");
        BackedUpNode original = start(CLUSTERS, "away", BackedUpNode.sections(folder, ""));
        original.put("default", "k", "saved");
        String timeline = original.awaitSaved("default").getMark().getTimeline();
        BackedUpNode drill = restore("successor", folder, "--bump-revision=0");
        BackedUpNode outdated = restore("outdated", folder);
        original.cluster().killAll();
        drill.cluster().startAll();
        drill.run("backup", "now").orThrow();

        original.cluster().startAll();
        original.await(
                "default",
                "the idle owner fails",
                found -> found.getMark().getSegmentFailure().contains("--take-over"));
        assertThat(newest(folder).err()).contains("--life");
        drill.await(
                "default",
                "the successor reports the contender",
                found -> found.getMark().getConflict().contains("has come back"));

        drill.cluster().killAll();
        original.put("default", "k", "later");
        original.run("backup", "now").orThrow();
        assertThat(original.awaitSaved("default").getMark().getTimeline()).isEqualTo(timeline);

        original.cluster().killAll();
        outdated.cluster().startAll();
        assertThat(outdated.run("backup", "now").err()).contains("was still running");
        assertThat(newest(folder).orThrow().out()).contains("default at revision 3");
    }

    @Test
    void aTimelineOfAVersionWithoutOwnersIsLoudUntilATakeOver() throws IOException {
        Path folder = CLUSTERS.directory("rival-backup");
        BackedUpNode node = start(CLUSTERS, "rival", BackedUpNode.sections(folder, ""));
        node.put("default", "k", "saved");
        node.awaitSaved("default");
        Files.createFile(
                Files.createDirectory(folder.resolve("default/0002000000000000"))
                        .resolve("base-000000000001-2-20200101T000000Z-00000000"));

        node.run("backup", "now").orThrow();
        assertThat(node.run("backup", "status").err()).contains("0002000000000000", "--take-over");
        assertThat(newest(folder).err()).contains("side by side");

        node.run("backup", "now", "--take-over").orThrow();
        node.run("backup", "status").orThrow();
        newest(folder).orThrow();
    }

    @Test
    void aSuccessorWithoutTheKeyringOrOfAVersionWithoutOwnersWritesNothing() throws IOException {
        Path folder = CLUSTERS.directory("secret-backup");
        Path keyring = CLUSTERS.directory("keyring");
        lattice("keyring", "add", keyring).orThrow();
        BackedUpNode original =
                start(
                        CLUSTERS,
                        "secret",
                        BackedUpNode.sections(
                                folder, "[encryption]\nkeyring_path = \"%s\"".formatted(keyring)));
        original.put("default", "k", "secret");
        original.awaitSaved("default");
        original.cluster().takeAllDown();
        List<Path> before = tenantFiles(folder);
        BackedUpNode plain = restore("plain", folder, "--keyring=" + keyring);
        plain.cluster().startAll();
        plain.put("acme", "k", "new");

        assertThat(plain.run("backup", "now").err()).contains("no keyring", "--accept-change");
        // The backup of a version without owners has no such folder.
        TestCluster.deleteTree(folder.resolve("_owner"));
        assertThat(plain.run("backup", "now").err()).contains("no keyring");
        assertThat(tenantFiles(folder)).isEqualTo(before);
        assertThat(lattice("backup", "verify", "--from", folder).out())
                .contains("an encryption key is missing")
                .doesNotContain("DAMAGED");
        assertThat(plain.run("backup", "now", "--accept-change").err())
                .contains("its Lattice version is too old to report that", "--take-over");
        assertThat(tenantFiles(folder)).isEqualTo(before);
        plain.run("backup", "now", "--accept-change", "--take-over").orThrow();
    }

    @Test
    void aReusedNameGetsNoFormerDataEvenWithoutTheErasureMark() throws IOException {
        Path folder = CLUSTERS.directory("reused-backup");
        BackedUpNode node = start(CLUSTERS, "reused", BackedUpNode.sections(folder, ""));
        node.put("acme", "k", "former");
        node.awaitSaved("acme");
        node.run("tenant", "suspend", "acme").orThrow();
        node.run("tenant", "erase", "acme", "--yes").orThrow();
        Files.delete(
                tenantFiles(folder).stream()
                        .filter(file -> file.getFileName().toString().startsWith("erased-"))
                        .findAny()
                        .orElseThrow());
        node.run("tenant", "create", "acme").orThrow();
        node.run("backup", "now").orThrow();

        assertThat(newest(folder).orThrow().out())
                .contains("its data is not restored")
                .doesNotContain("restored tenant acme");
        assertThat(
                        node.run(
                                        "backup",
                                        "restore",
                                        "--from",
                                        folder,
                                        "--tenant=acme",
                                        "--into=acme")
                                .err())
                .contains("--former-owner");

        BackedUpNode asked = restore("asked", folder, "--tenant=acme", "--former-owner");
        asked.cluster().startAll();
        assertThat(asked.get("acme", "k")).isEqualTo("former");
        node.run(
                        "backup",
                        "restore",
                        "--from",
                        folder,
                        "--tenant=acme",
                        "--into=acme",
                        "--former-owner")
                .orThrow();
        assertThat(node.get("acme", "k")).isEqualTo("former");
    }

    @Test
    void aSuccessorThatStopsWhileItWaitsSavesItsWrites() {
        Path folder = CLUSTERS.directory("brief-backup");
        BackedUpNode original = start(CLUSTERS, "lost", BackedUpNode.sections(folder, ""));
        original.put("default", "k", "saved");
        original.awaitSaved("default");
        original.cluster().takeAllDown();
        BackedUpNode drill = restore("merged", folder, "--single-group");
        drill.cluster().startAll();
        assertThat(drill.run("backup", "now").err()).contains("restored as a copy", "--take-over");
        drill.cluster().takeAllDown();
        BackedUpNode successor = restore("brief", folder);
        successor.cluster().startAll();

        successor.put("default", "k", "last");
        successor.cluster().terminate(0);

        assertThat(newest(folder).orThrow().out()).contains("default at revision 1000000003");

        original.cluster().startAll();
        original.await(
                "default",
                "the returned owner reports the successor's write",
                found -> found.getMark().getConflict().contains("--take-over"));
        assertThat(newest(folder).err()).contains("side by side");
        assertThat(lattice("backup", "verify", "--from", folder).err()).contains("--take-over");
        original.run("backup", "now", "--take-over").orThrow();
        original.run("backup", "status").orThrow();
        assertThat(newest(folder).orThrow().out()).contains("default at revision 2");
    }

    @Test
    void oneImportedTenantDoesNotReplaceTheSavedCatalog() {
        Path folder = CLUSTERS.directory("urgent-backup");
        BackedUpNode original = start(CLUSTERS, "whole", BackedUpNode.sections(folder, ""));
        original.run("tenant", "create", "other").orThrow();
        original.put("acme", "k", "saved");
        original.run("backup", "now").orThrow();
        original.cluster().takeAllDown();
        BackedUpNode urgent = startAnew("urgent", folder);

        urgent.run("backup", "restore", "--from", folder, "--tenant=acme", "--into=acme").orThrow();

        assertThat(urgent.get("acme", "k")).isEqualTo("saved");
        assertThat(urgent.run("backup", "now").err())
                .contains("lacks data that the backup has", "_catalog up to revision");
        assertThat(urgent.run("backup", "now", "--take-over").orThrow().err())
                .contains("_catalog up to revision");
    }
}
