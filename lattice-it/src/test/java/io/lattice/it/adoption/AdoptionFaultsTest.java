package io.lattice.it.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.it.Clusters;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.admin.CancelAdoptionRequest;
import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.proto.etcdserverpb.CompactionRequest;
import io.lattice.proto.etcdserverpb.HashKVRequest;
import io.lattice.proto.etcdserverpb.MaintenanceGrpc;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.inspect.BrowseRequest;
import io.lattice.proto.inspect.InspectGrpc;
import io.lattice.proto.store.HashComparison;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A source that cannot be followed is named, and the copy never mixes two histories.
@Tag("faults")
class AdoptionFaultsTest {
    @RegisterExtension static final Clusters clusters = new Clusters();

    @TempDir Path folder;

    private Trial prepare(String name, String sections) {
        TestCluster etcd = clusters.plain(name + "-etcd", new EtcdKind(true), 1);
        return new Trial(
                etcd,
                clusters.plain(
                        name,
                        new LatticeKind(Trial.source("prod", etcd.endpoints()) + sections),
                        1),
                "default");
    }

    private static void write(Trial trial, int revisions, int bytes) {
        try (var threads = Executors.newFixedThreadPool(16)) {
            IntStream.range(0, revisions)
                    .mapToObj(i ->
                            CompletableFuture.supplyAsync(
                                    () ->
                                            trial.etcd()
                                                    .client(0)
                                                    .kv(60)
                                                    .put(Trial.put("key" + i % 500, bytes).build()),
                                    threads))
                    .toList()
                    .forEach(put -> assertThat(put.join().hasHeader()).isTrue());
        }
    }

    private static void reconfigure(Trial trial, UnaryOperator<String> change) throws IOException {
        Path config = trial.lattice().node(0).config();
        trial.lattice().takeDown(0);
        Files.writeString(config, change.apply(Files.readString(config)));
        trial.lattice().startAll();
    }

    @Test
    void aStartThatCannotWorkChangesNothing() throws IOException {
        Trial trial =
                prepare("refusals", Trial.tenant("small") + "backend_quota_bytes = 1048576\n");
        reconfigure(trial, text -> text + Trial.source("self", trial.lattice().endpoints()));
        write(trial, 3, 1 << 20);
        var alarm =
                AlarmRequest.newBuilder()
                        .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                        .setAlarm(AlarmType.CORRUPT)
                        .setMemberID(1);

        assertThatThrownBy(() -> trial.start("prdo"))
                .hasMessageContaining(
                        "has no section [sources.prdo] (configured sources: prod, self)");
        assertThatThrownBy(() -> trial.start("self"))
                .hasMessageContaining("this is a Lattice node");
        var _ = trial.etcd().client(0).maintenance(30).alarm(alarm.build());
        assertThatThrownBy(() -> trial.start("prod"))
                .hasMessageContaining("etcd has the CORRUPT alarm");
        trial.etcdctl("alarm", "disarm");
        assertThatThrownBy(() -> new Trial(trial.etcd(), trial.lattice(), "small").start("prod"))
                .hasMessageContaining("quota of 1048576 bytes of tenant small");
        assertThat(
                        trial.lattice()
                                .client(0)
                                .kv(30)
                                .put(Trial.put("own", 1).build())
                                .getHeader()
                                .getRevision())
                .isEqualTo(2);
        assertThatThrownBy(() -> trial.start("prod")).hasMessageContaining("has or had data");
        assertThat(trial.etcd().client(0).revision()).isEqualTo(4);
    }

