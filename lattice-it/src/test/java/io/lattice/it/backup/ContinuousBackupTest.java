package io.lattice.it.backup;

import static io.lattice.it.backup.BackedUpNode.LIMIT;
import static io.lattice.it.backup.BackedUpNode.lattice;
import static io.lattice.it.backup.BackedUpNode.restoreTo;
import static io.lattice.it.backup.BackedUpNode.start;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.google.protobuf.ByteString;
import io.lattice.cli.backup.restore.Archive;
import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.Needs;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeSpec;
import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.it.cluster.WallClock;
import io.lattice.it.manifest.ControlPlane;
import io.lattice.proto.admin.TenantBackup;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.store.BackupMark;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.backup.objects.S3Options;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Real nodes back up to a folder, lose everything, and are restored.
class ContinuousBackupTest {

    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static String restoreAll(TestCluster cluster, Path folder, String... options) {
        cluster.takeAllDown();
        String printed = "";
        for (int i = 0; i < cluster.size(); i++) {
            cluster.wipe(i);
            printed =
                    restoreTo(cluster.node(i).directory().resolve("data"), folder, options)
                            .orThrow()
                            .out();
        }
        cluster.startAll();
        return printed;
    }

    @Test
    void allTenantsComeBackAsTheyWereAtASecond() {
        Path folder = CLUSTERS.directory("whole-backup");
        BackedUpNode node = start(CLUSTERS, "whole", BackedUpNode.sections(folder, ""));
        node.put("default", "k", "first");
        node.put("acme", "large", "x".repeat(5_000));
        assertThat(node.run("backup", "now").orThrow().out())
                .contains("tenant acme is backed up to revision 2");
        node.compactAndSave("default", node.put("default", "k", "good"));
        List<Long> good = node.hash("default");
        Instant second = awaitNextSecond();
        node.put("default", "k", "mistake");
        String timeline = node.awaitSaved("default").getMark().getTimeline();
        assertThat(node.run("backup", "status").orThrow().out())
                .containsPattern("default +ok +4 +4 ");
        assertThat(lattice("backup", "verify", "--from", folder).orThrow().out())
                .contains("all intact; can restore revisions 2 to 4");

        String printed =
                restoreAll(node.cluster(), folder, "--at", second.toString(), "--bump-revision=0");

        assertThat(printed)
                .contains(
                        "restored tenant default at revision 3",
                        "restored tenant acme at revision 2");
        assertThat(node.hash("default")).isEqualTo(good);
        assertThat(node.get("acme", "large")).hasSize(5_000);
        node.put("default", "k", "again");
        assertThat(node.awaitSaved("default").getMark().getTimeline()).isNotEqualTo(timeline);
        assertThat(lattice("backup", "list", "--from", folder).orThrow().out())
                .containsPattern(timeline + " +2-4 ");
        assertThat(
                        lattice(
                                        "backup",
                                        "prune",
                                        "--from",
                                        folder,
                                        "--tenant=default",
                                        "--timeline",
                                        timeline)
                                .exit())
                .isEqualTo(1);
        assertThat(folder.resolve("default").resolve(timeline)).isNotEmptyDirectory();
        lattice(
                        "backup",
                        "prune",
                        "--from",
                        folder,
                        "--tenant=default",
                        "--timeline",
                        timeline,
                        "--yes")
                .orThrow();
        assertThat(folder.resolve("default").resolve(timeline)).isEmptyDirectory();
    }

    private static Command.Result erase(BackedUpNode node, String tenant) {
        node.run("tenant", "suspend", tenant).orThrow();
        return node.run("tenant", "erase", tenant, "--yes").orThrow();
    }

    private static Instant awaitNextSecond() {
        Instant next = Instant.now().truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
        Await.until("the next second begins", LIMIT, () -> !Instant.now().isBefore(next));
        return next;
    }

