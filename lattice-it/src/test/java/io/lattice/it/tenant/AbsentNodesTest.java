package io.lattice.it.tenant;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.manifest.ControlPlane;
import io.lattice.proto.admin.NodeStatus;
import io.lattice.proto.admin.RemoveNodeRequest;
import io.lattice.proto.manifest.TenantDocument;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Balancing and the removal of nodes go on while the manifest names nodes that never start.
@Tag("faults")
class AbsentNodesTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private ControlPlane manifest;

    /// Prepares five nodes, and starts n1, which is the first group on its own.
    private GrownCluster start(String name, String extra) throws IOException {
        manifest = new ControlPlane(CLUSTERS.plain(name + "-cp", new EtcdKind(false), 1));
        TestCluster cluster =
                CLUSTERS.prepare(
                        TestCluster.Plan.plain(
                                LatticeKind.placed(manifest.section() + extra),
                                5,
                                CLUSTERS.directory(name)));
        for (int node = 0; node < cluster.size(); node++) {
            // The groups have different majorities.
            Path config = cluster.node(node).config();
            Files.writeString(config, Files.readString(config).replace("quorum_size = 3", ""));
        }
        manifest.putGroup("g1", cluster, 0);
        manifest.putTenant("default", "g1");
        cluster.startNode(0);
        GrownCluster grown = new GrownCluster(cluster);
        grown.awaitGroups();
        return grown;
    }

    private void startGroup(String name, TestCluster cluster, int node) {
        manifest.putGroup(name, cluster, node);
        cluster.startNode(node);
    }

    private static boolean isRemoved(GrownCluster grown, String node) {
        return grown.admin(0)
                .removeNode(RemoveNodeRequest.newBuilder().setId(node).build())
                .getWaitingFor()
                .isEmpty();
    }

    @Test
    void twoAbsentNodesOfOneGroupAreRemovedTogether() throws IOException {
        GrownCluster grown = start("removal", "");
        TestCluster cluster = grown.cluster();
        startGroup("g2", cluster, 1);
        startGroup("g3", cluster, 2);
        grown.awaitGroups();
        grown.put(0, "default", "k", "v");
        manifest.putGroup("g1", cluster, 0, 3, 4);

        Set<String> leaving = new TreeSet<>(List.of("n4", "n5"));
        grown.await(
                "n4 and n5 are removed",
                () -> {
                    leaving.removeIf(node -> isRemoved(grown, node));
                    return leaving.isEmpty();
                });

        grown.awaitGroups();
        assertThat(grown.describe().getNodesList())
                .extracting(NodeStatus::getId)
                .containsExactly("n1", "n2", "n3");
        cluster.takeDown(0);
        grown.await("n2 and n3 serve g1", () -> grown.get(1, "default", "k").equals("v"));
        cluster.close();
    }

    @Test
    void aMoveToAnAbsentGroupDoesNotStopTheBalancing() throws IOException {
        GrownCluster grown = start("balancing", "[placement]\nautomatic = true\n");
        List<String> others = List.of("a", "b", "c");
        others.forEach(name -> grown.createTenant(name, "g1"));
        grown.createTenant("stuck", "g1");
        TenantDocument stuck = grown.show("stuck").getDocument();
        manifest.putGroup("g3", grown.cluster(), 4);
        manifest.putTenant(
                "stuck",
                stuck.toBuilder()
                        .setMoveTo("g3")
                        .setMoveEpoch(stuck.getRoutingEpoch() + 1)
                        .build());

        startGroup("g2", grown.cluster(), 1);

        grown.await(
                "a tenant has moved to g2",
                () ->
                        others.stream()
                                .anyMatch(it ->
                                        grown.show(it).getDocument().getGroup().equals("g2")));
        assertThat(grown.show("stuck").getDocument().getMoveTo()).isEqualTo("g3");
        grown.cluster().close();
    }
}