    @Test
    void kineIsRefusedWithAndWithoutALogin() throws IOException {
        String address = "127.0.0.1:" + Ports.free();
        String sources =
                Trial.source("kine", "http://" + address)
                        + Trial.source("login", "http://" + address)
                        + "password_path = \"%s\"\n"
                                .formatted(Files.writeString(folder.resolve("password"), "secret"));
        TestCluster lattice = Trial.closedCluster(clusters, "kine", sources, 1);
        Trial trial =
                new Trial(clusters.plain("kine-etcd", new EtcdKind(true), 1), lattice, "default");

        try (ServerProcess kine =
                ServerProcess.start(
                        "kine",
                        List.of(Tools.pinned("kine").toString(), address),
                        Map.of(),
                        clusters.directory("kine.log"))) {
            Await.until(
                    "kine serves",
                    Trial.LIMIT,
                    () -> kine.logText().contains("kine is listening"),
                    kine::logText);

            for (String source : List.of("kine", "login")) {
                assertThatThrownBy(() -> trial.start(source))
                        .hasMessageContaining(
                                "may be kine. Lattice can only follow etcd 3.5 or later");
            }
        }
        assertThat(trial.status().getState()).isEqualTo(AdoptionStatus.State.NONE);
    }

    private Trial prepareTenant(String name, String sections) {
        Trial trial = prepare(name, Trial.tenant("copy") + sections);
        return new Trial(trial.etcd(), trial.lattice(), "copy");
    }

    @Test
    void aRestoredSourceStopsTheCopyWhichCanBeginAgain() throws IOException {
        Trial trial = prepareTenant("restored", "");
        Path snapshot = folder.resolve("etcd.db");
        write(trial, 5, 10);
        trial.etcdctl("snapshot", "save", snapshot.toString());
        write(trial, 4, 10);
        trial.etcdctl("put", "same", "1");
        trial.start("prod");
        trial.awaitEqual();

        // The restored etcd overtakes both the revision and the Raft index, and repeats the copy's
        // last change.
        trial.lattice().takeDown(0);
        trial.restoreEtcd(snapshot);
        write(trial, 4, 10);
        trial.etcdctl("put", "same", "1");
        write(trial, 495, 10);
        trial.lattice().startAll();
        requireStopped(trial, "restored or has lost data: up to revision 11", 11);

        trial.restoreEtcd(snapshot);
        requireStopped(trial, "is at revision 6, but the copy is already at 506", 506);
    }

    @ParameterizedTest
    @ValueSource(strings = {"etcd-3.5", "etcd"})
    void anInterruptionCostsASnapshotOnlyIfNoConnectionHasLasted(String program) {
        TestCluster etcd = clusters.plain("restarts-" + program, new EtcdKind(true, 0, program), 3);
        Trial.awaitClusterVersion(etcd, program);
        TestCluster lattice =
                clusters.plain(
                        "restarts-copy-" + program,
                        new LatticeKind(Trial.source("prod", etcd.endpoints()).replace("1s", "1h")),
                        1);
        Trial trial = new Trial(etcd, lattice, "default");
        write(trial, 36, 10);
        trial.start("prod");
        List<String> endpoints = List.of(etcd.endpoints().split(","));
        endpoints.forEach(endpoint -> trial.awaitLog(0, "can relay to " + endpoint));
        String followed =
                trial.await("the copy is verified", AdoptionStatus::getVerified)
                        .getAdoption()
                        .getReport()
                        .getEndpoint();

        etcd.kill(endpoints.indexOf(followed));
        trial.awaitRelayedWrite(0);
        assertThat(lattice.process(0).sharedLogText()).containsOnlyOnce("copies a snapshot");

        etcd.killAll();
        etcd.startAll();
        trial.awaitRelayedWrite(0);
        assertThat(lattice.process(0).sharedLogText())
                .containsSubsequence("copies a snapshot", "copies a snapshot");
    }

    private static void requireStopped(Trial trial, String words, long revision) {
        trial.awaitProblem(words);
        assertThat(trial.status().getState()).isEqualTo(AdoptionStatus.State.STOPPED);
        assertThat(trial.status().getRevision()).isEqualTo(revision);
        assertThatThrownBy(() -> trial.start("prod")).hasMessageContaining(words);
        var _ = trial.run("adopt", "cancel", "--yes").orThrow();
        trial.start("prod");
        trial.awaitEqual();
    }