    @Test
    @Tag("faults")
    void anErasedTenantComesBackOnlyWhenItIsAskedFor() {
        Path folder = CLUSTERS.directory("erased-backup");
        BackedUpNode node = start(CLUSTERS, "erased", BackedUpNode.sections(folder, ""));
        node.put("default", "k", "kept");
        node.put("acme", "k", "of the first owner");
        // This gives the cluster a catalog, which the second restore needs.
        node.run("tenant", "create", "other").orThrow();
        node.run("backup", "now").orThrow();
        awaitNextSecond();
        Instant before = awaitNextSecond();
        assertThat(erase(node, "acme").err()).doesNotContain("backup");
        node.run("tenant", "create", "acme").orThrow();
        node.run("backup", "now").orThrow();

        assertThat(restoreAll(node.cluster(), folder))
                .containsPattern("tenant acme was erased at .*, so it is not restored");

        node.run("tenant", "create", "acme").orThrow();
        assertThat(node.get("acme", "k")).isEmpty();
        assertThat(node.get("default", "k")).isEqualTo("kept");
        assertThat(lattice("backup", "list", "--from", folder).orThrow().out())
                .contains("tenant acme was erased at");
        assertThat(
                        node.run(
                                        "backup",
                                        "restore",
                                        "--from",
                                        folder,
                                        "--tenant=acme",
                                        "--into=acme")
                                .err())
                .contains("was erased at", "--former-owner");
        node.run("backup", "restore", "--from", folder, "--tenant=acme", "--into=copy").orThrow();
        assertThat(node.get("copy", "k")).isEqualTo("of the first owner");
        node.run("tenant", "create", "young").orThrow();
        node.put("young", "k", "v");
        node.awaitSaved("young");
        assertThat(
                        lattice(
                                        "backup",
                                        "restore",
                                        "--from",
                                        folder,
                                        "--at",
                                        before,
                                        "--data-dir",
                                        CLUSTERS.directory("earlier"))
                                .orThrow()
                                .out())
                .contains("tenant young did not exist")
                .doesNotContain("copy,");
        restoreAll(node.cluster(), folder, "--at", before.toString());

        assertThat(node.get("acme", "k")).isEqualTo("of the first owner");
    }

    @Test
    @Tag("faults")
    void anErasureWarnsIfTheBackupIsAwayAndIsPrunedOnceItIsMarked() throws IOException {
        Path link = CLUSTERS.directory("erasure-link");
        Path folder = Files.createDirectories(CLUSTERS.directory("erasure-backup"));
        Files.createSymbolicLink(link, folder);
        BackedUpNode node = start(CLUSTERS, "erasure", BackedUpNode.sections(link, ""));
        for (String tenant : List.of("acme", "copy")) {
            node.put(tenant, "k", "v");
            node.awaitSaved(tenant);
        }
        erase(node, "acme");
        point(link, node.cluster().node(0).config());

        assertThat(erase(node, "copy").err())
                .contains("the erasure could not be recorded in the backup", "Not a directory");
        assertThat(node.run("tenant", "erase", "copy", "--yes").orThrow().err())
                .contains("repeat `lattice tenant erase copy`");

        awaitNextSecond();
        awaitNextSecond();
        lattice("backup", "prune", "--from", folder, "--retention=1s", "--yes").orThrow();
        assertThat(folder.resolve("acme")).isEmptyDirectory();
        assertThat(folder.resolve("copy")).isNotEmptyDirectory();

        point(link, folder);
        assertThat(node.run("tenant", "erase", "copy").err()).contains("nothing was changed");
        assertThat(node.run("tenant", "erase", "copy", "--yes").orThrow().err())
                .doesNotContain("backup");

        awaitNextSecond();
        awaitNextSecond();
        lattice("backup", "prune", "--from", folder, "--retention=1s", "--yes").orThrow();
        assertThat(folder.resolve("copy")).isEmptyDirectory();
    }

    @Test
    @Tag("faults")
    void anErasureSavesTheLastWritesAndStopsAStandby() {
        Path folder = CLUSTERS.directory("last-backup");
        String sections = BackedUpNode.sections(folder, "").replace("\"1s\"", "\"30m\"");
        BackedUpNode node = new BackedUpNode(CLUSTERS.plain("last", new LatticeKind(sections), 1));
        node.put("acme", "k", "saved");
        node.awaitSaved("acme");
        node.put("acme", "k", "last");

        assertThat(erase(node, "acme").err()).doesNotContain("backup");

        Command.Result follow =
                node.run(
                        "backup",
                        "follow",
                        "--from",
                        folder,
                        "--tenant=acme",
                        "--into=copy",
                        "--once");
        assertThat(follow.exit()).isEqualTo(1);
        assertThat(follow.err())
                .contains("tenant acme was erased at", "keeps its data at revision 3");
        // The catalog does not wait for the interval.
        node.awaitSaved("_catalog");
    }

