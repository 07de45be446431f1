package io.lattice.it.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.tenant.Certified;
import io.lattice.proto.etcdserverpb.AuthGrpc;
import io.lattice.proto.etcdserverpb.AuthenticateRequest;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The log of slow requests, the record and the support bundle of two real nodes, on which every write counts as slow.
@Tag("faults")
@OwnProcesses
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class MorningAfterTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final String VALUE = "planted-value";
    private static final String PASSWORD = "planted-password";
    private static final String PREFIX = "/planted-prefix/";

    private static GrownCluster grown;
    private static TestCluster cluster;
    private static Certified operator;

    @BeforeAll
    static void start() {
        LatticeKind kind = LatticeKind.growing(2, "slow_request_ms = 1\n" + LatticeKind.CLOSED);
        grown =
                GrownCluster.start(
                        CLUSTERS,
                        TestCluster.Plan.secure(kind, 2, CLUSTERS.directory("morning")),
                        2);
        cluster = grown.cluster();
        operator = Certified.issue(grown, "operator");
    }

    private static String lattice(String words) {
        return operator.lattice(words).orThrow().out();
    }

    private static Path record(int node) {
        return cluster.node(node).stores().getFirst().resolve("record");
    }

    private static String recordedBytes(int node) throws IOException {
        StringBuilder bytes = new StringBuilder();
        for (Path file : FileTrees.list(record(node))) {
            bytes.append(Files.readString(file, StandardCharsets.ISO_8859_1));
        }
        return bytes.toString();
    }

    @Test
    @Order(1)
    void aFullTenantIsExplainedAfterACrashAndForgottenAfterItsErasure() throws IOException {
        Certified acme = Certified.issue(grown, "acme-app");
        lattice("tenant create acme --identity=acme-app --stored-bytes=512KiB");
        byte[] noise = new byte[75_000];
        Random random = new Random(1);
        grown.await(
                "the tenant is full",
                () -> {
                    random.nextBytes(noise);
                    return acme.etcdctl(
                                    "put /acme-keys/one "
                                            + Base64.getEncoder().encodeToString(noise))
                            .err()
                            .contains("space exceeded");
                });
        grown.await(
                "the status has the history's share",
                () ->
                        operator.lattice("status")
                                .out()
                                .matches("(?s).* [6-9]\\d % of its data is history.*"));
        assertThat(operator.lattice("status").out())
                .contains("lattice tenant set acme --keep-history 1h");
        grown.await(
                "the alarm is recorded",
                () -> operator.lattice("status --since=1h").out().contains("the alarm NOSPACE"));
        grown.await("the failure is recorded", () -> recordedBytes(0).contains("space exceeded"));

        cluster.killAll();
        cluster.startAll();

        assertThat(lattice("status --since=1h"))
                .contains(
                        "failed with: etcdserver: mvcc: database space exceeded",
                        "the alarm NOSPACE",
                        "client \"acme-app at ");
        assertThat(acme.lattice("top --at=-5m --seconds=300 --by=prefix").orThrow().out())
                .contains("/acme-keys/");
        assertThat(operator.lattice("status --at=2020-01-01").err())
                .contains("no node has a record of that time");

        lattice("tenant suspend acme");
        lattice("tenant erase acme --yes");

        grown.await(
                "the names are gone",
                () -> !(recordedBytes(0) + recordedBytes(1)).contains("acme"));
        assertThat(lattice("status --since=1h"))
                .contains("database space exceeded", "breaks off")
                .doesNotContain("acme");
    }

    @Test
    @Order(2)
    void aBundleHasNoSecretAlsoWithoutAMajorityAndFromAStoppedNode() throws IOException {
        for (String words :
                List.of(
                        "user add root:" + PASSWORD,
                        "user add operator --no-password",
                        "user grant-role operator root",
                        "auth enable")) {
            operator.etcdctl(words).orThrow();
        }
        String token =
                AuthGrpc.newBlockingStub(cluster.client(0).channel())
                        .authenticate(
                                AuthenticateRequest.newBuilder()
                                        .setName("root")
                                        .setPassword(PASSWORD)
                                        .build())
                        .getToken();
        long began = Instant.now().getEpochSecond();
        grown.await(
                "the status warns of slow requests",
                () -> {
                    for (int i = 0; i < 3; i++) {
                        operator.etcdctl(
                                        "put %skey %s --user=root:%s"
                                                .formatted(PREFIX, VALUE, PASSWORD))
                                .orThrow();
                    }
                    return operator.lattice("status")
                                    .out()
                                    .contains("requests to node n1 were slow")
                            // The first lines after the erasure are not kept.
                            && recordedBytes(0).contains("key=" + PREFIX)
                            && operator.lattice("top --by=prefix --seconds=600 --at=@" + began)
                                    .out()
                                    .contains(PREFIX);
                });
        assertThat(cluster.process(0).logText())
                .containsPattern(
                        "slow request: method=etcdserverpb.KV/Put .*client=operator user=root address=\\S+ tenant=default .*disk_ms=.*key="
                                + PREFIX);
        assertThat(lattice("status --at=@" + began)).contains("node n1: ", "link from n1 to n2: ");

        Map<String, String> whole = bundle("whole", "");
        cluster.kill(1);
        Map<String, String> alone = bundle("alone", " --hide-keys");
        cluster.kill(0);
        Map<String, String> stopped =
                bundle("stopped", " --hide-keys --config=" + cluster.node(0).config());

        assertThat(whole)
                .containsKeys(
                        "status.json",
                        "periods.txt",
                        "nodes/n2/record.jsonl",
                        "nodes/n2/warnings.log");
        assertThat(whole.get("nodes/n2/threads.txt")).contains("lattice-pauses");
        assertThat(whole.get("nodes/n2/metrics.txt")).contains("etcd_server_has_leader");
        assertThat(whole.get("nodes/n1/slow-requests.log")).contains(PREFIX);
        assertThat(alone.get("README.txt")).contains("Not included: n2");
        assertThat(alone.get("status.json")).contains("has no leader");
        assertThat(stopped.get("nodes/n1/configuration.txt"))
                .contains("telemetry.slow_request_ms = 1\n");
        assertThat(stopped.get("nodes/n1/slow-requests.log"))
                .contains("method=etcdserverpb.KV/Put");
        String privateKey = Files.readAllLines(cluster.tls().serverKey()).get(1);
        assertThat(List.of(whole, alone, stopped).toString())
                .doesNotContain(plainAndEncoded(VALUE, PASSWORD, token, privateKey));
        assertThat(List.of(alone, stopped).toString()).doesNotContain(plainAndEncoded(PREFIX));
    }

    private static String[] plainAndEncoded(String... texts) {
        return Stream.of(texts)
                .flatMap(text ->
                        Stream.of(
                                text,
                                Base64.getEncoder()
                                        .withoutPadding()
                                        .encodeToString(text.getBytes(StandardCharsets.UTF_8))))
                .toArray(String[]::new);
    }

    private static Map<String, String> bundle(String name, String options) throws IOException {
        Path file = CLUSTERS.directory(name + ".zip");
        assertThat(lattice("support-bundle --output=" + file + options)).startsWith("Wrote ");
        Map<String, String> files = new TreeMap<>();
        try (ZipFile zip = new ZipFile(file.toFile())) {
            for (ZipEntry entry : zip.stream().toList()) {
                files.put(
                        entry.getName(),
                        new String(
                                zip.getInputStream(entry).readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        return files;
    }
}
