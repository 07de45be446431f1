package io.lattice.it.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeSpec;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Whom the commands reach, and what they say about it.
@Tag("faults")
class ConnectionsTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofMinutes(2);

    private static Command.Result lattice(String words) {
        return Command.run(
                LIMIT,
                Stream.concat(Tools.lattice().stream(), Stream.of(words.split(" "))).toList(),
                "");
    }

    private static String await(String words, String text) {
        AtomicReference<Command.Result> last = new AtomicReference<>();
        Await.until(
                "lattice %s prints %s".formatted(words, text),
                LIMIT,
                () -> {
                    last.set(lattice(words));
                    return (last.get().out() + last.get().err()).contains(text);
                },
                () -> String.valueOf(last.get()));
        return last.get().out();
    }

    private static String shellWords(String words) {
        return Tools.lattice().stream().map(word -> "'" + word + "' ").collect(Collectors.joining())
                + words;
    }

    @Test
    void oneReachableNodeShowsAllNodesAndTheirCertificates() throws IOException {
        // The tests' certificates are valid for 30 days.
        try (TestCluster cluster =
                CLUSTERS.prepare(
                        TestCluster.Plan.secure(
                                new LatticeKind("certificate_warning_days = 40"),
                                2,
                                CLUSTERS.directory("hidden")))) {
            Path config = cluster.node(1).config();
            Files.writeString(
                    config,
                    Files.readString(config).replace(cluster.clientUrl(1), "https://127.0.0.1:1"));
            cluster.startAll();
            cluster.awaitReady();
            String anonymous =
                    "--endpoints=%s --cacert=%s "
                            .formatted(cluster.clientUrl(0), cluster.tls().ca());
            String options =
                    anonymous
                            + "--cert=%s --key=%s "
                                    .formatted(
                                            cluster.tls().clientCertificate(),
                                            cluster.tls().clientKey());

            assertThat(await(options + "status -w json", "via "))
                    .contains(
                            "\"healthy\":false",
                            "of node n1, n2 expires in 29d",
                            "The CA certificate",
                            "A client certificate")
                    .doesNotContain("no report");
            await(options + "top --seconds=1", "on n1, n2");
            assertThat(
                            Command.run(
                                            LIMIT,
                                            List.of(
                                                    "curl",
                                                    "-sS",
                                                    "http://%s:%d/metrics"
                                                            .formatted(
                                                                    cluster.node(0).host(),
                                                                    cluster.node(0).metricsPort())))
                                    .out())
                    .contains("lattice_certificate_expiry_timestamp_seconds{kind=\"client\"}");
            assertThat(lattice(options + "du --tls-server-name=other").err())
                    .hasLineCount(1)
                    .contains("not valid for this host");
            lattice(options + "du --tls-server-name=other --insecure-skip-tls-verify").orThrow();
        }
    }

    @Test
    void aConsoleDoesNotFollowItsPortToAnotherCluster() throws IOException {
        try (TestCluster cluster = CLUSTERS.plain("replaced", new LatticeKind(), 1);
                TestCluster other = CLUSTERS.plain("other", new LatticeKind(), 1);
                ConsoleProcess console =
                        ConsoleProcess.start(
                                cluster, CLUSTERS.directory("console.log"), "--write")) {
            await(
                    "tenant list --endpoints=%s,%s"
                            .formatted(cluster.endpoints(), other.endpoints()),
                    "the endpoints belong to different clusters");
            cluster.takeDown(0);
            cluster.wipe(0);
            cluster.startNode(0);
            cluster.awaitReady();
            cluster.client(0).kv(60).put(GrownCluster.putOf("/app/order", "real").build());
            long revision = cluster.client(0).revision();
            List<String> deletion =
                    List.of(
                            "curl",
                            "-sS",
                            "-H",
                            "X-Lattice-Token: " + console.token(),
                            "-d",
                            "{\"key\": \"L2FwcC8=\", \"revision\": %d, \"delete_prefix\": true}"
                                    .formatted(revision),
                            console.origin() + "/api/edit");

            Await.until(
                    "the console refuses",
                    LIMIT,
                    () ->
                            Command.run(LIMIT, deletion)
                                    .out()
                                    .contains("belongs to a different cluster"));

            assertThat(cluster.client(0).revision()).isEqualTo(revision);
        }
    }

    @Test
    void refusalsMistakesAndLostOutputAreNamedAndAPasswordIsAskedFor() throws Exception {
        try (TestCluster cluster =
                CLUSTERS.plain(
                        "limited", new LatticeKind("[tenants]\ndefault_qps_limit = 10"), 1)) {
            NodeSpec node = cluster.node(0);
            String options = "--endpoints=" + cluster.endpoints();
            for (int port : List.of(node.raftPort(), node.metricsPort())) {
                assertThat(lattice("du --endpoints=%s:%d".formatted(node.host(), port)).err())
                        .hasLineCount(1)
                        .contains("not a client port");
            }
            assertThat(
                            Command.run(
                                            LIMIT,
                                            List.of("sh", "-c", shellWords("version >/dev/full")))
                                    .exit())
                    .isOne();
            assertThat(
                            Command.run(
                                            LIMIT,
                                            List.of(
                                                    "env",
                                                    "TERM=xterm",
                                                    "script",
                                                    "-qec",
                                                    shellWords(options + " du --user=root | cat"),
                                                    "/dev/null"),
                                            "secret\n")
                                    .out())
                    .containsSubsequence("Password: ", "PREFIX");

            Process load =
                    new ProcessBuilder(
                                    "curl",
                                    "-s",
                                    "--rate",
                                    "50/s",
                                    "-d",
                                    "{\"key\": \"YQ==\"}",
                                    cluster.clientUrl(0) + "/v3/kv/range?[1-99999]")
                            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                            .start();
            try {
                await(options + " top --seconds=2", "A rate quota, a limit or a block refuses");
                assertThat(await(options + " status", "the rate quota of tenant default refused"))
                        .as("a refusal by a quota is not a failure of the server")
                        .doesNotContain("calls to node n1 failed");
            } finally {
                load.destroyForcibly().waitFor();
            }
        }
    }
}
