package io.lattice.it.telemetry;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.admin.AdminGrpc;
import io.lattice.proto.admin.BackupStatusRequest;
import io.lattice.proto.admin.ImportRequest;
import io.lattice.proto.command.ImportStep;
import io.lattice.proto.history.HistoryRecord;
import io.lattice.proto.history.KeyChange;
import io.lattice.proto.history.LeaseTtl;
import io.lattice.proto.history.TimeMark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.DoublePredicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// What a real node reports about its backup while that works, fails and is turned off.
@OwnProcesses
@Tag("faults")
class BackupMetricsTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final long CHANGED_SECOND = 1_700_000_000;
    private static final String VALUE = "never-to-be-seen";

    @TempDir Path directory;

    private Path target;
    private Path audit;
    private TestCluster cluster;

    @BeforeEach
    void startNode() {
        target = directory.resolve("backups");
        audit = directory.resolve("audit.log");
        String extra =
                """
                audit_log_path = "%s"

                [tenants.tenant.standby]

                [backup]
                interval = "1s"
                to = "%s"
                """
                        .formatted(audit, target);
        cluster = CLUSTERS.plain("lattice", new LatticeKind(extra), 1);
        Await.until(
                "the cluster supports backups",
                LIMIT,
                () -> shownBackup().get("state").getAsString().equals("empty"));
    }

    @Test
    void aBackupThatStopsShowsFailuresLagAHoldAndThenAGap() throws IOException {
        assertThat(value("restorable")).as("an empty tenant").isOne();
        Etcdctl etcdctl = Etcdctl.of(cluster, 0);

        etcdctl.run("put", "key", "saved").orThrow();

        await("base_timestamp_seconds", second -> second > 0);
        await("revision", revision -> revision == 2);
        assertThat(value("restorable")).isOne();
        assertThat(value("lag_seconds")).isZero();
        assertThat(value("failing")).isZero();
        assertThat(value("holding_history")).isZero();
        assertThat(value("gaps_total")).isZero();
        assertThat(value("interval_seconds")).isOne();
        assertThat(shownBackup().get("state").getAsString()).isEqualTo("ok");

        Files.move(target, directory.resolve("moved"));
        Files.createFile(target);
        etcdctl.run("put", "key", "unsaved").orThrow();
        etcdctl.run("put", "key", "unsaved too").orThrow();
        etcdctl.run("compact", "4").orThrow();

        await("failing", failing -> failing == 1);
        await("lag_seconds", lag -> lag > 0);
        assertThat(value("revision")).isEqualTo(2);
        assertThat(value("holding_history")).isOne();
        assertThat(shownBackup().get("state").getAsString()).isEqualTo("failing");

        restartWithoutTarget();

        await("gaps_total", gaps -> gaps == 1);
        assertThat(value("gap_timestamp_seconds")).isPositive();
        assertThat(value("holding_history")).isZero();
        assertThat(AlertsAndBoard.namesIn(scrape().names(), "lattice_backup_"))
                .containsExactly(
                        "lattice_backup_gap_timestamp_seconds",
                        "lattice_backup_gaps_total",
                        "lattice_backup_holding_history");
    }

    @Test
    void anImportShowsInTheMetricsAndBrieflyInTheAuditLog() throws IOException {
        AdminGrpc.AdminBlockingStub admin =
                AdminGrpc.newBlockingStub(cluster.client(0).channel())
                        .withDeadlineAfter(LIMIT.toSeconds(), TimeUnit.SECONDS);
        ImportStep.Arrive arrive = ImportStep.Arrive.newBuilder().setSource("primary").build();

        admin.importHistory(request(ImportStep.newBuilder().setArrive(arrive)));
        admin.importHistory(request(ImportStep.newBuilder().setAppend(changeAndManyLeases())));
        admin.backupStatus(BackupStatusRequest.getDefaultInstance());

        Scrape seen = scrape();
        String standby = "{tenant=\"standby\"}";
        assertThat(seen.value("lattice_backup_arriving" + standby)).isOne();
        assertThat(seen.value("lattice_backup_arriving_change_timestamp_seconds" + standby))
                .isEqualTo(CHANGED_SECOND);
        assertThat(seen.samples()).doesNotContainKey("lattice_backup_restorable" + standby);
        assertThat(seen.names()).containsAll(AlertsAndBoard.backupMetrics());
        assertThat(seen.value("lattice_adapter_etcd_requests_total{operation=\"unknown\"}"))
                .isZero();
        List<String> lines =
                Files.readAllLines(audit).stream().filter(line -> line.contains("Admin/")).toList();
        assertThat(lines).hasSize(2);
        assertThat(lines.getFirst()).contains("tenant=standby arrive source=primary");
        assertThat(lines.getLast())
                .contains("key=key")
                .doesNotContain(VALUE)
                .hasSizeLessThan(1_000);
    }

    private static ImportRequest request(ImportStep.Builder step) {
        return ImportRequest.newBuilder().setTenant("standby").setStep(step).build();
    }

    private static ImportStep.Append changeAndManyLeases() {
        TimeMark time = TimeMark.newBuilder().setRevision(2).setSecond(CHANGED_SECOND).build();
        KeyChange change =
                KeyChange.newBuilder()
                        .setRevision(2)
                        .setCreateRevision(2)
                        .setVersion(1)
                        .setKey(ByteString.copyFromUtf8("key"))
                        .setValue(ByteString.copyFromUtf8(VALUE))
                        .build();
        ImportStep.Append.Builder append =
                ImportStep.Append.newBuilder()
                        .addRecords(HistoryRecord.newBuilder().setTime(time))
                        .addRecords(HistoryRecord.newBuilder().setChange(change));
        for (int id = 1; id <= 1_000; id++) {
            LeaseTtl lease = LeaseTtl.newBuilder().setId(id).setTtl(60).build();
            append.addRecords(HistoryRecord.newBuilder().setLease(lease));
        }
        return append.build();
    }

    private void restartWithoutTarget() throws IOException {
        cluster.terminate(0);
        Path config = cluster.node(0).config();
        Files.writeString(
                config,
                Files.readString(config)
                        .replace("to = \"%s\"".formatted(target), "hold_max = \"2s\""));
        cluster.startNode(0);
        cluster.awaitReady();
    }

    private void await(String metric, DoublePredicate condition) {
        Await.until(
                metric + " has the expected value",
                LIMIT,
                () -> condition.test(value(metric)),
                cluster::logTails);
    }

    /// Returns a backup metric of the default tenant.
    private double value(String metric) {
        return scrape().value("lattice_backup_" + metric + "{tenant=\"default\"}");
    }

    /// Returns what the status page has about the default tenant's backup.
    private JsonObject shownBackup() {
        return JsonParser.parseString(Scrape.get(url() + "/status.json"))
                .getAsJsonObject()
                .getAsJsonArray("tenants")
                .get(0)
                .getAsJsonObject()
                .getAsJsonObject("backup");
    }

    private Scrape scrape() {
        return Scrape.of(url() + "/metrics");
    }

    private String url() {
        return "http://" + cluster.node(0).host() + ":" + cluster.node(0).metricsPort();
    }
}
