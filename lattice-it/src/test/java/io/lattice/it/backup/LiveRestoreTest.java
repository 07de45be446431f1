package io.lattice.it.backup;

import static io.lattice.it.backup.BackedUpNode.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.Needs;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TenantChannels;
import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.WallClock;
import io.lattice.it.telemetry.Scrape;
import io.lattice.proto.admin.AdminGrpc;
import io.lattice.proto.admin.DescribeImportRequest;
import io.lattice.proto.admin.ImportRequest;
import io.lattice.proto.etcdserverpb.HashKVResponse;
import io.lattice.proto.etcdserverpb.LeaseGrpc;
import io.lattice.proto.etcdserverpb.LeaseTimeToLiveRequest;
import io.lattice.proto.etcdserverpb.LeaseTimeToLiveResponse;
import io.lattice.server.backup.format.ErasureMark;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.time.Moments;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Backups and snapshots become tenants of a running cluster, at once or as a standby.
class LiveRestoreTest {

    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static BackedUpNode start(String name) {
        return new BackedUpNode(
                CLUSTERS.plain(name, new LatticeKind(BackedUpNode.sections(folder(name), "")), 1));
    }

    private static BackedUpNode startClosed(String name) {
        String sections = LatticeKind.CLOSED + BackedUpNode.sections(folder(name), "");
        return new BackedUpNode(CLUSTERS.secure(name, new LatticeKind(sections), 1));
    }

    private static Path folder(String name) {
        return CLUSTERS.directory(name + "-backup");
    }

    @Test
    @Tag(Needs.GO)
    void anEtcdSnapshotBecomesATenantWithItsRevisions() {
        TestCluster etcd = CLUSTERS.plain("etcd", new EtcdKind(false), 1);
        Etcdctl etcdctl = Etcdctl.of(etcd, 0);
        List.of("one", "two", "three").forEach(value -> etcdctl.run("put", "k", value).orThrow());
        etcd.client(0).grantWithKeys(77, 600, "leased/", 3);
        etcdctl.run("compact", "3", "--physical").orThrow();
        Path file = CLUSTERS.directory("etcd.db");
        etcdctl.run("snapshot", "save", file.toString()).orThrow();
        BackedUpNode node = start("snapshot");
        node.put("acme", "own", "data");

        node.run("backup", "restore", "--from", file, "--into", "copy", "--bump-revision=0")
                .orThrow();

        HashKVResponse hash = etcd.client(0).hashKv(0);
        assertThat(node.hash("copy"))
                .containsExactly(hash.getHeader().getRevision(), 3L, (long) hash.getHash());
        LeaseTimeToLiveResponse lease =
                LeaseGrpc.newBlockingStub(TenantChannels.of(node.cluster(), 0, "copy"))
                        .leaseTimeToLive(
                                LeaseTimeToLiveRequest.newBuilder()
                                        .setID(77)
                                        .setKeys(true)
                                        .build());
        assertThat(lease.getGrantedTTL()).isEqualTo(600);
        assertThat(lease.getKeysCount()).isEqualTo(3);
        assertThat(node.run("backup", "restore", "--from", file, "--into", "acme").err())
                .contains("data of its own");
        assertThat(node.get("acme", "own")).isEqualTo("data");
    }

    @Test
    @Tag("faults")
    @OwnProcesses
    void aRestoreGoesOnAfterTheCommandAndTheNodeWereKilled() {
        BackedUpNode node = start("killed");
        node.put("default", "first", "v");
        node.awaitSaved("default");
        for (int i = 0; i < 300; i++) {
            node.put("default", "k" + i % 250, Integer.toString(i).repeat(40_000));
        }
        node.compact("default", 280);
        node.run("backup", "now", "--tenant", "default").orThrow();
        Path work = node.cluster().node(0).directory();
        List<String> restore =
                node.connected(
                        "backup",
                        "restore",
                        "--from",
                        folder("killed"),
                        "--tenant=default",
                        "--into=copy",
                        "--bump-revision=0",
                        "--work-dir",
                        work);

        try (ServerProcess first =
                ServerProcess.start(
                        "restore", restore, Map.of(), CLUSTERS.directory("restore.log"))) {
            while (node.status("copy").getRevision() == 1) {
                assertThat(first.isAlive()).as(first::logText).isTrue();
            }
            first.kill();
        }
        node.cluster().kill(0);
        node.cluster().startAll();
        assertThatThrownBy(() -> node.get("copy", "first"))
                .hasMessageContaining("serves no clients yet");
        assertThat(node.run("tenant", "promote", "copy").err()).contains("copy is incomplete");
        node.compactAndSave("default", node.put("default", "first", "later"));
        Command.run(LIMIT, restore).orThrow();

        assertThat(node.hash("copy")).isEqualTo(node.hash("default"));
        assertThat(work).isDirectoryNotContaining("glob:**/lattice-scratch-*");
    }

