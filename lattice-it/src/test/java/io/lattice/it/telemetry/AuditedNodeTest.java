package io.lattice.it.telemetry;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.lattice.it.Clusters;
import io.lattice.it.Curl;
import io.lattice.it.Needs;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.TestCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The audit log of a real node, after real clients with certificates.
@Tag(Needs.CURL)
@Tag(Needs.GO)
@OwnProcesses
@Tag("faults")
class AuditedNodeTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final String VALUE = "never-to-be-seen";

    @Test
    void aLineForEachCallTellsWhoDidWhatWithWhichOutcome() throws Exception {
        Path file = Files.createDirectories(CLUSTERS.directory("audit")).resolve("audit.log");
        TestCluster cluster =
                CLUSTERS.secure(
                        "lattice", new LatticeKind("audit_log_path = \"%s\"\n".formatted(file)), 1);
        Etcdctl etcdctl = Etcdctl.of(cluster, 0);
        List<JsonObject> before = lines(file);

        etcdctl.run("put", "fruit/apple", VALUE).orThrow();
        Command.Result refused = etcdctl.run("lease", "revoke", "4d");
        String json = jsonPut(cluster, "fruit/pear", VALUE);
        etcdctl.run("get", "fruit/apple").orThrow();
        etcdctl.run("del", "--prefix", "fruit/").orThrow();

        // A line is written before its call is answered, so all are there.
        assertThat(refused.exit()).isNotZero();
        assertThat(json).endsWith(" 2 200");
        List<JsonObject> lines = lines(file).subList(before.size(), lines(file).size());
        assertThat(lines)
                .extracting(AuditedNodeTest::what)
                .containsExactly(
                        "etcdserverpb.KV/Put key=fruit/apple OK",
                        "etcdserverpb.Lease/LeaseRevoke ID=77 NOT_FOUND",
                        "etcdserverpb.KV/Put key=fruit/pear OK",
                        "etcdserverpb.KV/DeleteRange key=fruit/ range_end=fruit0 OK");
        assertThat(lines)
                .allSatisfy(line -> {
                    assertThat(text(line, "who")).isEqualTo("client");
                    assertThat(text(line, "tenant")).isEqualTo("default");
                    assertThat(text(line, "from")).contains(cluster.node(0).host());
                    assertThat(text(line, "request_id")).isNotEmpty();
                });

        etcdctl.run("user", "add", "root:" + VALUE).orThrow();
        etcdctl.run("user", "grant-role", "root", "root").orThrow();
        etcdctl.run("auth", "enable").orThrow();
        etcdctl.run("--user=root:" + VALUE, "put", "fruit/fig", VALUE).orThrow();

        assertThat(what(lines(file).getLast())).isEqualTo("etcdserverpb.KV/Put key=fruit/fig OK");
        assertThat(text(lines(file).getLast(), "user")).isEqualTo("root");
        // A proxy's certificate must not make all its clients that user.
        assertThat(jsonPut(cluster, "fruit/kiwi", VALUE))
                .contains("CommonName of client sending a request against gateway will be ignored")
                .endsWith(" 2 400");
        assertThat(lines).extracting(line -> text(line, "user")).containsOnly("-");
        assertThat(Files.readString(file))
                .contains("etcdserverpb.Auth/Authenticate")
                .doesNotContain(VALUE, base64(VALUE), "$2a$");
    }

    /// By curl, over TLS and so over HTTP/2.
    private static String jsonPut(TestCluster cluster, String key, String value) {
        return Curl.run(
                tls(cluster),
                "-w",
                " %{http_version} %{http_code}",
                "-d",
                "{\"key\":\"%s\",\"value\":\"%s\"}".formatted(base64(key), base64(value)),
                cluster.clientUrl(0) + "/v3/kv/put");
    }

    private static TestCertificates tls(TestCluster cluster) {
        return Objects.requireNonNull(cluster.tls());
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    /// Every line of the file is one JSON object.
    private static List<JsonObject> lines(Path file) throws IOException {
        return Files.readAllLines(file).stream()
                .map(line -> JsonParser.parseString(line).getAsJsonObject())
                .toList();
    }

    private static String what(JsonObject line) {
        return text(line, "operation") + " " + text(line, "request") + " " + text(line, "outcome");
    }

    private static String text(JsonObject line, String field) {
        return line.get(field).getAsString();
    }
}