    @Test
    @Tag("faults")
    void aRestoreKnowsTheTenantsThatHadLeftAndTheDefaultTenant() throws IOException {
        Path folder = CLUSTERS.directory("left-backup");
        // The test's certificate has both identities, so it can use the tenant of either owner.
        String former = TestCertificates.clientIdentity(1);
        String newcomer = TestCertificates.clientIdentity(2);
        String sections =
                LatticeKind.CLOSED
                        + """
                        default_tenant = "main"
                        [tenants.tenant.main]
                        identities = ["client"]
                        [tenants.tenant.acme]
                        identities = ["%s"]
                        [backup]
                        to = "%s"
                        interval = "1s"
                        """
                                .formatted(former, folder);
        BackedUpNode node = new BackedUpNode(CLUSTERS.secure("left", new LatticeKind(sections), 1));
        node.put("acme", "k", "private");
        node.awaitSaved("acme");
        node.put("main", "k", "shared");
        Path config = node.cluster().node(0).config();
        String original = Files.readString(config);
        node.cluster().takeAllDown();
        Files.writeString(config, original.replace("tenant.acme", "tenant.other"));
        node.cluster().startAll();
        Archive archive =
                new Archive(
                        new Location.Folder(folder),
                        new Location.Folder(folder).open(S3Options.NONE, Map.of()),
                        folder.getParent());
        Await.until(
                "the backup names the tenant that has left",
                LIMIT,
                () -> assertDoesNotThrow(archive::names).getNamesCount() == 1);

        node.cluster().takeAllDown();
        node.cluster().wipe(0);
        restoreTo(config.resolveSibling("data"), folder).orThrow();
        Files.writeString(config, original.replace(former, newcomer));
        node.cluster().startAll();

        assertThatThrownBy(() -> node.get("acme", "k")).hasMessageContaining("UNAVAILABLE");
        node.run("tenant", "create", "acme", "--keep-data").orThrow();
        assertThat(node.get("acme", "k")).isEqualTo("private");

        node.run("backup", "now", "--take-over").orThrow();
        Path file = CLUSTERS.directory("left.db");
        BackedUpNode.lattice(
                        "backup", "restore", "--from", folder, "--tenant=main", "--output", file)
                .orThrow();
        assertThat(
                        BackedUpNode.lattice(
                                        "snapshot",
                                        "restore",
                                        file,
                                        "--data-dir",
                                        CLUSTERS.directory("left-data"))
                                .orThrow()
                                .out())
                .contains("are refused in the restored cluster too");
    }

    @Test
    @Tag("faults")
    void aTenantThatMovedAfterTheRestoredCatalogIsServedInTheCatalogsGroup() throws IOException {
        Path folder = CLUSTERS.directory("moved-backup");
        GrownCluster grown =
                GrownCluster.start(CLUSTERS, "moved", 1, 1, BackedUpNode.sections(folder, ""));
        BackedUpNode node = new BackedUpNode(grown.cluster());
        grown.createGroup("g2", 0);
        grown.createTenant("moved", "g1");
        node.put("moved", "k", "before");
        node.run("backup", "now").orThrow();
        Path earlier = CLUSTERS.directory("earlier-catalog");
        Command.run(
                        LIMIT,
                        List.of(
                                "cp",
                                "-r",
                                folder.resolve("_catalog").toString(),
                                earlier.toString()))
                .orThrow();
        grown.move("moved", "g2");
        node.put("moved", "k", "after");
        node.run("backup", "now").orThrow();
        node.cluster().takeAllDown();
        TestCluster.deleteTree(folder.resolve("_catalog"));
        Files.move(earlier, folder.resolve("_catalog"));
        restoreAll(node.cluster(), folder);
        grown.awaitGroups();

        assertThat(node.get("moved", "k")).isEqualTo("after");
    }