    @Test
    @Tag("faults")
    void aStandbyOfAnIdleSourceShowsProgressAndCanStartOver() throws IOException {
        BackedUpNode node = start("idle");
        node.put("acme", "k", "one");
        node.awaitSaved("acme");
        List<String> follow = followIntoCopy(node, folder("idle"), "acme");

        try (ServerProcess follower =
                ServerProcess.start("follow", follow, Map.of(), CLUSTERS.directory("idle.log"))) {
            Await.until(
                    "the follower runs",
                    LIMIT,
                    () -> follower.logText().contains("is at revision"),
                    follower::logText);
            double imported = progressSecond(node);
            Await.until(
                    "a poll is reported",
                    LIMIT,
                    () -> progressSecond(node) > imported,
                    follower::logText);
        }
        followOnce(node, "acme").orThrow();
        double polled = progressSecond(node);
        Await.until("the next second begins", LIMIT, () -> Instant.now().getEpochSecond() > polled);
        // The source would notice that timeline in its own location, and write segments beside it.
        Path copied = Files.createDirectories(folder("idle-copied"));
        Command.run(
                        LIMIT,
                        List.of(
                                "cp",
                                "-r",
                                folder("idle").resolve("acme").toString(),
                                copied.toString()))
                .orThrow();
        addLaterTimeline(copied.resolve("acme"));
        assertThat(run(followIntoCopy(node, copied, "acme"), "--once").err())
                .contains("now continues in the new timeline");
        assertThat(progressSecond(node)).isEqualTo(polled);

        recreate(node, "copy");
        node.put("default", "k", "two");
        node.awaitSaved("default");
        followOnce(node, "default").orThrow();
        node.run("tenant", "promote", "copy", "--force").orThrow();

        assertThat(node.get("copy", "k")).isEqualTo("two");
    }

    @Test
    @Tag("faults")
    void aStandbyCrossesAGapButNeverFollowsAnotherOwnerOfItsName() throws IOException {
        BackedUpNode node = start("gap");
        Path folder = folder("gap");
        node.run("tenant", "create", "shop").orThrow();
        node.put("shop", "k", "one");
        node.awaitSaved("shop");
        List<String> follow = followIntoCopy(node, folder, "shop");
        run(follow, "--once").orThrow();
        node.put("shop", "k", "two");
        TimelineId timeline =
                new TimelineId("shop", node.awaitSaved("shop").getMark().getTimeline());
        List<ObjectName.Segment> lost;
        try (Stream<Path> objects = Files.list(folder.resolve(timeline.toString()))) {
            lost =
                    Timeline.only(
                            ObjectName.Segment.class,
                            objects.map(file -> ObjectName.parse(file.getFileName().toString()))
                                    .toList());
        }
        node.put("shop", "k", "three");
        node.run("backup", "now", "--tenant=shop", "--base").orThrow();
        // The node would leave its timeline if it found the mark, so only a copy gets that.
        Path damaged = Files.createDirectory(folder("damaged"));
        run(List.of("cp", "-a", folder.resolve("shop").toString(), damaged.toString())).orThrow();
        for (ObjectName segment : lost) {
            Files.delete(damaged.resolve(timeline.path(segment)));
        }
        // The timeline goes on after this mark, as in the backups of version 0.4.0.
        Files.createFile(damaged.resolve(new ErasureMark(timeline, 1_000_000_000).path()));
        List<String> followDamaged = followIntoCopy(node, damaged, "shop");

        assertThat(run(followDamaged, "--once").err()).contains("is missing", "--start-over");
        assertThat(run(followDamaged, "--once", "--start-over").orThrow().out())
                .contains("at revision 4");

        recreate(node, "shop");
        node.put("shop", "k", "of the next owner");
        node.awaitSaved("shop");
        assertThat(run(follow, "--once").err())
                .contains("was erased")
                .doesNotContain("--start-over");
        assertThat(run(follow, "--once", "--start-over", "--yes").err()).contains("another tenant");

        follow.add("--timeline=" + timeline.id());
        try (ServerProcess follower =
                ServerProcess.start("follow", follow, Map.of(), CLUSTERS.directory("gap.log"))) {
            Await.until(
                    "the follower runs",
                    LIMIT,
                    () -> follower.logText().contains("at revision 4"),
                    follower::logText);
            follower.signal("STOP");
            recreate(node, "copy");
            follower.signal("CONT");

            assertThat(follower.awaitExit(LIMIT)).isEqualTo(1);
            assertThat(follower.logText()).contains("no longer holds the copy");
        }
    }

