package io.lattice.it.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Who may use an open cluster after each kind of restore.
@Tag("faults")
class RestoredAccessTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static Path backup;
    private static GrownCluster grown;
    private static long beforeRevocation;

    @BeforeAll
    static void revokeACertificate() throws IOException {
        backup = CLUSTERS.directory("backup").toAbsolutePath();
        String section = "[backup]\nto = \"%s\"\n".formatted(backup);
        grown =
                GrownCluster.start(
                        CLUSTERS,
                        TestCluster.Plan.secure(
                                LatticeKind.growing(1, section), 1, CLUSTERS.directory("node")),
                        1);
        for (String name : List.of("operator", "stolen", "renewed")) {
            grown.cluster().tls().issueClient(name, "DNS:%s.example.com".formatted(name));
        }
        administer("tenant create acme --identity=stolen");
        etcdctl("stolen", "put key secret").orThrow();
        etcdctl("operator", "put key public").orThrow();
        administer("backup now");
        beforeRevocation = Instant.now().getEpochSecond() + 2;
        grown.await(
                "the point has passed", () -> Instant.now().getEpochSecond() > beforeRevocation);
        administer("tenant set acme --identity=renewed");
        administer("backup now");
        Path config = grown.cluster().node(0).config();
        Files.writeString(config, Files.readString(config).replace(section, ""));
    }

    private static String[] as(String certificate, String words) {
        TestCertificates tls = grown.cluster().tls();
        return "%s --cacert=%s --cert=%s.crt --key=%3$s.key"
                .formatted(words, tls.ca(), tls.folder().resolve(certificate))
                .split(" ");
    }

    private static void administer(String words) {
        grown.lattice(as("operator", words)).orThrow();
    }

    private static Command.Result etcdctl(String certificate, String words) {
        return Etcdctl.of(grown.cluster(), 0).run(as(certificate, words));
    }

    private static void restore(String option) {
        TestCluster node = grown.cluster();
        node.kill(0);
        node.wipe(0);
        administer(
                "backup restore --from=%s --data-dir=%s %s"
                        .formatted(backup, node.node(0).directory().resolve("data"), option));
        node.startAll();
    }

    private static void assertOnlyTheRenewedCertificateReads() {
        grown.await(
                "the tenant is served",
                () -> etcdctl("renewed", "get key").out().contains("secret"));
        assertThat(etcdctl("stolen", "get key").err()).contains("PermissionDenied");
    }

    @Test
    void aRestoreToBeforeARevocationKeepsIt() {
        restore("--at=@" + beforeRevocation);

        assertOnlyTheRenewedCertificateReads();
    }

    @Test
    void aRestoreOfOneTenantKeepsIt() {
        restore("--tenant=acme");

        assertOnlyTheRenewedCertificateReads();
    }

    @Test
    void aRestoreWithoutTheCatalogKeepsCustomersOutOfTheDefaultTenant() {
        restore("--skip-tenant=_catalog");

        assertThat(etcdctl("operator", "get key").out()).contains("public");
        assertThat(etcdctl("renewed", "get key").err()).contains("PermissionDenied");
        administer("tenant create acme --identity=renewed --keep-data");
        assertOnlyTheRenewedCertificateReads();
    }
}