    @Test
    void aValueThatChangedOnEtcdsDiskIsFound() throws IOException {
        Trial trial = prepareTenant("damaged", "");
        trial.etcdctl("put", "k", "right-value");
        write(trial, 34, 10);
        trial.etcdctl("compact", "--physical", "30");
        trial.start("prod");
        trial.awaitEqual();

        Path database = trial.etcd().node(0).directory().resolve("data/member/snap/db");
        Matcher found =
                Pattern.compile("right-value")
                        .matcher(Files.readString(database, StandardCharsets.ISO_8859_1));
        try (RandomAccessFile file = new RandomAccessFile(database.toFile(), "rw")) {
            while (found.find()) {
                file.seek(found.start());
                file.writeBytes("wrong");
            }
        }

        trial.awaitProblem("the hashes differ at revision 36");
        assertThat(trial.run("adopt", "status").exit()).isEqualTo(1);
        assertThat(trial.runOnCluster("status").out()).contains("Tenant copy may be out of sync");
        try (InputStream metrics =
                URI.create(
                                "http://127.0.0.1:%d/metrics"
                                        .formatted(trial.lattice().node(0).metricsPort()))
                        .toURL()
                        .openStream()) {
            assertThat(metrics)
                    .asString(StandardCharsets.UTF_8)
                    .contains(
                            "lattice_adoption_failing{tenant=\"copy\"} 1",
                            "lattice_adoption_verified{tenant=\"copy\"} 0");
        }
    }

    @Test
    @OwnProcesses
    void anInterruptedFirstCopyBeginsAgainAndALongOutageIsCaughtUp() throws IOException {
        Path backup = Files.createDirectory(folder.resolve("backup"));
        Trial trial =
                prepareTenant(
                        "outage", Trial.backup(backup) + "[limits]\nrequest_bytes = 200000\n");
        write(trial, 30, 100_000);
        write(trial, 1, 300_000);
        trial.start("prod");
        trial.awaitProblem("limit of 200000. Raise limits.request_bytes");
        assertThat(trial.status().getRevision()).isBetween(2L, 31L);
        assertThatThrownBy(() ->
                        MaintenanceGrpc.newBlockingStub(trial.copy(0))
                                .hashKV(HashKVRequest.getDefaultInstance()))
                .hasMessageContaining("is not complete");
        trial.etcdctl("del", "key1");
        trial.etcdctl("put", "k", "v");
        trial.etcdctl("compact", "--physical", "34");
        reconfigure(trial, text -> text.replace("request_bytes = 200000", ""));
        trial.awaitEqual();
        trial.awaitSaved(_ -> true);

        trial.lattice().kill(0);
        Instant killed = Instant.now();
        write(trial, 6_000, 10);
        Instant missed = Trial.nextSecond();
        Await.until(
                "the lag is beyond the tolerance",
                Trial.LIMIT,
                () -> Instant.now().isAfter(killed.plusSeconds(6)));
        trial.lattice().startAll();
        trial.awaitEqual();
        trial.awaitSaved(_ -> true);

        assertThat(trial.lattice().process(0).logText()).contains("from revision 6034");
        assertThat(
                        trial.run(
                                        "backup",
                                        "restore",
                                        "--from=" + backup,
                                        "--at=" + missed,
                                        "--into=default")
                                .err())
                .contains("replication from etcd was lagging");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRevisionThatWasCopiedInPartIsContinuedOnlyIfEtcdStillHasThatPart(boolean restored)
            throws IOException {
        Trial trial = prepareTenant("partial-" + restored, "[limits]\nrequest_bytes = 200000\n");
        NodeClient etcd = trial.etcd().client(0);
        trial.start("prod");
        trial.awaitEqual();
        Path snapshot = folder.resolve("etcd.db");
        trial.etcdctl("snapshot", "save", snapshot.toString());
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = 0; i < 13; i++) {
            // The last value stops the copy after the first part.
            txn.addSuccessBuilder().setRequestPut(Trial.put("key" + i, i < 12 ? 100_000 : 250_000));
        }
        var _ = etcd.kv(30).txn(txn.build());
        trial.awaitProblem("limit of 200000. Raise limits.request_bytes");

        if (restored) {
            long formerIndex = etcd.status().getRaftIndex();
            trial.restoreEtcd(snapshot);
            txn.getSuccessBuilder(1).setRequestPut(Trial.put("key1", 10));
            var _ = etcd.kv(30).txn(txn.build());
            Trial.passRaftIndex(etcd, formerIndex);
        }
        reconfigure(trial, text -> text.replace("request_bytes = 200000", ""));

        if (restored) {
            trial.awaitProblem("up to revision 2, its history differs");
        } else {
            trial.awaitEqual();
        }
    }