    @Test
    @Tag(Needs.GO)
    void etcdRestoresTheOutputAndAnUnzippedBase() throws IOException {
        Path folder = CLUSTERS.directory("output-backup");
        BackedUpNode node = start(CLUSTERS, "output", BackedUpNode.sections(folder, ""));
        node.put("default", "k", "one");
        String timeline = node.awaitSaved("default").getMark().getTimeline();
        node.put("default", "k", "two");
        Etcdctl.of(node.cluster(), 0).run("role", "add", "reader").orThrow();
        node.await("default", "the role is saved", found -> found.getMark().getAuthRevision() == 2);
        Path file = CLUSTERS.directory("restored.db");

        lattice("backup", "restore", "--from", folder, "--output", file).orThrow();

        TestCluster etcd =
                CLUSTERS.prepare(
                        TestCluster.Plan.plain(new EtcdKind(false), 1, CLUSTERS.directory("etcd")));
        String etcdutl = Tools.pinned("etcdutl").toString();
        Command.run(
                        LIMIT,
                        List.of(
                                etcdutl,
                                "snapshot",
                                "restore",
                                file.toString(),
                                "--data-dir=" + etcd.node(0).directory().resolve("data")))
                .orThrow();
        etcd.startAll();
        assertThat(etcd.client(0).hashKv(0).getHash())
                .isEqualTo(node.cluster().client(0).hashKv(0).getHash());
        assertThat(Etcdctl.of(etcd, 0).run("role", "list").orThrow().out()).contains("reader");
        String unzip =
                "gunzip < %s/default/%s/base-* > %s && %s snapshot restore %3$s --data-dir %s"
                        .formatted(
                                folder,
                                timeline,
                                CLUSTERS.directory("base.db"),
                                etcdutl,
                                CLUSTERS.directory("from-base"));
        Command.run(LIMIT, List.of("bash", "-c", unzip)).orThrow();
    }

    @Test
    @Tag("faults")
    void anUnwritableTargetIsLoudAndCostsOnlyAReportedGap() throws IOException {
        Path link = CLUSTERS.directory("link");
        Path folder = Files.createDirectories(CLUSTERS.directory("gap-backup"));
        Files.createSymbolicLink(link, folder);
        BackedUpNode node =
                start(CLUSTERS, "gap", BackedUpNode.sections(link, "hold_max = \"8s\""));
        node.put("default", "k", "saved");
        node.awaitSaved("default");

        point(link, node.cluster().node(0).config());
        compactUnsavedHistory(node);
        point(link, folder);
        assertThat(node.awaitSaved("default").getMark().getGaps()).isZero();
        assertThat(output(folder, 3).exit()).isZero();

        point(link, node.cluster().node(0).config());
        node.put("default", "k", "lost");
        node.compact("default", node.put("default", "k", "after the gap"));
        Command.Result now = node.run("backup", "now", "--tenant", "default");
        assertThat(now.exit()).isEqualTo(1);
        assertThat(now.err()).contains("Not a directory");
        node.await("default", "the hold is given up", found -> found.getMark().getGaps() == 1);
        assertThat(node.run("backup", "status").exit()).isEqualTo(1);
        point(link, folder);
        node.awaitSaved("default");

        assertThat(output(folder, 6).exit()).isZero();
        assertThat(output(folder, 5).err())
                .contains("does not contain revision 5", "--revision 4,");
    }

    /// Compacts a revision away while the location is broken, and waits until the backup fails.
    private static void compactUnsavedHistory(BackedUpNode node) {
        node.put("default", "k", "held");
        node.compact("default", node.put("default", "k", "newest"));
        node.await(
                "default",
                "the backup fails",
                found -> found.getState() == TenantBackup.State.FAILING);
    }

    private static void point(Path link, Path target) throws IOException {
        Files.move(
                Files.createSymbolicLink(link.resolveSibling("next-link"), target),
                link,
                StandardCopyOption.ATOMIC_MOVE);
    }

    private static Command.Result output(Path folder, long revision) {
        return lattice(
                "backup",
                "restore",
                "--from",
                folder,
                "--revision",
                revision,
                "--output",
                CLUSTERS.directory(folder.getFileName() + "-" + revision + ".db"));
    }

