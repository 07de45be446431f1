package io.lattice.it.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.lattice.it.Clusters;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.WatchResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The copy's clients learn what they miss while etcd is out of reach, and following continues afterwards.
@Tag("faults")
class SourceOutageTest {
    @RegisterExtension static final Clusters clusters = new Clusters();

    @TempDir Path folder;
    @AutoClose private Forwarder link;

    private Trial follow(String name, String program, int keys, String sections)
            throws IOException {
        TestCluster etcd = clusters.plain(name + "-etcd", new EtcdKind(false, 0, program), 1);
        etcd.client(0).grantWithKeys(5, 3_600, "leased", keys);
        link = new Forwarder(etcd);
        Trial trial = Trial.prepare(clusters, name, etcd, link.url(), sections);
        run(trial, "put kept 1", "put changed 1", "put gone 1", "put again 1");
        trial.start("prod");
        trial.awaitEqual();
        return trial;
    }

    private static void run(Trial trial, String... commands) {
        for (String command : commands) {
            trial.etcdctl(command.split(" "));
        }
    }

    private static long compact(Trial trial) {
        long revision = trial.etcd().client(0).revision();
        run(trial, "compact --physical " + revision);
        return revision;
    }

    private static Channel requiringLeader(Trial trial) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
        return ClientInterceptors.intercept(
                trial.copy(0), MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    private static boolean passes(Trial trial, String probe) {
        return Command.run(
                                Trial.LIMIT,
                                List.of(
                                        "curl",
                                        "-fs",
                                        "--noproxy",
                                        "*",
                                        trial.lattice().endpoints() + probe))
                        .exit()
                == 0;
    }

    @Test
    void aTenantWithoutItsEtcdHasNoLeader() throws Exception {
        Trial trial = follow("cut", "etcd", 1, "");
        try (Witness strict = new Witness(requiringLeader(trial))) {
            link.cut();

            assertThatThrownBy(strict::next).hasMessageContaining("no leader");
            assertThat(List.of("/health", "/readyz", "/livez"))
                    .filteredOn(probe -> passes(trial, probe))
                    .containsExactly("/livez");

            link.redirect(trial.etcd());

            Await.until("the node is ready", Trial.LIMIT, () -> passes(trial, "/readyz"));
            assertThat(strict.renew(5)).isEqualTo(3_600);
        }
    }

    @Test
    void aMissedCompactionEndsTheWatchesAndTheBackupBeginsAnew() throws Exception {
        Path backup = Files.createDirectory(folder.resolve("backup"));
        Trial trial = follow("missed", "etcd", 21_000, Trial.backup(backup));
        trial.awaitSaved(_ -> true);
        long before = trial.status().getRevision();
        try (Witness witness = new Witness(trial.copy(0))) {
            link.cut();
            run(
                    trial,
                    "put new 1",
                    "put changed 2",
                    "del gone",
                    "del again",
                    "put again 2",
                    "lease revoke 5");
            long compacted = compact(trial);
            run(trial, "put later 1");

            link.redirect(trial.etcd());

            WatchResponse end = witness.next();
            assertThat(end.getEventsList()).isEmpty();
            assertThat(end.getCompactRevision()).isEqualTo(compacted);
        }
        trial.awaitEqual();
        trial.awaitSaved(mark -> mark.getGaps() == 1);
        Path snapshot = folder.resolve("etcd.db");
        int hash = trial.etcd().client(0).hashKv(0).getHash();
        assertThat(
                        trial.run(
                                        "backup",
                                        "restore",
                                        "--from=" + backup,
                                        "--output=" + snapshot,
                                        "--revision=" + (before + 1))
                                .exit())
                .isEqualTo(1);
        var _ =
                trial.run("backup", "restore", "--from=" + backup, "--output=" + snapshot)
                        .orThrow();
        trial.restoreEtcd(snapshot);
        assertThat(trial.etcd().client(0).hashKv(0).getHash()).isEqualTo(hash);
    }

    @Test
    void aWatcherGetsTheOneRevisionAtWhichEtcdHasCompacted() throws Exception {
        Trial trial = follow("one", "etcd-3.5", 1, "");
        try (Witness witness = new Witness(trial.copy(0))) {
            link.cut();
            run(trial, "del gone");
            long compacted = compact(trial);

            link.redirect(trial.etcd());

            assertThat(witness.next().getEventsList())
                    .map(event -> event.getKv().getModRevision())
                    .containsExactly(compacted);
        }
        trial.awaitEqual();
    }

    @Test
    @OwnProcesses
    void aBridgeThatWasKilledHalfwayContinuesAfterAnotherCompaction() throws Exception {
        Trial trial = follow("halfway", "etcd", 1, "[limits]\nrequest_bytes = 200000\n");
        link.cut();
        run(trial, "del gone");
        for (int i = 0; i < 13; i++) {
            // The last value stops the copy after the first part.
            var _ =
                    trial.etcd()
                            .client(0)
                            .kv(30)
                            .put(Trial.put("key" + i, i < 12 ? 100_000 : 250_000).build());
        }
        compact(trial);
        link.redirect(trial.etcd());
        trial.awaitProblem("limits.request_bytes");
        assertThat(trial.status().getAdoption().getGapAfter()).isPositive();
        trial.lattice().kill(0);
        run(trial, "del key1 key:", "put changed 2");
        compact(trial);

        trial.lattice().startAll();

        trial.awaitEqual();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestoreDoesNotPassForAMissedCompaction(boolean bumped) throws Exception {
        Trial trial = follow("restore-" + bumped, "etcd", 1, "");
        Path snapshot = folder.resolve("etcd.db");
        trial.etcdctl("snapshot", "save", snapshot.toString());
        run(trial, bumped ? "put lost 1" : "put changed 2");
        trial.awaitEqual();
        link.cut();
        long index = trial.etcd().client(0).status().getRaftIndex();
        if (bumped) {
            trial.restoreEtcd(snapshot, trial.etcd(), "--bump-revision=1000", "--mark-compacted");
        } else {
            trial.restoreEtcd(snapshot);
            run(trial, "put other 1", "put other 2");
            compact(trial);
        }
        Trial.passRaftIndex(trial.etcd().client(0), index);

        link.redirect(trial.etcd());

        trial.awaitProblem("its history differs");
    }

    @Test
    void aWatcherCountsAsAClientAndNeverSeesACancelledCopy() throws Exception {
        Trial trial = follow("cancel", "etcd", 1, "");
        try (Witness witness = new Witness(trial.copy(0))) {
            trial.await(
                    "the client is known", status -> status.getAdoption().getRelayedSecond() > 0);
            assertThat(trial.run("adopt", "cancel", "--yes").err())
                    .contains("cancelling would delete it");

            assertThat(trial.run("adopt", "cancel", "--yes", "--force").orThrow().out())
                    .contains("refuses clients");

            assertThatThrownBy(witness::next).hasMessageContaining("UNAVAILABLE");
        }
        assertThatThrownBy(() -> new Witness(trial.copy(0)).close())
                .hasMessageContaining("was deleted");
        assertThatThrownBy(() -> trial.lattice().client(0).linearizableProbe())
                .hasMessageContaining("was deleted");
        assertThat(List.of(trial.runOnCluster("status"), trial.runOnCluster("tenant", "list")))
                .allSatisfy(result -> assertThat(result.out()).contains("refuses clients"));
        trial.start("prod");
        trial.awaitRelayedWrite(0);
    }

    @Test
    void aBlockedMemberIsLeftWithoutASnapshot() {
        TestCluster etcd = clusters.plain("blocked-etcd", new EtcdKind(false), 3);
        Trial trial = Trial.prepare(clusters, "blocked", etcd, etcd.endpoints(), "");
        trial.start("prod");
        List<String> endpoints = List.of(etcd.endpoints().split(","));
        endpoints.forEach(endpoint -> trial.awaitLog(0, "can relay to " + endpoint));
        trial.awaitRelayedWrite(0);

        etcd.pause(endpoints.indexOf(trial.status().getAdoption().getReport().getEndpoint()));

        trial.awaitRelayedWrite(0);
        assertThat(trial.lattice().process(0).sharedLogText())
                .containsOnlyOnce("copies a snapshot");
    }
}
