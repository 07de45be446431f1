package io.lattice.it.telemetry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.lattice.it.Clusters;
import io.lattice.it.Http;
import io.lattice.it.Needs;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeSpec;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// What three real nodes serve on their metrics ports.
@OwnProcesses
@Tag("faults")
class TelemetryTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(30);

    private static TestCluster lattice;
    private static int leader;

    @BeforeAll
    static void startServers() {
        lattice = CLUSTERS.plain("lattice", new LatticeKind(), 3);
        leader = lattice.awaitLeader();
        for (int i = 0; i < lattice.size(); i++) {
            work(lattice, i);
        }
        Await.until(
                "every node to show what was written",
                LIMIT,
                () -> {
                    for (int i = 0; i < lattice.size(); i++) {
                        Scrape seen = scrape(i);
                        if (seen.value("lattice_lin_bound_can_linearize") != 1
                                || seen.value("lattice_kv_revision{tenant=\"default\"}") < 4) {
                            return false;
                        }
                    }
                    return scrape(leader).names().contains("lattice_replication_lag_entries");
                });
    }

    /// A put, a read and a refused request.
    private static void work(TestCluster cluster, int node) {
        ByteString key = ByteString.copyFromUtf8("k" + node);
        var kv = cluster.client(node).kv(10);
        kv.put(PutRequest.newBuilder().setKey(key).setValue(key).build());
        kv.range(RangeRequest.newBuilder().setKey(key).build());
        assertThatThrownBy(() -> kv.put(PutRequest.getDefaultInstance()))
                .isInstanceOf(StatusRuntimeException.class);
    }

    private static Scrape scrape(int node) {
        return Scrape.of(url(node) + "/metrics");
    }

    private static String url(int node) {
        NodeSpec spec = lattice.node(node);
        return "http://" + spec.host() + ":" + spec.metricsPort();
    }

    @Test
    void etcdsMetricOfTheQuotaFollowsTheTenantsQuota() {
        List<String> command = new ArrayList<>(Tools.lattice());
        command.addAll(List.of("tenant", "set", "default", "--stored-bytes=3GiB"));
        command.add("--endpoints=" + lattice.clientUrl(leader));
        Command.run(LIMIT, command).orThrow();

        Await.until(
                "the metric to show the new quota",
                LIMIT,
                () -> scrape(leader).value("etcd_server_quota_backend_bytes") == 3L << 30);
    }

    @Test
    void everyPromisedMetricIsServed() {
        Set<String> followers = new TreeSet<>(scrape((leader + 1) % lattice.size()).names());
        Set<String> leaders = scrape(leader).names();

        assertThat(leaders)
                .contains(
                        "lattice_lin_bound_can_linearize",
                        "lattice_cp_cache_state",
                        "lattice_cp_cache_age_seconds",
                        "lattice_adapter_etcd_requests_total",
                        "lattice_adapter_etcd_errors_total",
                        "lattice_adapter_etcd_request_duration_seconds_bucket",
                        "lattice_kv_revision",
                        "lattice_alarms",
                        "lattice_kv_key_count",
                        "lattice_kv_compaction_floor_revision",
                        "lattice_watch_active_streams",
                        "lattice_lease_active_leases",
                        "lattice_lease_ttl_cuts_total",
                        "lattice_routing_epoch",
                        "lattice_dirty_epoch_total",
                        "lattice_relayed_calls_total",
                        "lattice_delayed_calls_total",
                        "lattice_log_lines_dropped_total",
                        "lattice_quota_throttled_total",
                        "lattice_replication_lag_entries",
                        "lattice_wal_fsync_duration_seconds_bucket",
                        "lattice_apply_duration_seconds_bucket",
                        "lattice_leader_elected",
                        "lattice_leader_changes_total",
                        "lattice_drain_state",
                        "lattice_node_info",
                        "lattice_peer_responds",
                        "lattice_group_spare_voters",
                        "lattice_tenant_stored_bytes",
                        "lattice_tenant_quota_bytes",
                        "lattice_tenant_calls_total",
                        "process_cpu_seconds_total",
                        "process_resident_memory_bytes",
                        "jvm_memory_bytes_used",
                        "jvm_gc_collection_seconds_count",
                        "ratis_log_worker_sync_time_count",
                        "etcd_server_has_leader",
                        "etcd_mvcc_db_total_size_in_bytes",
                        "etcd_disk_wal_fsync_duration_seconds_bucket",
                        "etcd_network_peer_round_trip_time_seconds_bucket",
                        "etcd_network_peer_sent_bytes_total",
                        "etcd_network_peer_received_bytes_total",
                        "etcd_network_peer_sent_failures_total",
                        "grpc_server_handling_seconds_bucket",
                        "grpc_server_handled_total");
        followers.add("lattice_replication_lag_entries");
        assertThat(followers).containsAll(AlertsAndBoard.namesIn(leaders, "lattice_"));
    }

    @Test
    void aClusterWithoutBackupHasNoBackupMetrics() {
        assertThat(Scrape.get(url(leader) + "/metrics")).doesNotContain("lattice_backup_");
    }

    @Test
    void theNumbersAreTrue() {
        Scrape seen = scrape(leader);
        String put = "operation=\"put\"";

        assertThat(seen.value("lattice_adapter_etcd_requests_total{" + put + "}"))
                .isGreaterThanOrEqualTo(2);
        assertThat(
                        seen.value(
                                "lattice_adapter_etcd_errors_total{code=\"INVALID_ARGUMENT\","
                                        + put
                                        + "}"))
                .isGreaterThanOrEqualTo(1);
        assertThat(seen.value("etcd_server_is_leader")).isEqualTo(1);
        assertThat(seen.value("etcd_mvcc_put_total")).isGreaterThanOrEqualTo(lattice.size());
        assertThat(seen.value("etcd_mvcc_range_total")).isPositive();
        assertThat(seen.value("lattice_cp_cache_state")).isZero();
        assertThat(seen.value("lattice_wal_fsync_duration_seconds_count")).isPositive();
        assertThat(seen.value("lattice_apply_duration_seconds_count")).isPositive();
        for (int i = 0; i < lattice.size(); i++) {
            if (i != leader) {
                assertThat(
                                seen.samples()
                                        .get(
                                                "lattice_replication_lag_entries{peer=\"%s\"}"
                                                        .formatted(lattice.node(i).name())))
                        .isNotNull()
                        .isBetween(0.0, 10.0);
                assertThat(scrape(i).value("etcd_server_is_leader")).isZero();
            }
        }
    }

    @Test
    void whatGoesBetweenTheNodesIsCounted() {
        Await.until(
                "every node has counted the others",
                LIMIT,
                () -> {
                    for (int i = 0; i < lattice.size(); i++) {
                        Scrape seen = scrape(i);
                        if (seen.positive("etcd_network_peer_sent_bytes_total") < 2
                                || seen.positive("etcd_network_peer_received_bytes_total") < 2
                                || seen.positive("etcd_network_peer_round_trip_time_seconds_count")
                                        < 2) {
                            return false;
                        }
                    }
                    return true;
                });
    }

    @Test
    void callsByAnotherRoutingAreRefusedAndCounted() {
        Metadata metadata = new Metadata();
        metadata.put(
                Metadata.Key.of("lattice-routing-epoch", Metadata.ASCII_STRING_MARSHALLER), "2");
        var kv =
                lattice.client(leader)
                        .kv(10)
                        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(metadata));

        assertThatThrownBy(() -> kv.range(RangeRequest.getDefaultInstance()))
                .hasMessage(
                        "FAILED_PRECONDITION: routing epoch changed (expected: 1, observed: 2)");

        assertThat(scrape(leader).value("lattice_dirty_epoch_total")).isEqualTo(1);
    }

    @Test
    @Tag(Needs.GO)
    void etcdsNamesHaveEtcdsTypesAndLabels() throws IOException {
        TestCluster etcd = CLUSTERS.plain("etcd", new EtcdKind(false), 3);
        work(etcd, 0);
        etcd.kill(1);
        Await.until(
                "etcd counts what it could not send, and has asked its peers",
                LIMIT,
                () ->
                        Scrape.of(etcd.clientUrl(0) + "/metrics")
                                .names()
                                .containsAll(
                                        Set.of(
                                                "etcd_network_peer_sent_failures_total",
                                                "etcd_network_peer_round_trip_time_seconds_bucket")));
        // Checks show once they were made.
        for (String url : List.of(etcd.clientUrl(0), url(leader))) {
            assertThat(Http.get(url + "/readyz").statusCode()).isEqualTo(200);
        }
        Scrape theirs = Scrape.of(etcd.clientUrl(0) + "/metrics");
        Scrape ours = scrape(leader);

        Map<String, String> shared = new TreeMap<>(ours.types());
        shared.keySet().removeIf(name -> !name.matches("(etcd|grpc)_.*"));
        shared.keySet().removeIf(name -> isUnseen(name, theirs));
        assertThat(theirs.types()).containsAllEntriesOf(shared);
        assertThat(theirs.types().keySet())
                .filteredOn(name -> !ours.types().containsKey(name))
                .allMatch(listedAsMissing());
        Set<String> names = AlertsAndBoard.namesIn(ours.names(), "etcd_", "grpc_");
        names.removeIf(name -> isUnseen(name, theirs));
        for (String name : names) {
            assertThat(ours.labels().get(name)).as(name).isEqualTo(theirs.labels().get(name));
        }
        for (String histogram :
                Set.of(
                        "etcd_network_peer_round_trip_time_seconds_bucket",
                        "etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds_bucket",
                        "etcd_debugging_snap_save_total_duration_seconds_bucket",
                        "etcd_disk_backend_defrag_duration_seconds_bucket",
                        "etcd_disk_backend_snapshot_duration_seconds_bucket",
                        "etcd_snap_db_fsync_duration_seconds_bucket",
                        "etcd_snap_db_save_total_duration_seconds_bucket",
                        "etcd_snap_fsync_duration_seconds_bucket",
                        "etcd_server_request_duration_seconds_bucket",
                        "etcd_server_range_duration_seconds_bucket",
                        "etcd_server_apply_duration_seconds_bucket",
                        "etcd_disk_wal_write_duration_seconds_bucket",
                        "etcd_mvcc_hash_duration_seconds_bucket",
                        "etcd_mvcc_hash_rev_duration_seconds_bucket",
                        "etcd_debugging_lease_ttl_total_bucket",
                        "grpc_server_handling_seconds_bucket")) {
            assertThat(ours.bounds(histogram)).isEqualTo(theirs.bounds(histogram)).isNotEmpty();
        }
    }

    /// Matches the names in the manual's table of the metrics that Lattice does not export.
    private static Predicate<String> listedAsMissing() throws IOException {
        String names =
                Files.readAllLines(Tools.root().resolve("docs/monitoring.md")).stream()
                        .dropWhile(line -> !line.equals("| Metric | Reason |"))
                        .takeWhile(line -> !line.isEmpty())
                        .flatMap(line ->
                                Pattern.compile("`(.+?)`")
                                        .matcher(line.split("\\|", -1)[1])
                                        .results())
                        .map(name -> name.group(1).replace("*", ".*"))
                        .collect(Collectors.joining("|"));
        return Pattern.compile(names).asMatchPredicate();
    }

    /// Returns whether etcd has not shown a metric because its event has not happened yet.
    private static boolean isUnseen(String name, Scrape etcd) {
        return name.matches(
                        "etcd_network_(snapshot_.*|peer_received_failures_total|disconnected_peers_total)")
                && !etcd.names().contains(name);
    }

    @Test
    void rulesAndBoardUseNothingThatIsNotServed() throws Exception {
        Set<String> served = new TreeSet<>(scrape(leader).names());
        // BackupMetricsTest checks these, on a node that has a backup.
        served.addAll(AlertsAndBoard.backupMetrics());
        // ConnectionsTest checks this one, on a node that has certificates.
        served.add("lattice_certificate_expiry_timestamp_seconds");
        // AdoptionFaultsTest checks this one, on a node that follows an etcd.
        served.add("lattice_adoption_failing");

        assertThat(served)
                .containsAll(AlertsAndBoard.metricsOfRules())
                .containsAll(AlertsAndBoard.metricsOfBoard());
        assertThat(AlertsAndBoard.metricsOfRules()).hasSizeGreaterThan(10);
        assertThat(AlertsAndBoard.metricsOfBoard()).hasSizeGreaterThan(20);
    }

    @Test
    void theStatusViewTellsTheSame() {
        String status = Scrape.get(url(leader) + "/status.json");

        assertThat(status)
                .contains("\"node\":\"" + lattice.node(leader).name() + "\"")
                .contains("\"leading\":true")
                .contains("\"cache_state\":\"fresh\"")
                .contains("\"can_linearize\":true");
        assertThat(Scrape.get(url(leader) + "/")).contains("<!doctype html>");
    }
}