    @Test
    @Tag("faults")
    void anEmptiedFolderGetsANewBaseAndOldBasesArePruned() throws IOException {
        Path folder = CLUSTERS.directory("pruned-backup");
        BackedUpNode node =
                start(CLUSTERS, "pruned", BackedUpNode.sections(folder, "retention = \"2s\""));
        node.put("default", "k", "v");
        BackupMark first = node.awaitSaved("default").getMark();
        Path segment =
                folder.resolve("default").resolve(first.getTimeline()).resolve(first.getName());

        Await.until(
                "the first segment is pruned",
                LIMIT,
                () -> node.put("default", "k", "v") > 0 && !Files.exists(segment));
        node.awaitSaved("default");
        Files.move(folder, CLUSTERS.directory("moved-away"));
        node.run("backup", "now", "--tenant", "default", "--accept-change").orThrow();

        assertThat(output(folder, node.hash("default").getFirst()).exit()).isZero();
    }

    @Test
    @Tag("faults")
    void aHoldIsGivenUpBeforeItFillsTheQuota() throws IOException {
        Path link = CLUSTERS.directory("quota-link");
        Files.createSymbolicLink(link, Files.createDirectories(CLUSTERS.directory("quota-backup")));
        BackedUpNode node =
                start(
                        CLUSTERS,
                        "quota",
                        BackedUpNode.sections(link, "[limits]\nbackend_quota_bytes = 4194304"));
        node.put("default", "k", "v");
        node.awaitSaved("default");
        point(link, node.cluster().node(0).config());
        Random random = new Random(1);
        byte[] value = new byte[100_000];

        for (int i = 0; i < 55; i++) {
            random.nextBytes(value);
            PutRequest put =
                    PutRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("k"))
                            .setValue(ByteString.copyFrom(value))
                            .build();
            node.compact("default", node.kv("default").put(put).getHeader().getRevision());
        }

