package io.lattice.it.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.it.tenant.Certified;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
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
    private static Certified operator;
    private static Certified stolen;
    private static Certified renewed;
    private static Path snapshot;

    @BeforeAll
    static void revokeACertificate() throws IOException {
        backup = CLUSTERS.directory("backup").toAbsolutePath();
        String section = "[backup]\nto = \"%s\"\n".formatted(backup);
        grown =
                GrownCluster.start(
                        CLUSTERS,
                        TestCluster.Plan.secure(
                                LatticeKind.growing(1, LatticeKind.CLOSED + section),
                                1,
                                CLUSTERS.directory("node")),
                        1);
        operator = Certified.issue(grown, "operator");
        stolen = Certified.issue(grown, "stolen");
        renewed = Certified.issue(grown, "renewed");
        administer("tenant create acme --identity=stolen");
        stolen.etcdctl("put key secret").orThrow();
        operator.etcdctl("put key public").orThrow();
        administer("backup now");
        beforeRevocation = Instant.now().getEpochSecond() + 2;
        grown.await(
                "the point has passed", () -> Instant.now().getEpochSecond() > beforeRevocation);
        administer("tenant set acme --identity=renewed");
        administer("backup now");
        snapshot = backup.resolveSibling("saved.db");
        operator.etcdctl("snapshot save " + snapshot).orThrow();
        Path config = grown.cluster().node(0).config();
        Files.writeString(config, Files.readString(config).replace(section, ""));
        // The tests must find a backup that nothing writes.
        grown.cluster().takeDown(0);
        grown.cluster().startAll();
    }

    private static void administer(String words) {
        operator.lattice(words).orThrow();
    }

    private static void restore(String option) {
        TestCluster node = grown.cluster();
        node.takeDown(0);
        node.wipe(0);
        grown.openAtNextStart();
        administer(
                "backup restore --from=%s --data-dir=%s %s"
                        .formatted(backup, node.node(0).directory().resolve("data"), option));
        node.startAll();
    }

    private static void assertOnlyTheRenewedCertificateReads() {
        grown.await(
                "the tenant is served", () -> renewed.etcdctl("get key").out().contains("secret"));
        assertThat(stolen.etcdctl("get key").err()).contains("PermissionDenied");
    }

    @Test
    void aRestoreToBeforeARevocationKeepsIt() {
        restore("--at=@" + beforeRevocation);

        assertOnlyTheRenewedCertificateReads();
        assertThat(renewed.etcdctl("get key --rev=999999999").err()).contains("has been compacted");
    }

    @Test
    void aPromotedStandbyRefusesWhatItsOriginalHasRevoked() {
        restore("--single-group");
        grown.closeByCommand();
        administer("tenant create spare --identity=stolen --identity=fresh");

        administer("backup follow --once --tenant=acme --into=spare --share --from=" + backup);
        administer("tenant promote spare --force");

        assertThat(stolen.etcdctl("get key").err()).contains("has been revoked");
        assertThat(Certified.issue(grown, "fresh").etcdctl("get key").out()).contains("secret");
    }

    @Test
    void anotherCustomersTenantGetsTheDataOnlyOnRequest() {
        restore("--single-group");
        Path file = backup.resolveSibling("shared.db");
        String from = "--tenant=acme --from=" + backup;
        administer("backup restore %s --output=%s".formatted(from, file));
        grown.closeByCommand();
        administer("tenant create other --identity=customer --server-name=other.example");

        for (String command :
                List.of("restore " + from, "restore --from=" + file, "follow --once " + from)) {
            assertThat(operator.lattice("backup %s --into=other".formatted(command)).err())
                    .contains("the identity customer or the server name other.example", "--share");
        }

        administer("backup restore --into=other --share --from=" + file);
    }

    @Test
    void aLostFolderIsLoud() throws IOException {
        for (String name : List.of("_catalog", "acme")) {
            Path aside = Files.move(backup.resolve(name), backup.resolveSibling("aside"));
            try {
                String restore =
                        "backup restore --from=%s --data-dir=%s"
                                .formatted(backup, backup.resolveSibling("without" + name));
                assertThat(BackedUpNode.lattice("backup", "verify", "--from", backup).err())
                        .contains("lost the whole folder of tenant " + name);
                assertThat(operator.lattice(restore).err()).contains("add --skip-tenant " + name);
                administer(restore + " --skip-tenant=" + name);
            } finally {
                Files.move(aside, backup.resolve(name));
            }
        }
    }

    /// The restored cluster has another life and writes no backup, so the backup never sees the erasure.
    @Test
    void aReusedNameGetsNoDataFromAnotherSite() {
        restore("--single-group");
        Path file = backup.resolveSibling("former.db");
        String from = "--tenant=acme --from=" + backup;
        administer("backup restore %s --output=%s".formatted(from, file));
        administer("tenant suspend acme");
        administer("tenant erase acme --yes");
        grown.closeByCommand();
        administer("tenant create acme --identity=newcomer");

        for (String command :
                List.of(
                        "backup restore --into=acme " + from,
                        "backup restore --into=acme --from=" + file)) {
            assertThat(operator.lattice(command).err()).contains("--former-owner");
        }

        administer("tenant set acme --identity=renewed");
        administer("backup restore --into=acme --from=" + file);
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

        assertThat(operator.etcdctl("get key").out()).contains("public");
        assertThat(renewed.etcdctl("get key").err()).contains("PermissionDenied");
        grown.closeByCommand();
        administer("tenant create acme --identity=renewed --keep-data");
        assertOnlyTheRenewedCertificateReads();
    }

    @Test
    void aSnapshotKeepsCustomersOutWithoutNamingThem() throws IOException {
        Path written = backup.resolveSibling("written.db");
        administer(
                "backup restore --from=%s --tenant=default --output=%s".formatted(backup, written));
        TestCluster node = grown.cluster();

        for (Path file : List.of(snapshot, written)) {
            node.takeDown(0);
            node.wipe(0);
            grown.openAtNextStart();
            List<String> command = new ArrayList<>(Tools.lattice());
            command.addAll(
                    List.of(
                            "snapshot",
                            "restore",
                            file.toString(),
                            "--data-dir=" + node.node(0).directory().resolve("data")));
            Command.run(GrownCluster.LIMIT, command).orThrow();
            node.startAll();

            assertThat(Files.readString(file, StandardCharsets.ISO_8859_1))
                    .doesNotContain("stolen", "renewed", "acme");
            assertThat(operator.etcdctl("get key").out()).contains("public");
            assertThat(operator.etcdctl("get key --rev=999999999").err())
                    .contains("has been compacted");
            assertThat(stolen.etcdctl("get key").err()).contains("has been revoked");
            assertThat(renewed.etcdctl("get key").err()).contains("only in the backup");
        }
        grown.closeByCommand();
        administer("tenant create acme --identity=renewed");
        renewed.etcdctl("put key secret").orThrow();
        assertOnlyTheRenewedCertificateReads();
    }
}
