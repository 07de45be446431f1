package io.lattice.it.telemetry;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.Http;
import io.lattice.it.Needs;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.watch.WatchRecorder;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.WatchCreateRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.DoublePredicate;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// The metrics that monitors of etcd read move when their events happen.
@OwnProcesses
@Tag("faults")
class EtcdMetricsTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final ByteString KEY = ByteString.copyFromUtf8("k");

    private static TestCluster single;

    @BeforeAll
    static void startNode() {
        single = CLUSTERS.plain("etcd-metrics", new LatticeKind(), 1);
    }

    /// Waits until the sum of a metric's samples meets a condition.
    private static void await(TestCluster cluster, int node, String name, DoublePredicate wanted) {
        String url =
                "http://%s:%d/metrics"
                        .formatted(cluster.node(node).host(), cluster.node(node).metricsPort());
        Await.until(
                name + " has the expected value",
                LIMIT,
                () ->
                        wanted.test(
                                Scrape.of(url).samples().entrySet().stream()
                                        .filter(sample ->
                                                sample.getKey().equals(name)
                                                        || sample.getKey().startsWith(name + "{"))
                                        .mapToDouble(sample -> sample.getValue())
                                        .sum()));
    }

    private static void awaitPositive(TestCluster cluster, int node, String... names) {
        List.of(names).forEach(name -> await(cluster, node, name, value -> value > 0));
    }

    private static String etcdctl(String... arguments) {
        var result = Etcdctl.of(single, 0).run(arguments);
        assertThat(result.exit()).as(result.toString()).isZero();
        return result.out();
    }

    private static void put(TestCluster cluster, int node, int times, int bytes) {
        PutRequest put =
                PutRequest.newBuilder()
                        .setKey(KEY)
                        .setValue(ByteString.copyFrom(new byte[bytes]))
                        .build();
        for (int i = 0; i < times; i++) {
            cluster.client(node).kv(30).put(put);
        }
    }

    @Test
    @Tag(Needs.GO)
    void leasesAreCounted() {
        String lease = etcdctl("lease", "grant", "600").split(" ", -1)[1];
        etcdctl("lease", "keep-alive", "--once", lease);
        etcdctl("lease", "revoke", lease);
        etcdctl("lease", "grant", "1");

        await(single, 0, "etcd_debugging_lease_granted_total", value -> value == 2);
        await(single, 0, "etcd_debugging_lease_ttl_total_sum", value -> value > 600);
        await(single, 0, "etcd_debugging_lease_renewed_total", value -> value == 1);
        await(single, 0, "etcd_debugging_server_lease_expired_total", value -> value == 1);
        await(single, 0, "etcd_debugging_lease_revoked_total", value -> value == 2);
    }

    @Test
    void watchersAndTheirEventsAreCounted() {
        try (WatchRecorder unread = WatchRecorder.openUnread(single.client(0).channel())) {
            unread.create(WatchCreateRequest.newBuilder().setKey(KEY));
            await(single, 0, "etcd_debugging_mvcc_watcher_total", value -> value == 1);
            await(single, 0, "etcd_debugging_mvcc_slow_watcher_total", value -> value == 0);

            put(single, 0, 30, 1 << 20);

            awaitPositive(single, 0, "etcd_debugging_mvcc_events_total");
            await(single, 0, "etcd_debugging_mvcc_slow_watcher_total", value -> value == 1);
        }
        await(single, 0, "etcd_debugging_mvcc_watcher_total", value -> value == 0);
    }

    @Test
    @Tag(Needs.GO)
    void requestsAreMeasuredByTheNextScrape() {
        String url = single.clientUrl(0) + "/metrics";
        put(single, 0, 1, 1);
        awaitPositive(single, 0, "etcd_debugging_mvcc_keys_total");
        Scrape before = Scrape.of(url);

        etcdctl("put", "new", "value");

        Scrape after = Scrape.of(url);
        Map.of(
                        "etcd_debugging_mvcc_keys_total",
                        1,
                        "etcd_debugging_mvcc_total_put_size_in_bytes",
                        8,
                        "etcd_server_apply_duration_seconds_count{op=\"Put\",success=\"true\",version=\"v3\"}",
                        1)
                .forEach((name, more) ->
                        assertThat(after.value(name))
                                .as(name)
                                .isEqualTo(before.value(name) + more));
    }

    @Test
    @Tag(Needs.GO)
    void readsAndFailuresAreMeasured() {
        etcdctl("get", "absent");
        etcdctl("endpoint", "hashkv");
        for (String refused :
                List.of("get k --rev=99999", "put k v --lease=1", "member promote 1")) {
            assertThat(Etcdctl.of(single, 0).run(refused.split(" ")).exit()).isNotZero();
        }

        awaitPositive(
                single,
                0,
                "etcd_server_range_duration_seconds_sum{success=\"true\"}",
                "etcd_server_range_duration_seconds_sum{success=\"false\"}",
                "etcd_server_request_duration_seconds_sum{success=\"true\",type=\"Range\"}",
                "etcd_server_apply_duration_seconds_sum{op=\"Put\",success=\"false\",version=\"v3\"}",
                "etcd_server_learner_promote_failures",
                "etcd_mvcc_hash_rev_duration_seconds_sum",
                "etcd_mvcc_db_open_read_transactions",
                "etcd_disk_wal_write_duration_seconds_sum");
    }

    @Test
    void aPlainPeerPortNamesTheMembers() {
        String url =
                "http://%s:%d/members".formatted(single.node(0).host(), single.node(0).raftPort());

        Await.until(
                "the client URL is listed",
                LIMIT,
                () -> Http.get(url).body().contains(single.clientUrl(0)));
    }

    @Test
    @Tag(Needs.GO)
    void maintenanceIsCounted(@TempDir Path directory) {
        put(single, 0, 3, 1);

        etcdctl("compact", "--physical", Long.toString(single.client(0).revision()));
        etcdctl("defrag");
        etcdctl("snapshot", "save", directory.resolve("backup").toString());

        awaitPositive(
                single,
                0,
                "etcd_debugging_mvcc_db_compaction_keys_total",
                "etcd_debugging_mvcc_db_compaction_last",
                "etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds_count",
                "etcd_debugging_mvcc_db_compaction_total_duration_milliseconds_sum",
                "etcd_disk_backend_defrag_duration_seconds_count",
                "etcd_disk_backend_snapshot_duration_seconds_count",
                "etcd_debugging_snap_save_total_duration_seconds_count",
                "etcd_snap_fsync_duration_seconds_count",
                "etcd_disk_wal_write_bytes_total",
                "etcd_server_client_requests_total",
                "os_fd_used",
                "os_fd_limit");
    }

    @Test
    void lostPeersAndSnapshotsAreCounted() {
        TestCluster three =
                CLUSTERS.plain(
                        "etcd-peer-metrics",
                        new LatticeKind(
                                "[raft]\nsnapshot_threshold_entries = 100\nlog_retained_entries = 0\n"),
                        3);
        int leader = three.awaitLeader();
        int away = (leader + 1) % 3;
        await(three, leader, "etcd_network_active_peers", value -> value == 2);

        three.kill(away);
        await(three, leader, "etcd_network_active_peers", value -> value == 1);
        awaitPositive(
                three,
                leader,
                "etcd_network_disconnected_peers_total",
                "etcd_server_heartbeat_send_failures_total");

        put(three, leader, 400, 100_000);
        three.wipe(away);
        three.startNode(away);
        three.awaitReady(away);
        leader = three.awaitLeader();
        awaitPositive(
                three,
                leader,
                "etcd_network_snapshot_send_success",
                "etcd_network_snapshot_send_total_duration_seconds_count");
        awaitPositive(
                three,
                away,
                "etcd_network_snapshot_receive_success",
                "etcd_network_snapshot_receive_total_duration_seconds_count",
                "etcd_snap_db_fsync_duration_seconds_count",
                "etcd_snap_db_save_total_duration_seconds_count");
        await(three, away, "etcd_network_snapshot_receive_inflights_total", value -> value == 0);

        int left = (leader + 1) % 3;
        three.kill(leader);
        three.kill((leader + 2) % 3);
        awaitPositive(
                three,
                left,
                "etcd_network_peer_received_failures_total",
                "etcd_server_read_indexes_failed_total",
                "etcd_server_slow_read_indexes_total");
    }
}