        node.await("default", "the hold is given up", found -> found.getMark().getGaps() > 0);
        assertThat(node.cluster().process(0).sharedLogText())
                .doesNotContain("its writes are refused");
        assertThat(node.put("default", "k", "v")).isPositive();
    }

    @Test
    @Tag("faults")
    void aClusterWithAControlPlaneAndTwoGroupsIsRestoredWhole() {
        Path folder = CLUSTERS.directory("placed-backup");
        ControlPlane manifest = CLUSTERS.controlPlane();
        String sections = manifest.section() + "[backup]\nto = \"%s\"\n".formatted(folder);
        TestCluster cluster =
                CLUSTERS.prepare(
                        TestCluster.Plan.plain(
                                LatticeKind.placed(sections), 3, CLUSTERS.directory("placed")));
        manifest.putGroup("g1", cluster, 0, 1, 2);
        manifest.putGroup("g2", cluster, 0, 1, 2);
        manifest.putTenant("default", "g1");
        manifest.putTenant("acme", "g2");
        cluster.startAll();
        BackedUpNode node = new BackedUpNode(cluster);
        Await.until("acme is served", LIMIT, () -> node.put("acme", "k", "of acme") > 0);
        node.put("default", "k", "of default");
        node.run("backup", "now").orThrow();

        Await.until(
                "the manifest is saved",
                LIMIT,
                () -> lattice("backup", "manifest", "--from", folder).out().contains("acme"));
        assertThat(restoreAll(cluster, folder)).contains("to group g1", "to group g2");

        Await.until("acme is served", LIMIT, () -> node.hash("acme").getFirst() > 0);
        assertThat(node.get("acme", "k")).isEqualTo("of acme");
        assertThat(node.get("default", "k")).isEqualTo("of default");
    }

    @Test
    @Tag("faults")
    void anUnmountedShareFailsTheBackupAndCostsNoGap() throws IOException {
        Path folder = CLUSTERS.directory("share");
        Path unmounted = CLUSTERS.directory("unmounted-share");
        BackedUpNode node = start(CLUSTERS, "shared", BackedUpNode.sections(folder, ""));
        node.put("default", "k", "saved");
        node.awaitSaved("default");

        Files.move(folder, unmounted);
        Files.createDirectory(folder);
        compactUnsavedHistory(node);
        node.cluster().takeAllDown();
        node.cluster().startAll();

        assertThat(node.run("backup", "now", "--base", "--tenant=default").err())
                .contains("Check that this location is mounted", "--accept-change");
        assertThat(folder).isEmptyDirectory();

        Files.move(unmounted, folder, StandardCopyOption.ATOMIC_MOVE);
        assertThat(node.awaitSaved("default").getMark().getGaps()).isZero();
        assertThat(output(folder, 3).exit()).isZero();
    }

    @Test
    @Tag("faults")
    void timesThatAJumpOfTheClockHasHiddenAreRefusedAfterwards() throws IOException {
        Path volume = Files.createDirectories(CLUSTERS.directory("jumped-volume"));
        // A write in flight would create a missing folder again, but not the target of a link.
        Path folder =
                Files.createSymbolicLink(
                        CLUSTERS.directory("jumped-backup"), volume.toAbsolutePath());
        WallClock clock = WallClock.create(CLUSTERS.directory("clock"));
        LatticeKind kind =
                new LatticeKind(BackedUpNode.sections(folder, ""), null, clock, false, 0);
        BackedUpNode node = new BackedUpNode(CLUSTERS.plain("jumped", kind, 1));
        NodeSpec spec = node.cluster().node(0);
        // The node lives in the past, so that the commands' real clock has caught up with its jump.
        clock.jump(spec, Duration.ofHours(-3));
        node.put("default", "k", "before");
        node.awaitSaved("default");
        clock.jump(spec, Duration.ofHours(-1));
        node.put("default", "k", "during the jump");
        clock.jump(spec, Duration.ofHours(-2));
        node.put("default", "k", "after the correction");
        String hidden = Instant.now().minus(Duration.ofHours(2)).plusSeconds(1).toString();
        node.await(
                "default",
                "the setback is saved",
                found ->
                        found.getMark().getSetbacksCount() == 1
                                && found.getMark().getServedRequests()
                                        == found.getMark().getRequests());

        Path away = Files.move(volume, CLUSTERS.directory("jumped-away"));
        node.put("default", "k", "unsaved");
        assertThat(node.status("default").getUnsavedSecond())
                .as("the lag does not depend on the change's time mark")
                .isBetween(1L, Instant.now().minus(Duration.ofHours(2)).getEpochSecond());
        Files.move(away, volume);
        node.awaitSaved("default");

        clock.jump(spec, Duration.ZERO);
        node.put("default", "k", "now");
        node.awaitSaved("default");

        assertThat(node.run("undo", "--to", hidden, "--dry-run").err())
                .contains("clock had jumped");
        Path file = CLUSTERS.directory("jumped.db");
        assertThat(
                        lattice(
                                        "backup",
                                        "restore",
                                        "--from",
                                        folder,
                                        "--at",
                                        hidden,
                                        "--output",
                                        file)
                                .err())
                .contains("clock had jumped");
        assertThat(node.run("undo", "--to", "30m ago", "--dry-run").orThrow().out())
                .contains("return to revision 5 ", "again with --to-revision 5");

        node.run("backup", "restore", "--from", folder, "--into=copy", "--bump-revision=0")
                .orThrow();
        assertThat(node.run("undo", "--tenant=copy", "--to", hidden, "--dry-run").err())
                .contains("clock had jumped");

        node.run("backup", "follow", "--from", folder, "--tenant=default", "--into=acme", "--once")
                .orThrow();
        node.run("tenant", "promote", "acme", "--force", "--bump-revision=0").orThrow();
        node.cluster().takeAllDown();
        Files.writeString(
                spec.config(),
                Files.readString(spec.config()).replace("tenant.acme", "tenant.other"));
        node.cluster().startAll();
        node.run("tenant", "create", "acme", "--keep-data").orThrow();
        assertThat(node.run("undo", "--tenant=acme", "--to", hidden, "--dry-run").err())
                .as("a promotion and a new owner keep the setback")
                .contains("clock had jumped");
    }

    @Test
    @Tag("faults")
    @OwnProcesses
    void aCleanStopSavesTheLastWritesWithAndWithoutAMajority() {
        Path folder = CLUSTERS.directory("stopped-backup");
        GrownCluster grown =
                GrownCluster.start(
                        CLUSTERS,
                        "stopped",
                        3,
                        3,
                        BackedUpNode.sections(folder, "").replace("\"1s\"", "\"30m\""));
        TestCluster cluster = grown.cluster();
        BackedUpNode node = new BackedUpNode(cluster);
        grown.createGroup("g2", 0, 1, 2);
        grown.createTenant("second", "g2");
        node.put("default", "k", "saved");
        node.put("second", "k", "saved");
        node.run("backup", "now").orThrow();
        String timeline = node.awaitSaved("second").getMark().getTimeline();

        node.put("second", "k", "without a majority");
        cluster.kill(1);
        cluster.kill(2);
        cluster.terminate(0);
        assertThat(lattice("backup", "list", "--from", folder).orThrow().out())
                .containsPattern(timeline + " +2-3 ");

        cluster.startAll();
        grown.awaitGroups();
        node.run("backup", "now").orThrow();
        node.put("default", "k", "last");
        node.put("second", "k", "last");
        IntStream.range(0, 3).forEach(index -> cluster.process(index).signal("TERM"));
        IntStream.range(0, 3).forEach(index -> cluster.process(index).awaitExit(LIMIT));
        assertThat(lattice("backup", "list", "--from", folder).orThrow().out())
                .containsPattern(timeline + " +2-4 ")
                .containsPattern("default +\\w+ +2-3 ");
        lattice("backup", "verify", "--from", folder).orThrow();
    }

    @Test
    @Tag("faults")
    void aBaseThatIsCutShortIsReplaced() throws IOException {
        Path folder = CLUSTERS.directory("cut-backup");
        BackedUpNode node = start(CLUSTERS, "cut", BackedUpNode.sections(folder, ""));
        node.put("default", "k", "v");
        Path timeline =
                folder.resolve("default")
                        .resolve(node.awaitSaved("default").getMark().getTimeline());
        try (DirectoryStream<Path> bases = Files.newDirectoryStream(timeline, "base-*")) {
            for (Path base : bases) {
                byte[] whole = Files.readAllBytes(base);
                Files.write(base, Arrays.copyOf(whole, whole.length - 1));
            }
        }

        node.run("backup", "now", "--tenant=default").orThrow();

        assertThat(node.status("default").getMark().getGaps()).isOne();
        output(folder, 2).orThrow();
    }

    @Test
    @Tag("faults")
    @OwnProcesses
    void anIdleTimeIsRestoredAndATimeAfterAFailureIsRefused() throws IOException {
        Path folder = CLUSTERS.directory("late-backup");
        BackedUpNode node = start(CLUSTERS, "late", BackedUpNode.sections(folder, ""));
        node.put("default", "k", "idle");
        node.put("acme", "k", "saved");
        node.awaitSaved("default");
        node.awaitSaved("acme");
        Path away = Files.move(folder.resolve("acme"), CLUSTERS.directory("late-acme"));
        node.await(
                "acme",
                "the backup fails",
                found -> found.getState() == TenantBackup.State.FAILING);
        node.put("acme", "k", "unsaved");
        String at = "--at=" + awaitNextSecond().plusSeconds(3);
        Await.until(
                "the idle tenant is restored without a warning",
                LIMIT,
                () -> {
                    Command.Result idle =
                            restoreTo(
                                    CLUSTERS.directory("idle-" + UUID.randomUUID()),
                                    folder,
                                    at,
                                    "--skip-tenant=acme");
                    return idle.exit() == 0 && !idle.err().contains("--at");
                });
        node.cluster().killAll();
        Files.move(away, folder.resolve("acme"));

        Path data = CLUSTERS.directory("late-data");
        assertThat(restoreTo(data, folder, at).err())
                .contains(
                        "the backup covers only the time up to",
                        "for tenant acme",
                        "--allow-older");
        assertThat(restoreTo(data, folder, at, "--allow-older").orThrow().err())
                .contains("before --at");
        restoreTo(CLUSTERS.directory("late-now"), folder, "--at=now").orThrow();
    }
}