    @Test
    @Tag("faults")
    void aStandbyIsPromotedAfterItsFollowerDiedWithinARevision() {
        BackedUpNode node = start("torn");
        node.put("acme", "k", "whole".repeat(1000));
        node.awaitSaved("acme");
        node.run(
                        "backup",
                        "follow",
                        "--from",
                        folder("torn"),
                        "--tenant=acme",
                        "--into=copy",
                        "--once")
                .orThrow();
        AdminGrpc.AdminBlockingStub admin =
                AdminGrpc.newBlockingStub(node.cluster().client(0).channel());
        long imports =
                admin.describeImport(DescribeImportRequest.newBuilder().setTenant("copy").build())
                        .getResidence()
                        .getImports();
        ImportRequest.Builder part = ImportRequest.newBuilder().setTenant("copy");
        part.getStepBuilder()
                .getAppendBuilder()
                .setImports(imports)
                .addRecordsBuilder()
                .getChangeBuilder()
                .setRevision(3)
                .setKey(ByteString.copyFromUtf8("k"))
                .setDeleted(true);
        var _ = admin.importHistory(part.build());

        assertThat(node.run("tenant", "promote", "copy", "--force").orThrow().out())
                .contains("lacks the changes of revision 3");

        node.compact("copy", node.put("copy", "later", "v"));
        assertThat(node.get("copy", "k")).isEqualTo(node.get("acme", "k"));
    }

    @Test
    @Tag("faults")
    void aRevocationIsKeptAfterTheCatalogWasUnreadable() throws IOException {
        BackedUpNode original = startClosed("revoking");
        BackedUpNode standby = startClosed("listing");
        // The test's own certificate has this identity too, so that it can write to the tenant.
        String own = "--identity=" + TestCertificates.clientIdentity(1);
        original.run("tenant", "create", "shop", "--identity=stolen", own).orThrow();
        standby.run("tenant", "create", "shop", "--identity=stolen").orThrow();
        original.put("shop", "k", "one");
        original.awaitSaved("shop");
        List<String> follow =
                standby.connected(
                        "backup", "follow", "--from", folder("revoking"), "--tenant=shop");
        run(follow, "--once").orThrow();
        original.run("tenant", "set", "shop", "--identity=renewed", own).orThrow();
        original.awaitSaved("_catalog");
        original.cluster().takeDown(0);
        invertBases(folder("revoking").resolve("_catalog"));

        try (ServerProcess follower =
                ServerProcess.start(
                        "follow", follow, Map.of(), CLUSTERS.directory("revoking.log"))) {
            Await.until(
                    "the check has failed",
                    LIMIT,
                    () ->
                            follower.logText()
                                    .contains("cannot apply the original cluster's revocations"),
                    follower::logText);
            invertBases(folder("revoking").resolve("_catalog"));
            Await.until(
                    "the revocation is stored",
                    LIMIT,
                    () -> follower.logText().contains("has revoked the client certificates stolen"),
                    follower::logText);
        }
    }