    @Test
    void anEtcdIsComparedBySnapshotsWhileItKeepsCompacting() {
        Trial trial = prepareTenant("compacting", "");
        write(trial, 400, 10_000);
        trial.start("prod");
        trial.awaitEqual();
        Set<Long> compared = new HashSet<>();

        trial.await(
                "two more comparisons were made",
                status -> {
                    HashComparison last = status.getAdoption().getReport().getComparison();
                    assertThat(last.getOwnHash()).isEqualTo(last.getSourceHash());
                    var kv = trial.etcd().client(0).kv(30);
                    var _ = kv.put(Trial.put("key1", 10).build());
                    var _ =
                            kv.compact(
                                    CompactionRequest.newBuilder()
                                            .setRevision(status.getRevision())
                                            .build());
                    compared.add(last.getRevision());
                    return compared.size() > 2;
                });
    }

    @Test
    void cancellingSavesTheLastChangesWithTheTtlOfALeaseThatWasGrantedAgain() throws IOException {
        Path backup = Files.createDirectory(folder.resolve("backup"));
        Trial trial = prepareTenant("cancelled", Trial.backup(backup).replace("\"1s\"", "\"30m\""));
        Path snapshot = folder.resolve("etcd.db");
        trial.etcd().client(0).grantWithKeys(9, 5_000, "k", 1);
        trial.start("prod");
        trial.awaitEqual();
        trial.awaitSaved(_ -> true);
        trial.etcdctl("lease", "revoke", "9");
        trial.etcd().client(0).grantWithKeys(9, 7_000, "k", 1);
        long id =
                trial.await("the key is copied", status -> status.getRevision() == 4)
                        .getAdoption()
                        .getId();

        var _ =
                trial.admin()
                        .cancelAdoption(
                                CancelAdoptionRequest.newBuilder()
                                        .setTenant("copy")
                                        .setId(id)
                                        .build());
        var _ = trial.await("the copy is deleted", AdoptionStatus::getClosed);
        // The empty tenant must not hide the copy, even when it is asked for a backup.
        var _ = trial.run("backup", "now").orThrow();

        var _ =
                trial.run("backup", "restore", "--from=" + backup, "--output=" + snapshot)
                        .orThrow();
        trial.restoreEtcd(snapshot);
        assertThat(trial.etcdctl("lease", "timetolive", "9")).contains("TTL(7000s)");
    }

    @Test
    void withTlsOnlyAListedAdministratorMayStartAndInspectsEvenAClosedCopy() throws IOException {
        TestCluster etcd = clusters.plain("open-etcd", new EtcdKind(true), 1);
        Trial trial =
                new Trial(
                        etcd,
                        clusters.secure(
                                "open", new LatticeKind(Trial.source("prod", etcd.endpoints())), 1),
                        "");

        assertThatThrownBy(() -> trial.start("prod")).hasMessageContaining("lattice cluster close");
        reconfigure(trial, text -> text + "[admin]\nidentities = [\"client\"]\n");
        trial.start("prod");

        assertThat(trial.await("the copy is verified", AdoptionStatus::getVerified).getTenant())
                .isEqualTo("default");

        trial.etcdctl("put", "k", "v");
        trial.await("the key is copied", status -> status.getRevision() == 2);
        trial.etcdctl("user", "add", "root:secret");
        trial.etcdctl("user", "grant-role", "root", "root");
        trial.etcdctl("auth", "enable");
        trial.awaitProblem("etcd's role root");

        assertThat(
                        InspectGrpc.newBlockingStub(trial.lattice().client(0).channel())
                                .browse(BrowseRequest.getDefaultInstance())
                                .getEntriesList())
                .hasSize(1);
    }
}
