package io.lattice.it.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.Needs;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.Tools;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// What the ports of `bin/etcd` serve, refuse, log and count when they have a CA. The shared member
/// is strict.
@Tag(Needs.CURL)
@Tag("faults")
class SecuredPortsTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();
    private static final Duration LIMIT = Duration.ofSeconds(90);

    private static TestCertificates tls;
    private static ServerProcess server;
    private static String client;
    private static String peer;
    private static String metrics;

    @BeforeAll
    static void start() {
        tls = TestCertificates.create(CLUSTERS.directory("tls"), List.of("127.0.0.1"));
        client = "https://127.0.0.1:" + Ports.free();
        peer = "https://127.0.0.1:" + Ports.free();
        metrics = "http://127.0.0.1:" + Ports.free();
        String files =
                " --cert-file=%s --key-file=%s --trusted-ca-file=%s"
                        .formatted(tls.serverCertificate(), tls.serverKey(), tls.ca());
        String options =
                "etcd --name=m --data-dir=%s --listen-metrics-urls=%s"
                                .formatted(CLUSTERS.directory("data"), metrics)
                        + " --listen-client-urls=%s --advertise-client-urls=%1$s".formatted(client)
                        + " --listen-peer-urls=%s --initial-advertise-peer-urls=%1$s --initial-cluster=m=%1$s"
                                .formatted(peer)
                        + files
                        + files.replace(" --", " --peer-");
        server =
                ServerProcess.start(
                        "member",
                        command(Tools.lattice(), options),
                        Map.of("LATTICE_LISTENERS_GRPC_CLIENT_CERTIFICATES", "strict"),
                        CLUSTERS.directory("member.log"));
        awaitLog("published local member");
        awaitLog("ready to serve client requests");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Test
    void onlyThePlainMetricsPortServesWithoutACertificate() {
        for (String path : List.of("/metrics", "/version", "/health", "/livez", "/readyz")) {
            assertThat(curl(client + path).exit()).as(path).isNotZero();
            assertThat(curl(client + path + as("client")).exit()).as(path).isZero();
            assertThat(curl(metrics + path).exit()).as(path).isZero();
        }
        assertThat(curl(peer + "/members").exit()).isNotZero();

        awaitLog("rejected connection on client endpoint: remote-addr=127.0.0.1:");
        awaitLog("rejected connection on peer endpoint: remote-addr=127.0.0.1:");
    }

    @Test
    void byDefaultOnlyTheHealthEndpointsServeWithoutACertificate() {
        List<String> urls =
                List.of("https://127.0.0.1:" + Ports.free(), "https://127.0.0.1:" + Ports.free());
        String options =
                "etcd --data-dir=%s --cert-file=%s --key-file=%s --trusted-ca-file=%s"
                                .formatted(
                                        CLUSTERS.directory("default"),
                                        tls.serverCertificate(),
                                        tls.serverKey(),
                                        tls.ca())
                        + " --listen-client-urls=%s --advertise-client-urls=%1$s --listen-metrics-urls=%s"
                                .formatted(urls.toArray())
                        + " --listen-peer-urls=%s --initial-advertise-peer-urls=%1$s --initial-cluster=default=%1$s"
                                .formatted("http://127.0.0.1:" + Ports.free());
        try (var member =
                ServerProcess.start(
                        "default",
                        command(Tools.lattice(), options),
                        Map.of(),
                        CLUSTERS.directory("default.log"))) {
            for (String url : urls) {
                Awaitility.await()
                        .atMost(LIMIT)
                        .until(() -> curl(url + "/readyz --fail").exit() == 0);
                for (String path : List.of("/metrics", "/%6detrics?a=b", "/version")) {
                    Awaitility.await()
                            .atMost(LIMIT)
                            .until(() -> curl(url + path + as("client")).out().contains("etcd"));
                    assertThat(curl(url + path).out())
                            .startsWith("lattice: a client certificate is required");
                }
            }
            Awaitility.await()
                    .atMost(LIMIT)
                    .untilAsserted(() ->
                            assertThat(member.logText())
                                    .containsPattern(
                                            "remote-addr=127.0.0.1:.*presented no certificate"));
        }
    }

    @Test
    void plainTextIsLoggedWithoutItsContent() {
        assertThat(curl(client.replace("https", "http") + "/secret").exit()).isNotZero();

        awaitLog("error=plain text on a port with TLS");
        assertThat(server.logText())
                .doesNotContain(
                        "/secret",
                        HexFormat.of().formatHex("secret".getBytes(StandardCharsets.UTF_8)));
    }

    @Test
    void thePeerPortServesItsPagesToNodes() {
        for (String options : List.of("", " --no-alpn")) {
            assertThat(curl(peer + "/members" + as("server") + options).out())
                    .matches("\\[\\{\"id\":\\d+,.*\n")
                    .endsWith(
                            "\"peerURLs\":[\"%s\"],\"name\":\"m\",\"clientURLs\":[\"%s\"]}]\n"
                                    .formatted(peer, client));
        }
        assertThat(curl(peer + "/version" + as("server")).out())
                .isEqualTo(curl(metrics + "/version").out());
        assertThat(curl(peer + "/members -i -X POST" + as("server")).out())
                .startsWith("HTTP/1.1 405");
        assertThat(curl(peer + "/metrics -i" + as("server")).out()).startsWith("HTTP/1.1 404");
    }

    @Test
    void thePeerPortRefusesATenantsCertificate() {
        tls.issueClient("application", "DNS:application");
        Command.run(
                        LIMIT,
                        command(
                                Tools.lattice(),
                                "tenant set default --identity=application" + connection()))
                .orThrow();

        for (String path : List.of("/members", "/version")) {
            Await.until(
                    path + " is refused",
                    LIMIT,
                    () ->
                            curl(peer + path + " -i" + as("application"))
                                    .out()
                                    .startsWith("HTTP/1.1 403"));
        }
    }

    @Test
    void metricsAreCompressedOnRequest() {
        for (String url : List.of(client, metrics)) {
            String request = url + "/metrics -i" + as("client");
            assertThat(curl(request + " --compressed").out())
                    .containsIgnoringCase("content-encoding: gzip")
                    .contains("\netcd_server_has_leader 1\n");
            assertThat(curl(request + " -H Accept-Encoding:gzip;q=0").out())
                    .contains("\netcd_server_has_leader 1\n");
        }
    }

    @Test
    @Tag(Needs.GO)
    void theStreamOfAKilledClientCountsAsCancelled() {
        List<String> watch =
                command(
                        List.of(Tools.pinned("etcdctl").toString()),
                        "watch k --dial-timeout=60s" + connection());
        try (ServerProcess watcher =
                ServerProcess.start(
                        "watcher", watch, Map.of(), CLUSTERS.directory("watcher.log"))) {
            awaitMetric("\netcd_debugging_mvcc_watch_stream_total 1\n");

            watcher.kill();
        }

        awaitMetric("grpc_server_handled_total{grpc_code=\"Canceled\",grpc_method=\"Watch\",");
    }

    private static void awaitMetric(String text) {
        Await.until(text, LIMIT, () -> curl(metrics + "/metrics").out().contains(text));
    }

    private static void awaitLog(String text) {
        Await.until(text, LIMIT, () -> server.logText().contains(text), () -> server.logTail(30));
    }

    private static String connection() {
        return as("client") + " --cacert=%s --endpoints=%s".formatted(tls.ca(), client);
    }

    private static String as(String name) {
        return " --cert %s.crt --key %1$s.key".formatted(tls.folder().resolve(name));
    }

    private static Command.Result curl(String words) {
        return Command.run(
                LIMIT,
                command(
                        List.of(
                                "curl",
                                "-sS",
                                "--http1.1",
                                "--noproxy",
                                "*",
                                "--cacert",
                                tls.ca().toString()),
                        words));
    }

    private static List<String> command(List<String> program, String words) {
        return Stream.concat(program.stream(), Stream.of(words.split(" "))).toList();
    }
}
