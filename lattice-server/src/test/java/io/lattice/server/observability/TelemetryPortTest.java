package io.lattice.server.observability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.codahale.metrics.MetricRegistry;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.lattice.gateway.http.EtcdServices;
import io.lattice.gateway.http.HealthEndpoints;
import io.lattice.gateway.routing.RoutingCounts;
import io.lattice.raft.metrics.DurationHistogram;
import io.lattice.raft.metrics.LibraryMetrics;
import io.lattice.raft.metrics.PeerLink;
import io.lattice.server.vitals.CertificateDates;
import io.lattice.server.vitals.Disks;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TelemetryPortTest {
    private final CallMetrics calls = new CallMetrics(EtcdServices.DESCRIPTORS);
    private final DurationHistogram syncs = DurationHistogram.ofDisk();
    private final MetricRegistry ratis = new MetricRegistry();
    private final HttpClient http = HttpClient.newHttpClient();
    private final HealthEndpoints health = Snapshots.leaderless();
    private Telemetry telemetry;

    @BeforeEach
    void serve() throws IOException {
        telemetry =
                Telemetry.serve(
                        TelemetryPorts.plain(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)),
                        Snapshots::leading,
                        new Instruments(
                                calls,
                                () -> List.of(syncs, DurationHistogram.ofDisk()),
                                List::of,
                                new RoutingCounts(),
                                () ->
                                        List.of(
                                                new Peer(
                                                        "n2~0",
                                                        new PeerLink(
                                                                "a1",
                                                                7,
                                                                8,
                                                                9,
                                                                0,
                                                                DurationHistogram.ofPeers().read()),
                                                        true,
                                                        0)),
                                health.checks(),
                                new Disks(Path.of("."), Path.of(".")),
                                new CertificateDates(List::of)),
                        () ->
                                List.of(
                                        new LibraryMetrics("log_appender", "", ratis),
                                        new LibraryMetrics("log_worker", "0A", ratis),
                                        new LibraryMetrics("log_worker", "0B", ratis)),
                        health);
    }

    @AfterEach
    void close() {
        telemetry.close();
        http.close();
    }

    @Test
    void callsAreCountedByOperationAndCode() throws Exception {
        call("etcdserverpb.KV/Put", Status.OK);
        call("etcdserverpb.KV/DeleteRange", Status.UNAVAILABLE);
        call("etcdserverpb.Watch/Watch", Status.CANCELLED);
        call("made.Up/Name", Status.UNIMPLEMENTED);

        String metrics = get("/metrics").body();

        assertThat(metrics.lines())
                .contains(
                        "lattice_adapter_etcd_requests_total{operation=\"put\"} 1",
                        "lattice_adapter_etcd_requests_total{operation=\"delete_range\"} 1",
                        "lattice_adapter_etcd_requests_total{operation=\"unknown\"} 1",
                        "lattice_adapter_etcd_errors_total{code=\"UNAVAILABLE\",operation=\"delete_range\"} 1",
                        "lattice_adapter_etcd_errors_total{code=\"CANCELLED\",operation=\"watch\"} 1",
                        "lattice_adapter_etcd_request_duration_seconds_count{operation=\"put\"} 1",
                        "grpc_server_handled_total{grpc_code=\"OK\",grpc_method=\"Put\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 1",
                        "grpc_server_handled_total{grpc_code=\"Canceled\",grpc_method=\"Watch\",grpc_service=\"etcdserverpb.Watch\",grpc_type=\"bidi_stream\"} 1",
                        "etcd_server_proposals_failed_total 1");
        assertThat(metrics)
                .doesNotContain("made.Up")
                .doesNotContain("request_duration_seconds_count{operation=\"watch\"");
        assertThat(calls.totals().errors()).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({
        "etcdserverpb.KV/Put, 1n, 1",
        "etcdserverpb.KV/Put, 1H, 0",
        "etcdserverpb.KV/Put, soon, 0",
        "etcdserverpb.Watch/Watch, 1n, 0"
    })
    void aCancellationIsAnErrorOnlyAtTheEndOfAShortCallsTimeout(
            String method, String timeout, long errors) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("grpc-timeout", Metadata.ASCII_STRING_MARSHALLER), timeout);

        calls.newServerStreamTracer(method, headers).streamClosed(Status.CANCELLED);

        assertThat(calls.totals().errors()).isEqualTo(errors);
    }

    @Test
    void latticesOwnCallsAreCountedButNotAsEtcds() throws Exception {
        call("lattice.admin.v1.Admin/RequestBackup", Status.FAILED_PRECONDITION);

        assertThat(get("/metrics").body())
                .contains(
                        "grpc_server_handled_total{grpc_code=\"FailedPrecondition\",grpc_method=\"RequestBackup\",grpc_service=\"lattice.admin.v1.Admin\",grpc_type=\"unary\"} 1")
                .doesNotContain("FAILED_PRECONDITION", "request_backup");
        assertThat(calls.totals().errors()).isZero();
    }

    @Test
    void theNodeShowsInMetrics() throws Exception {
        assertThat(get("/metrics").body().lines())
                .contains(
                        "lattice_kv_revision{tenant=\"default\"} 42",
                        "lattice_kv_compaction_floor_revision{tenant=\"default\"} 40",
                        "lattice_alarms{alarm=\"CORRUPT\",tenant=\"default\"} 1",
                        "lattice_cp_cache_state 2",
                        "lattice_cp_cache_age_seconds 12.5",
                        "lattice_replication_lag_entries{peer=\"n2\"} 7",
                        "lattice_quota_throttled_total{tenant=\"default\"} 1",
                        "lattice_leader_changes_total 2",
                        "# TYPE etcd_server_proposals_committed_total gauge",
                        "etcd_server_proposals_committed_total 99",
                        "etcd_server_id{server_id=\"a0\"} 1",
                        "etcd_cluster_version{cluster_version=\"3.7\"} 1",
                        "etcd_network_known_peers{Local=\"a0\",Remote=\"a1\"} 1",
                        "etcd_mvcc_put_total 5",
                        "etcd_debugging_auth_revision 3",
                        "etcd_debugging_server_alarms{alarm_type=\"CORRUPT\",server_id=\"a1\"} 1",
                        "etcd_mvcc_delete_total 3",
                        "etcd_mvcc_txn_total 1");
    }

    @Test
    void durationsFallIntoTheirBuckets() throws Exception {
        syncs.record(TimeUnit.MICROSECONDS.toNanos(500));
        syncs.record(TimeUnit.SECONDS.toNanos(20));

        assertThat(get("/metrics").body().lines())
                .contains(
                        "etcd_network_peer_sent_bytes_total{To=\"a1\"} 7",
                        "etcd_network_peer_received_bytes_total{From=\"a1\"} 8",
                        "etcd_network_peer_sent_failures_total{To=\"a1\"} 9",
                        "etcd_network_peer_round_trip_time_seconds_bucket{To=\"a1\",le=\"0.0001\"}"
                                + " 0",
                        "lattice_wal_fsync_duration_seconds_bucket{le=\"2.5E-4\"} 0",
                        "lattice_wal_fsync_duration_seconds_bucket{le=\"5.0E-4\"} 1",
                        "lattice_wal_fsync_duration_seconds_bucket{le=\"8.192\"} 1",
                        "lattice_wal_fsync_duration_seconds_bucket{le=\"+Inf\"} 2",
                        "lattice_wal_fsync_duration_seconds_count 2",
                        "lattice_wal_fsync_duration_seconds_sum 20.0005");
    }

    @Test
    void dropwizardMetricsAreBridgedWithPeersAsLabels() throws Exception {
        ratis.counter("follower_n2~abc1_nextIndex").inc(3);
        ratis.counter("sent2Peers-..RPCs").inc();
        ratis.timer("n2~abc1@group-0F0F_latency").update(1, TimeUnit.SECONDS);

        String metrics = get("/metrics").body();

        assertThat(metrics)
                .contains("ratis_log_appender_follower_next_index{peer=\"n2\"} 3")
                .contains("ratis_log_appender_sent2_peers_rpcs 1")
                .contains("ratis_log_appender_latency_count{peer=\"n2\"} 1")
                .contains("ratis_log_worker_latency_count{group=\"0A\",peer=\"n2\"} 1")
                .contains("ratis_log_worker_latency_count{group=\"0B\",peer=\"n2\"} 1");
    }

    @Test
    void theStatusViewIsOnePageWithoutOutsideResources() throws Exception {
        HttpResponse<String> page = get("/");

        assertThat(page.headers().firstValue("Content-Type")).contains("text/html; charset=utf-8");
        assertThat(page.headers().firstValue("Content-Security-Policy").orElseThrow())
                .contains("default-src 'none'");
        assertThat(page.body()).contains("<html lang=\"en\">").doesNotContain("http:", "https:");
    }

    @Test
    void theStatusViewsNumbersAreJson() throws Exception {
        assertThat(get("/status.json").body())
                .contains("\"cluster\":\"prod \\\"east\\\"\"")
                .contains("\"cache_state\":\"stale\"")
                .contains("\"durability\":\"sync\"")
                .contains(
                        "{\"node\":\"n2\",\"raft_address\":\"h2:2380\",\"client_urls\":[],\"leader\":false,\"listener\":true,\"lag_entries\":7}");
    }

    /// Kubernetes' probes of an etcd pod ask this port, since they have no certificate.
    @Test
    void probesAreAnsweredAsOnTheClientPort() throws Exception {
        assertThat(get("/healthz").body()).isEqualTo("ok\n");
        assertThat(get("/livez").statusCode()).isEqualTo(200);
        assertThat(get("/livez?verbose").body()).isEqualTo("[+]serializable_read ok\nok\n");
        assertThat(get("/health?exclude=NOSPACE&serializable=true").body())
                .isEqualTo("{\"health\":\"true\",\"reason\":\"\"}");
        HttpResponse<String> leaderless = get("/health");
        assertThat(leaderless.statusCode()).isEqualTo(503);
        assertThat(leaderless.body()).contains("RAFT NO LEADER");
        HttpResponse<String> unready = get("/readyz");
        assertThat(unready.statusCode()).isEqualTo(503);
        assertThat(unready.headers().firstValue("Content-Type")).contains("application/json");

        assertThat(get("/metrics").body().lines())
                .contains(
                        "etcd_server_health_success 1",
                        "etcd_server_health_failures 1",
                        "etcd_server_healthcheck{name=\"serializable_read\",type=\"livez\"} 1",
                        "etcd_server_healthcheck{name=\"linearizable_read\",type=\"readyz\"} 0",
                        "etcd_server_healthchecks_total{name=\"serializable_read\",status=\"success\",type=\"livez\"} 2",
                        "etcd_server_healthchecks_total{name=\"linearizable_read\",status=\"error\",type=\"readyz\"} 1");
    }

    @Test
    void callsThatWaitForWhatTheirClientWantsAreNoLatency() throws Exception {
        for (String waiting :
                List.of(
                        "v3lockpb.Lock/Lock",
                        "v3electionpb.Election/Campaign",
                        "v3electionpb.Election/Observe",
                        "grpc.health.v1.Health/Watch",
                        "etcdserverpb.Watch/Watch")) {
            call(waiting, Status.OK);
        }
        call("v3lockpb.Lock/Unlock", Status.OK);

        assertThat(get("/metrics").body())
                .contains("request_duration_seconds_count{operation=\"unlock\"} 1")
                .contains("lattice_adapter_etcd_requests_total{operation=\"lock\"} 1")
                .doesNotContain("request_duration_seconds_count{operation=\"lock\"")
                .doesNotContain("request_duration_seconds_count{operation=\"campaign\"")
                .doesNotContain("request_duration_seconds_count{operation=\"observe\"");
    }

    @Test
    void whatIsNotThereIsRefused() throws Exception {
        assertThat(get("/nothing").statusCode()).isEqualTo(404);
        HttpResponse<String> posted =
                http.send(
                        HttpRequest.newBuilder(uri("/metrics"))
                                .POST(HttpRequest.BodyPublishers.ofString("x"))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
        assertThat(posted.statusCode()).isEqualTo(405);
    }

    @Test
    void clientsThatSayNothingDoNotKeepOthersOut() throws Exception {
        List<Socket> silent = new ArrayList<>();
        try {
            for (int i = 0; i < 20; i++) {
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), telemetry.port());
                socket.getOutputStream()
                        .write("GET /metrics HTTP/1.1\r\nX".getBytes(StandardCharsets.US_ASCII));
                silent.add(socket);
            }

            assertTimeoutPreemptively(
                    Duration.ofSeconds(5),
                    () -> assertThat(get("/metrics").statusCode()).isEqualTo(200));
        } finally {
            for (Socket socket : silent) {
                socket.close();
            }
        }
    }

    @Test
    void aTakenPortIsNamed() {
        InetSocketAddress taken =
                new InetSocketAddress(InetAddress.getLoopbackAddress(), telemetry.port());

        assertThatThrownBy(() ->
                        Telemetry.serve(
                                TelemetryPorts.plain(taken),
                                Snapshots::leading,
                                new Instruments(
                                        calls,
                                        List::of,
                                        List::of,
                                        new RoutingCounts(),
                                        List::of,
                                        health.checks(),
                                        new Disks(Path.of("."), Path.of(".")),
                                        new CertificateDates(List::of)),
                                List::of,
                                health))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("the metrics port")
                .hasMessageContaining(Integer.toString(telemetry.port()));
    }

    private void call(String method, Status status) {
        ServerStreamTracer tracer = calls.newServerStreamTracer(method, new Metadata());
        tracer.streamClosed(status);
    }

    private URI uri(String path) {
        return URI.create("http://127.0.0.1:" + telemetry.port() + path);
    }

    private HttpResponse<String> get(String path) throws IOException, InterruptedException {
        return http.send(
                HttpRequest.newBuilder(uri(path)).build(), HttpResponse.BodyHandlers.ofString());
    }
}