    /// Damages each base by inverting its last byte. A second call repairs them.
    private static void invertBases(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path base : files.filter(file -> file.toString().contains("/base-")).toList()) {
                try (var file = new RandomAccessFile(base.toFile(), "rw")) {
                    file.seek(file.length() - 1);
                    int last = file.read();
                    file.seek(file.length() - 1);
                    file.write(~last);
                }
            }
        }
    }

    private static void recreate(BackedUpNode node, String tenant) {
        node.run("tenant", "suspend", tenant).orThrow();
        node.run("tenant", "erase", tenant, "--yes").orThrow();
        node.run("tenant", "create", tenant).orThrow();
    }

    private static Command.Result run(List<String> command, String... options) {
        return Command.run(LIMIT, Stream.concat(command.stream(), Stream.of(options)).toList());
    }

    private static List<String> followIntoCopy(BackedUpNode node, Path from, String tenant) {
        return node.connected(
                "backup", "follow", "--from", from, "--tenant=" + tenant, "--into=copy");
    }

    private static Command.Result followOnce(BackedUpNode node, String tenant) {
        return run(followIntoCopy(node, folder("idle"), tenant), "--once");
    }

    /// Makes a tenant's backup look as if a restored cluster had begun a second timeline.
    private static void addLaterTimeline(Path tenant) throws IOException {
        try (Stream<Path> timelines = Files.list(tenant)) {
            Path first = timelines.filter(Files::isDirectory).findFirst().orElseThrow();
            Path second = tenant.resolve("0002000000000000");
            Command.run(LIMIT, List.of("cp", "-r", first.toString(), second.toString())).orThrow();
        }
    }

    private static double progressSecond(BackedUpNode node) {
        var ports = node.cluster().node(0);
        return Scrape.of("http://%s:%d/metrics".formatted(ports.host(), ports.metricsPort()))
                .value("lattice_backup_arriving_progress_timestamp_seconds{tenant=\"copy\"}");
    }

    @Test
    @Tag("faults")
    void aStandbyFollowsAndIsPromotedWithTheUsersOfThePrimary() {
        BackedUpNode primary = start("primary");
        BackedUpNode standby = start("standby");
        primary.put("default", "k", "one");
        primary.awaitSaved("default");
        standby.run("backup", "follow", "--from", folder("primary"), "--once").orThrow();
        primary.cluster().client(0).grantWithKeys(5, 600, "leased/", 2);
        for (int i = 0; i < 8; i++) {
            primary.put("default", "large", "x".repeat(100_000));
        }
        primary.compact("default", primary.put("default", "k", "two"));
        Etcdctl etcdctl = Etcdctl.of(primary.cluster(), 0);
        etcdctl.run("user", "add", "root:secret").orThrow();
        etcdctl.run("auth", "enable").orThrow();
        List<String> follow =
                standby.connected(
                        "backup", "follow", "--from", folder("primary"), "--user=root:secret");

        try (ServerProcess follower =
                ServerProcess.start("follow", follow, Map.of(), CLUSTERS.directory("follow.log"))) {
            Await.until(
                    "the follower runs",
                    LIMIT,
                    () -> follower.logText().contains("is at revision"),
                    follower::logText);
            standby.cluster().takeDown(0);
            etcdctl.run("--user=root:secret", "put", "k", "three").orThrow();
            long revision =
                    Long.parseLong(
                            primary.run("backup", "now", "--tenant=default", "--user=root:secret")
                                    .orThrow()
                                    .out()
                                    .replaceAll("\\D", ""));
            standby.cluster().startNode(0);
            Await.until(
                    "the standby has caught up",
                    LIMIT,
                    () -> follower.logText().contains("is at revision " + revision),
                    follower::logText);
            primary.cluster().takeDown(0);
            assertThatThrownBy(() -> standby.put("default", "k", "early"))
                    .hasMessageContaining("serves no clients yet");

            assertThat(standby.run("tenant", "promote", "default").err())
                    .contains("user name is empty");
            assertThat(
                            standby.run(
                                            "tenant",
                                            "promote",
                                            "default",
                                            "--force",
                                            "--user=root:secret")
                                    .orThrow()
                                    .out())
                    .contains("at revision " + (revision + 1_000_000_000));

            assertThat(follower.awaitExit(LIMIT)).as(follower::logText).isZero();
        }
        Etcdctl promoted = Etcdctl.of(standby.cluster(), 0);
        assertThat(promoted.run("get", "k").exit()).isNotZero();
        assertThat(promoted.run("--user=root:secret", "get", "k").orThrow().out())
                .contains("three");
        assertThat(promoted.run("--user=root:secret", "lease", "timetolive", "5").orThrow().out())
                .contains("TTL(600s)");
        assertThat(standby.run("backup", "now", "--tenant=default", "--user=root:secret").exit())
                .isZero();
    }

    @Test
    @Tag("faults")
    void aRepeatedCreationNeverOpensATenantThatAwaitsItsRestore() {
        BackedUpNode node = start("repeated");
        node.run("tenant", "create", "shop").orThrow();
        node.put("shop", "k", "saved");
        node.awaitSaved("shop");
        assertThat(node.run("tenant", "create", "shop").orThrow().out()).contains("already exists");
        assertThat(node.get("shop", "k")).isEqualTo("saved");
        node.run("tenant", "suspend", "shop").orThrow();
        node.run("tenant", "erase", "shop", "--data-in=g1", "--yes").orThrow();
        node.run("tenant", "resume", "shop").orThrow();

        assertThat(node.run("tenant", "create", "shop").err()).contains("the backup still has it");

        node.run("tenant", "create", "shop", "--empty").orThrow();
        assertThat(node.get("shop", "k")).isEmpty();
    }

    @Test
    @Tag("faults")
    void aRestoreIntoAStandbyCatchesUpFirst() {
        BackedUpNode node = start("stale");
        node.put("acme", "k", "old");
        node.awaitSaved("acme");
        run(followIntoCopy(node, folder("stale"), "acme"), "--once").orThrow();
        node.put("acme", "k", "new");
        node.awaitSaved("acme");

        node.run("backup", "restore", "--from=" + folder("stale"), "--tenant=acme", "--into=copy")
                .orThrow();

        assertThat(node.get("copy", "k")).isEqualTo("new");
    }

    @Test
    @Tag("faults")
    void aPromotionIsRefusedWhileTheOriginalTakesWrites() {
        BackedUpNode node = start("living");
        node.put("acme", "k", "v");
        node.awaitSaved("acme");
        List<String> follow = followIntoCopy(node, folder("living"), "acme");

        for (String change : List.of("suspend", "resume")) {
            node.run("tenant", change, "acme").orThrow();
            node.run("backup", "now").orThrow();
            run(follow, "--once").orThrow();
        }
        assertThat(node.run("tenant", "promote", "copy").err()).contains("may still accept writes");
        assertThatThrownBy(() -> node.get("copy", "k")).hasMessageContaining("serves no clients");

        node.run("tenant", "suspend", "acme").orThrow();
        node.run("backup", "now").orThrow();
        run(follow, "--once").orThrow();
        node.run("tenant", "promote", "copy", "--bump-revision=0").orThrow();

        assertThat(node.hash("copy").getFirst()).isEqualTo(2);
    }

    @Test
    @Tag("faults")
    void aPromotionIsRefusedWhileASuspendedOriginalHasUnsavedWrites() {
        String seldom = BackedUpNode.sections(folder("unsaved"), "").replace("1s", "10m");
        BackedUpNode node = BackedUpNode.start(CLUSTERS, "unsaved", seldom);
        node.put("acme", "k", "saved");
        node.run("backup", "now").orThrow();
        List<String> follow = followIntoCopy(node, folder("unsaved"), "acme");
        node.put("acme", "k", "last");
        node.run("tenant", "suspend", "acme").orThrow();
        node.run("backup", "now", "--tenant=_catalog").orThrow();

        assertThat(run(follow, "--once").orThrow().out()).contains("its last writes may not be");
        assertThat(node.run("tenant", "promote", "copy").err()).contains("that the standby lacks");

        node.run("backup", "now").orThrow();
        run(follow, "--once").orThrow();
        node.run("tenant", "promote", "copy", "--bump-revision=0").orThrow();
        assertThat(node.hash("copy").getFirst()).isEqualTo(3);
    }

    @Test
    @Tag("faults")
    void aStandbyOfASilentOriginalIsPromotedWithoutForce() {
        WallClock clock = WallClock.create(CLUSTERS.directory("clock"));
        LatticeKind kind =
                new LatticeKind(BackedUpNode.sections(folder("silent"), ""), null, clock, false, 0);
        BackedUpNode original = new BackedUpNode(CLUSTERS.plain("silent", kind, 1));
        // The original lives in the past, so that its last report is old at once.
        clock.jump(original.cluster().node(0), Duration.ofHours(-1));
        original.put("acme", "k", "v");
        original.awaitSaved("acme");
        original.cluster().takeAllDown();
        BackedUpNode second = start("succeeding");

        run(followIntoCopy(second, folder("silent"), "acme"), "--once").orThrow();

        assertThat(second.run("tenant", "promote", "copy").orThrow().out())
                .contains("is at revision 1000000002");
    }

    @Test
    @Tag("faults")
    void aStandbyIsAsOldAsTheLastReportOfItsOriginal() {
        BackedUpNode original = start("left");
        original.put("acme", "k", "v");
        original.awaitSaved("acme");
        original.cluster().takeAllDown();
        long end = Instant.now().getEpochSecond() + 1;
        BackedUpNode second = start("behind");
        Await.until("time has passed", LIMIT, () -> Instant.now().getEpochSecond() > end);

        run(followIntoCopy(second, folder("left"), "acme"), "--once").orThrow();
        second.cluster().takeAllDown();
        second.cluster().startAll();

        long current = (long) progressSecond(second);
        assertThat(current).isPositive().isLessThanOrEqualTo(end);
        assertThat(second.run("tenant", "promote", "copy", "--force").orThrow().out())
                .contains("since " + Moments.format(current));
    }
}
