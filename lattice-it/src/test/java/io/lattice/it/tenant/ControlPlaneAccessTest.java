package io.lattice.it.tenant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.manifest.ControlPlane;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Access under a control plane. Each node calls the others with a certificate that is valid for no node's host.
@Tag("faults")
class ControlPlaneAccessTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final String DENIED = "PERMISSION_DENIED";

    private ControlPlane manifest;
    private TestCluster cluster;
    private GrownCluster grown;
    private Certified operator;
    private Certified kept;
    private Certified revoked;

    @Test
    void aClosedClusterKeepsItsRevocations() throws IOException {
        start();
        close();
        aBlockIsStoredInTheControlPlane();
        aMemberThatMissesARevocationIsFencedOff();
        aControlPlaneThatGoesBackIsRefused();
    }

    /// The nodes have no `control_plane.tls_*`, as in the deployment guide's minimal configuration.
    @Test
    void identitiesNeedAControlPlaneThatKeepsTheTenantsOut() throws IOException {
        TestCluster plane = CLUSTERS.secure("exposed", new EtcdKind(false), 1);
        manifest = new ControlPlane(plane);
        cluster =
                CLUSTERS.prepare(
                        TestCluster.Plan.secure(
                                LatticeKind.placed(manifest.section() + LatticeKind.CLOSED),
                                1,
                                CLUSTERS.directory("sharing")));
        grown = new GrownCluster(cluster);
        Files.writeString(
                cluster.tls().ca(), Files.readString(plane.tls().ca()), StandardOpenOption.APPEND);
        plane.takeDown(0);
        Files.copy(cluster.tls().ca(), plane.tls().ca(), StandardCopyOption.REPLACE_EXISTING);
        plane.startAll();
        manifest.putGroup("g1", cluster, 0);
        manifest.putTenant("default", "g1");
        manifest.putTenant("earlier", "g1", "earlier");
        cluster.startAll();
        grown.awaitGroups();

        assertThat(grown.lattice("tenant", "create", "acme", "--identity=acme").err())
                .contains("any client could edit the manifest");
        assertThat(grown.lattice("status").out()).contains("any client could edit the manifest");

        for (String words :
                List.of(
                        "user add root:secret",
                        "user add server --no-password",
                        "user grant-role root root",
                        "user grant-role server root",
                        "auth enable")) {
            Etcdctl.of(plane, 0).run(words.split(" ")).orThrow();
        }

        grown.lattice("tenant", "create", "acme", "--identity=acme").orThrow();
        assertThat(grown.lattice("status").out()).doesNotContain("edit the manifest");
    }

    private void start() throws IOException {
        manifest = CLUSTERS.controlPlane();
        cluster =
                CLUSTERS.prepare(
                        TestCluster.Plan.secure(
                                LatticeKind.placed(manifest.section()),
                                3,
                                CLUSTERS.directory("placed")));
        grown = new GrownCluster(cluster);
        operator = Certified.issue(grown, "operator");
        kept = Certified.issue(grown, "kept");
        revoked = Certified.issue(grown, "revoked");
        for (int node = 0; node < cluster.size(); node++) {
            cluster.tls().issueClient("caller" + node, "DNS:caller.example.com");
            configure(
                    node,
                    "[cluster]",
                    "[cluster]\ncaller_chain_path = \"%s.crt\"\ncaller_key_path = \"%1$s.key\""
                            .formatted(cluster.tls().folder().resolve("caller" + node)));
        }
        configure(0, "[paths]", "[admin]\nidentities = [\"operator\"]\n[paths]");
        putFirstDocuments();
        cluster.startAll();
        revoked.put(2, "before");
    }

    private void configure(int node, String text, String replacement) throws IOException {
        Path config = cluster.node(node).config();
        Files.writeString(config, Files.readString(config).replace(text, replacement));
    }

    private void putFirstDocuments() {
        manifest.putGroup("g1", cluster, 0, 1, 2);
        manifest.putTenant("acme", "g1", "kept", "revoked", "caller0", "caller1");
        manifest.putTenant("default", "g1");
    }

    private void close() {
        Certified stranger = Certified.issue(grown, "stranger");
        assertThat(stranger.get(2)).isEmpty();
        assertThat(Etcdctl.of(cluster, 2).run(stranger.presenting("member remove 1")).err())
                .contains("is not an administrator");

        grown.await(
                "the cluster is closed",
                () -> operator.lattice("cluster close --admin=operator,client").exit() == 0);

        assertThat(stranger.get(2)).isEqualTo(DENIED);
        assertThat(operator.lattice("tenant set acme --identity=caller2").err())
                .contains("because a node's certificate has it");
    }

    private void aBlockIsStoredInTheControlPlane() {
        assertThat(kept.get(1)).isEqualTo("before");

        operator.lattice("client block kept at 127.0.0.1").orThrow();
        String whileBlocked = kept.get(2);
        operator.lattice("client lift kept at 127.0.0.1").orThrow();

        assertThat(List.of(whileBlocked, kept.get(2))).containsExactly(DENIED, "before");
    }

    private void aMemberThatMissesARevocationIsFencedOff() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            cluster.takeDown(2);
            configure(2, manifest.etcd().clientUrl(0), "http://127.0.0.1:" + silent.getLocalPort());
            cluster.startNode(2);
            grown.await("the member serves by its copy", () -> revoked.get(2).equals("before"));

            operator.lattice("tenant set acme --identity=kept").orThrow();
            kept.put(0, "after");

            assertThatThrownBy(() -> revoked.put(2, "stolen")).hasMessageContaining("UNAVAILABLE");
            assertThat(revoked.get(2)).isEqualTo("UNAVAILABLE");
            cluster.takeDown(2);
        }
        grown.await("the others serve", () -> kept.get(1).equals("after"));
        operator.lattice("cluster close --admin=operator,client").orThrow();
        assertThat(operator.get(1)).isEmpty();
    }

    private void aControlPlaneThatGoesBackIsRefused() {
        manifest.etcd().kill(0);
        TestCluster.deleteTree(manifest.etcd().node(0).directory().resolve("data"));
        manifest.etcd().startAll();
        putFirstDocuments();

        grown.await(
                "the node refuses it",
                () ->
                        cluster.process(0)
                                .logTail(1000)
                                .contains("revoked] again. Store the document without them"));
        assertThat(revoked.get(0)).isEqualTo(DENIED);
    }
}
