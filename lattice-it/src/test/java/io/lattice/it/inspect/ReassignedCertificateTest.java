package io.lattice.it.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.TestCluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// What happens when a certificate is given to another tenant.
@Tag("faults")
class ReassignedCertificateTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static GrownCluster grown;

    @BeforeAll
    static void start() {
        grown =
                GrownCluster.start(
                        CLUSTERS,
                        TestCluster.Plan.secure(
                                LatticeKind.growing(1, ""), 1, CLUSTERS.directory("reassigned")),
                        1);
        grown.cluster().tls().issueClient("operator", "DNS:operator.example.com");
        grown.cluster().tls().issueClient("owner", "DNS:owner.example.com");
    }

    /// Returns the words of a command, followed by the options that present a certificate.
    private static String[] as(String certificate, String words) {
        TestCertificates tls = grown.cluster().tls();
        return "%s --cacert=%s --cert=%s.crt --key=%3$s.key"
                .formatted(words, tls.ca(), tls.folder().resolve(certificate))
                .split(" ");
    }

    private static Command.Result administer(String words) {
        return grown.lattice(as("operator", words));
    }

    private static String etcdctl(String words) {
        return Etcdctl.of(grown.cluster(), 0).run(as("owner", words)).orThrow().out();
    }

    private static HttpResponse<String> call(ConsoleProcess console, String name, String json)
            throws IOException, InterruptedException {
        try (HttpClient client = HttpClient.newHttpClient()) {
            return client.send(
                    HttpRequest.newBuilder(URI.create(console.origin() + "/api/" + name))
                            .header("X-Lattice-Token", console.token())
                            .header("Content-Type", "application/json")
                            .POST(HttpRequest.BodyPublishers.ofString(json))
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
        }
    }

    @Test
    void anAdministratorCannotGiveAwayTheirOwnCertificate() {
        administer("tenant create other").orThrow();

        assertThat(administer("tenant create mine --identity=operator").err())
                .contains("own certificate, with the identities [operator,");
        assertThat(administer("tenant set other --identity=operator.example.com").err())
                .contains("the caller's own certificate");
        assertThat(administer("tenant list").orThrow().out()).doesNotContain("mine");
    }

    @Test
    void anOpenConsoleDoesNotWriteItsPlanIntoTheNewTenant()
            throws IOException, InterruptedException {
        administer("tenant create first --identity=owner").orThrow();
        etcdctl("put secret private");
        etcdctl("del secret");
        try (ConsoleProcess console =
                ConsoleProcess.start(
                        grown.cluster(),
                        CLUSTERS.directory("console.log"),
                        as("owner", "--write"))) {
            assertThat(call(console, "plan-undo", "{\"revision\": 3}").body())
                    .contains("tenant first");
            administer("tenant set first --identity=nobody").orThrow();
            administer("tenant create second --identity=owner").orThrow();

            assertThat(call(console, "undo", "{\"id\": 1}").body())
                    .contains("may not use the tenant");
            assertThat(call(console, "browse", "{}").body()).contains("may not use the tenant");
        }
        assertThat(etcdctl("get secret")).isEmpty();
    }
}
