package io.lattice.it.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.tenant.Certified;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// What happens when a certificate is given to another tenant.
@Tag("faults")
class ReassignedCertificateTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    /// Closes the cluster without naming an administrator, so the default tenant's clients administer it.
    private static final String ACCESS =
            """
            [tenants]
            default_tenant_open = false
            [tenants.tenant.default]
            identities = ["client", "operator"]
            """;

    private static GrownCluster grown;
    private static Certified operator;
    private static Certified owner;

    @BeforeAll
    static void start() {
        grown =
                GrownCluster.start(
                        CLUSTERS,
                        TestCluster.Plan.secure(
                                LatticeKind.growing(1, ACCESS),
                                1,
                                CLUSTERS.directory("reassigned")),
                        1);
        grown.cluster().tls().issueClient("operator", "DNS:operator.example.com");
        operator = new Certified(grown, "operator", "localhost");
        owner = Certified.issue(grown, "owner");
    }

    private static String etcdctl(String words) {
        return owner.etcdctl(words).orThrow().out();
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
        assertThat(operator.lattice("tenant set default --identity=client").err())
                .contains("your own certificate", "one of its identities [operator,");
        assertThat(operator.lattice("tenant set default --reset=identity").err())
                .contains("your own certificate");
        assertThat(operator.lattice("tenant show default").orThrow().out()).contains("operator");
    }

    @Test
    void anOpenConsoleDoesNotWriteItsPlanIntoTheNewTenant()
            throws IOException, InterruptedException {
        operator.lattice("tenant create first --identity=owner").orThrow();
        etcdctl("put secret private");
        etcdctl("del secret");
        try (ConsoleProcess console = start(owner, "console.log", "--write")) {
            assertThat(call(console, "plan-undo", "{\"revision\": 3}").body())
                    .contains("tenant first");
            operator.lattice("tenant set first --identity=nobody").orThrow();
            operator.lattice("tenant create second --identity=owner").orThrow();

            assertThat(call(console, "undo", "{\"id\": 1}").body())
                    .contains("may not use the tenant");
            for (String name : List.of("browse", "status", "watchers")) {
                assertThat(call(console, name, "{}").body()).contains("may not use the tenant");
            }
        }
        assertThat(etcdctl("get secret")).isEmpty();
    }

    @Test
    void theDialogOfAnEarlierConsoleDoesNotWriteThroughItsSuccessor() throws Exception {
        Certified left = Certified.issue(grown, "left");
        Certified right = Certified.issue(grown, "right");
        operator.lattice("tenant create left --identity=left").orThrow();
        operator.lattice("tenant create right --identity=right").orThrow();
        left.etcdctl("put /app/key left").orThrow();
        right.etcdctl("put /app/key right").orThrow();
        String options = "--write --port=" + Ports.free();
        try (Browser browser = new Browser(CLUSTERS.directory("profile"))) {
            try (ConsoleProcess first = start(left, "left.log", options + " --tenant=left")) {
                browser.open(first.link().toString());
                browser.open(first.origin() + "/#/keys?folder=/app/");
                browser.click("button", "Delete all keys");
                browser.see("It has 1 key", "Tenant left", "lattice du --tenant left /app/");
            }
            try (ConsoleProcess second = start(right, "right.log", options)) {
                browser.visitInAnotherTab(second.link().toString(), "· right");

                browser.click("dialog button", "Delete 1 key");

                Await.until(
                        "the dialog shows the refusal",
                        GrownCluster.LIMIT,
                        () ->
                                browser.run("return document.querySelector('dialog').innerText")
                                        .toString()
                                        .contains("access token"));
                browser.see("· left");
            }
        }
        assertThat(right.etcdctl("get /app/key").orThrow().out()).contains("right");
    }

    @Test
    void anUndoThatDoesNotFitTheTenantsQuotaIsNotOffered() throws Exception {
        Certified tight = Certified.issue(grown, "tight");
        operator.lattice("tenant create tight --identity=tight --stored-bytes=1MiB").orThrow();
        Random random = new Random(1);
        byte[] noise = new byte[75_000];
        for (int i = 0; i < 6; i++) {
            random.nextBytes(noise);
            tight.etcdctl("put big/" + i + " " + Base64.getEncoder().encodeToString(noise))
                    .orThrow();
        }
        tight.etcdctl("del big/ --prefix").orThrow();
        try (ConsoleProcess console = start(tight, "tight.log", "--write");
                Browser browser = new Browser(CLUSTERS.directory("tight-profile"))) {
            browser.open(console.link().toString());
            browser.open(console.origin() + "/#/changes");
            browser.see("deleted 6 keys");

            browser.click(".revisions button", "Undo");

            browser.see("does not fit", "lattice tenant set tight --stored-bytes");
            assertThat(browser.text()).doesNotContain("Restore 6 keys");
            assertThat(call(console, "undo", "{\"id\": 1}").body()).contains("does not fit");
        }
    }

    private static ConsoleProcess start(Certified client, String log, String options)
            throws IOException {
        return ConsoleProcess.start(
                grown.cluster(), CLUSTERS.directory(log), client.presenting(options));
    }

    @Test
    void aConsoleThatGetsNoStatusStaysWithItsTenantToo() throws IOException, InterruptedException {
        Certified user = Certified.issue(grown, "user");
        operator.lattice("tenant create before --identity=user").orThrow();
        for (String words :
                List.of("user add root:secret", "user add user --no-password", "auth enable")) {
            user.etcdctl(words).orThrow();
        }
        try (ConsoleProcess console = start(user, "user-console.log", "--write");
                Browser browser = new Browser(CLUSTERS.directory("user-profile"))) {
            assertThat(call(console, "status", "{}").body()).contains("permission denied");
            // If the question at the start has timed out, the console repeats it before a read.
            grown.await(
                    "the console knows its tenant",
                    () -> {
                        var _ = call(console, "browse", "{}");
                        return call(console, "session", "{}").body().contains("before");
                    });
            browser.open(console.link().toString());
            browser.see("before", "Can write");
            operator.lattice("tenant set before --identity=no-user").orThrow();
            operator.lattice("tenant create after --identity=user").orThrow();

            assertThat(call(console, "browse", "{}").body()).contains("may not use the tenant");
            assertThat(call(console, "session", "{}").body()).contains("before");
            browser.click("nav a", "Keys");
            browser.see("may not use the tenant");
            assertThat(browser.run("return document.querySelector('.brand').innerText"))
                    .asString()
                    .contains("before")
                    .doesNotContain("after");
        }
    }
}
