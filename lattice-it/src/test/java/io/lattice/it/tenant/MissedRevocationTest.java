package io.lattice.it.tenant;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Nodes that did not see an identity being taken off.
@Tag("faults")
class MissedRevocationTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();
    private static final String DENIED = "PERMISSION_DENIED";

    @Test
    void theyRefuseItAlthoughTheFirstGroupIsAway() {
        GrownCluster grown =
                GrownCluster.start(
                        CLUSTERS,
                        TestCluster.Plan.secure(
                                LatticeKind.growing(1, LatticeKind.CLOSED),
                                4,
                                CLUSTERS.directory("missed")),
                        1);
        TestCluster cluster = grown.cluster();
        int member = 2;
        int relaying = 3;
        grown.createGroup("g2", 1, member);
        Certified operator = Certified.issue(grown, "operator");
        Certified kept = Certified.issue(grown, "kept");
        Certified revoked = Certified.issue(grown, "revoked");
        operator.lattice("tenant create acme --group=g2 --identity=kept --identity=revoked")
                .orThrow();
        revoked.put(relaying, "secret");
        grown.await("the member knows the tenant", () -> revoked.get(member).equals("secret"));

        grown.openAtNextStart();
        cluster.takeDown(member);
        cluster.takeDown(relaying);
        Command.Result untold = operator.lattice("tenant set acme --identity=kept");
        assertThat(untold.exit()).isEqualTo(1);
        assertThat(untold.err())
                .contains(cluster.node(member).name(), "Group g2 could not enforce it");
        grown.await("a member knows the change", () -> revoked.get(1).equals(DENIED));
        cluster.takeDown(0);
        cluster.startNode(member);
        cluster.startNode(relaying);

        grown.await(
                "g2 serves",
                () -> kept.get(member).equals("secret") && kept.get(relaying).equals("secret"));
        assertThat(revoked.get(member)).isEqualTo(DENIED);
        assertThat(revoked.get(relaying)).isIn(DENIED, "UNAVAILABLE");

        cluster.startNode(0);
        cluster.awaitReady(0);
        grown.await(
                "the command succeeds",
                () -> operator.lattice("tenant set acme --identity=kept").exit() == 0);
    }

    @Test
    void aReplacedDiskLearnsWhatAConfigurationFileOnceListed() throws IOException {
        // The tenant also lists the nodes' identities, which must not keep them apart.
        LatticeKind kind =
                new LatticeKind(
                        LatticeKind.CLOSED
                                + "[tenants.tenant.acme]\nidentities = [\"server\", \"host0\", \"host1\", \"host2\", \"former\"]");
        GrownCluster grown =
                GrownCluster.start(
                        CLUSTERS, TestCluster.Plan.secure(kind, 3, CLUSTERS.directory("files")), 3);
        TestCluster cluster = grown.cluster();
        Certified former = Certified.issue(grown, "former");
        former.put(0, "secret");

        cluster.takeAllDown();
        cluster.wipe(2);
        for (int node = 0; node < cluster.size(); node++) {
            cluster.tls()
                    .issueClient("host" + node, "DNS:localhost,IP:" + cluster.node(node).host());
            Path config = cluster.node(node).config();
            Files.writeString(
                    config,
                    Files.readString(config)
                            .replace("/server.", "/host" + node + ".")
                            .replace("\"former\"", "\"next\""));
            cluster.startNode(node);
        }
        cluster.awaitReady();

        assertThat(former.get(0)).isEqualTo(DENIED);
        grown.await(
                "the new disk has the revocation",
                () ->
                        Etcdctl.of(cluster, 2)
                                .run(former.presenting("get key"))
                                .err()
                                .contains("has been revoked"));
        Path catalog = cluster.node(2).directory().resolve("data/CATALOG");
        grown.await("the catalog has the revocation", () -> Files.exists(catalog));
        assertThat(Files.readString(catalog, StandardCharsets.ISO_8859_1))
                .contains("former")
                .doesNotContain("tenants/");
    }
}
