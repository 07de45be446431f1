package io.lattice.it.tenant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.StatusRuntimeException;
import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.it.manifest.ControlPlane;
import io.lattice.proto.admin.NodeStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// A cluster with `g1` on its first node and `g2` on its second meets its copies and its own past.
@Tag("faults")
class ClusterLivesTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private Path backup;
    private GrownCluster grown;
    private TestCluster nodes;

    private void start(String name) {
        backup = CLUSTERS.directory(name + "-backup").toAbsolutePath();
        grown =
                GrownCluster.start(
                        CLUSTERS, name, 1, 2, "[backup]\nto = \"%s\"\n".formatted(backup));
        nodes = grown.cluster();
        grown.createGroup("g2", 1);
        grown.createTenant("acme", "g2");
        grown.put(0, "acme", "key", "original");
        grown.lattice("backup", "now").orThrow();
    }

    private static Path data(TestCluster cluster, int node) {
        return cluster.node(node).directory().resolve("data");
    }

    private void restore(Path directory, String option) {
        List<String> command = new ArrayList<>(Tools.lattice());
        command.addAll(
                List.of(
                        "backup",
                        "restore",
                        "--from=" + backup,
                        "--data-dir=" + directory,
                        option));
        Command.run(GrownCluster.LIMIT, command).orThrow();
    }

    private static GrownCluster prepare(String name, LatticeKind kind) {
        return new GrownCluster(
                CLUSTERS.prepare(TestCluster.Plan.plain(kind, 2, CLUSTERS.directory(name))));
    }

    private static void awaitValue(GrownCluster cluster, int node, String tenant, String value) {
        cluster.await(
                tenant + " has " + value, () -> cluster.get(node, tenant, "key").equals(value));
    }

    private static void awaitLog(GrownCluster cluster, int node, String text) {
        cluster.await(
                "the log says " + text,
                () -> cluster.cluster().process(node).sharedLogText().contains(text));
    }

    private void rebuildAsAdvised() {
        grown.await(
                "the conflict is reported",
                () ->
                        grown.lattice("status", "--json")
                                .out()
                                .contains("lattice catalog rebuild --from-node n2"));
        assertThatThrownBy(() -> grown.createTenant("early", "g1"))
                .hasMessageContaining("lattice catalog rebuild");
        assertThat(grown.lattice("catalog", "rebuild", "--from-node=n9", "--yes").err())
                .contains("nodes with a conflicting catalog, [n2]");
        assertThat(grown.lattice("catalog", "rebuild", "--from-node=n2", "--yes").orThrow().out())
                .contains("/clustor/v1/tenants/");
    }

    @Test
    void aCopyNeitherCallsNorJoinsItsOriginal() throws IOException {
        start("copied");
        GrownCluster copy = prepare("copy", LatticeKind.growing(1, ""));
        TestCluster drill = copy.cluster();
        restore(data(drill, 0), "--group=g1");
        restore(data(drill, 1), "--group=g2");
        Path config = drill.node(1).config();
        Files.writeString(
                config,
                Files.readString(config)
                        .replace(":" + drill.node(0).raftPort(), ":" + nodes.node(0).raftPort()));

        drill.startNode(0);
        drill.startNode(1);
        drill.awaitReady(0);

        awaitLog(copy, 1, "another process responds at");
        assertThatThrownBy(() -> copy.put(0, "acme", "key", "drill"))
                .hasMessageContaining("reaches no member");
        assertThat(copy.describe().getNodesList())
                .extracting(NodeStatus::getReachable)
                .containsExactly(true, false);
        assertThat(grown.get(0, "acme", "key")).isEqualTo("original");

        drill.takeAllDown();
        drill.wipe(0);
        restore(data(drill, 0), "--single-group");
        drill.startNode(0);

        awaitValue(copy, 0, "acme", "original");
        copy.put(0, "acme", "key", "drill");
        assertThat(copy.describe().getNodesCount()).isOne();
        assertThat(grown.get(0, "acme", "key")).isEqualTo("original");
    }

    @Test
    void aWholeRestoreServesItsFirstGroupWithoutTheOthers() {
        start("whole");
        grown.put(0, "default", "key", "first");
        grown.lattice("backup", "now").orThrow();
        nodes.takeAllDown();
        nodes.wipe(0);

        restore(data(nodes, 0), "--at=now");
        nodes.startNode(0);

        awaitValue(grown, 0, "default", "first");
    }

    @Test
    void aCloneAndANodeWithABorrowedAddressWait() throws IOException {
        start("cloned");
        GrownCluster copy = prepare("clone", LatticeKind.growing(1, ""));
        TestCluster drill = copy.cluster();
        nodes.takeAllDown();
        for (String name : List.of("data", "wal")) {
            Command.run(
                            GrownCluster.LIMIT,
                            List.of(
                                    "cp",
                                    "-a",
                                    nodes.node(0).directory().resolve(name).toString(),
                                    drill.node(0).directory().toString()))
                    .orThrow();
        }
        nodes.startAll();
        drill.startNode(0);
        awaitLog(copy, 0, "a copy of those of node n1, which is still running");
        drill.takeDown(0);

        nodes.takeDown(1);
        restore(data(drill, 1), "--group=g2");
        Path config = drill.node(1).config();
        Files.writeString(
                config,
                Files.readString(config)
                        .replace(":" + drill.node(0).raftPort(), ":" + nodes.node(0).raftPort())
                        .replaceFirst(
                                "(raft_address = .*):\\d+", "$1:" + nodes.node(1).raftPort()));
        drill.startNode(1);
        awaitLog(copy, 1, "the other nodes cannot reach");
    }

    @Test
    @OwnProcesses(nodes = 0)
    void survivorsTakeAnOlderCatalogThatTheOperatorKeeps() throws IOException {
        start("kept");
        Path earlier = CLUSTERS.directory("kept-earlier");
        restore(earlier, "--group=g1");
        grown.createTenant("later", "g2");
        grown.put(1, "later", "key", "kept");
        nodes.takeDown(0);
        nodes.wipe(0);
        Files.move(earlier, data(nodes, 0));
        nodes.startNode(0);
        nodes.awaitReady(0);
        awaitLog(grown, 0, "keeps using its copy");

        List<String> throughFirst = new ArrayList<>(Tools.lattice());
        throughFirst.addAll(List.of("backup", "now", "--endpoints=" + nodes.clientUrl(0)));
        assertThat(Command.run(GrownCluster.LIMIT, throughFirst).err())
                .containsPattern("_catalog.* were not backed up");
        assertThat(grown.lattice("catalog", "rebuild", "--keep", "--yes").orThrow().out())
                .contains("/clustor/v1/tenants/later");

        awaitValue(grown, 0, "acme", "original");
        grown.lattice("tenant", "create", "later", "--keep-data").orThrow();
        awaitValue(grown, 0, "later", "kept");
        grown.await("the backup continues", () -> grown.lattice("backup", "now").exit() == 0);
    }

    @Test
    @OwnProcesses(nodes = 1)
    void survivorsFollowARestoredFirstGroupButNotAnEmptyOne() {
        start("emptied");
        nodes.takeDown(0);
        nodes.wipe(0);
        restore(data(nodes, 0), "--group=g1");
        nodes.startNode(0);
        awaitValue(grown, 0, "acme", "original");

        nodes.takeAllDown();
        nodes.wipe(0);
        nodes.startAnew(0);
        nodes.startNode(1);

        awaitLog(grown, 1, "keeps using its copy");
        awaitValue(grown, 1, "acme", "original");
        rebuildAsAdvised();
        awaitValue(grown, 0, "acme", "original");
        grown.createTenant("later", "g2");
    }

    @Test
    @OwnProcesses(nodes = 0)
    void aFirstGroupFromBeforeAMoveDoesNotServeItsOldCopy() throws IOException {
        start("moved");
        grown.createTenant("mover", "g1");
        grown.put(0, "mover", "key", "before");
        grown.lattice("backup", "now").orThrow();
        Path earlier = CLUSTERS.directory("earlier");
        restore(earlier, "--group=g1");
        grown.move("mover", "g2");
        grown.put(1, "mover", "key", "after");

        nodes.takeDown(0);
        nodes.wipe(0);
        Files.move(earlier, data(nodes, 0));
        nodes.startNode(0);
        nodes.awaitReady(0);

        awaitLog(grown, 0, "keeps using its copy");
        assertThatThrownBy(() -> grown.get(0, "mover", "key"))
                .isInstanceOf(StatusRuntimeException.class);
        assertThat(grown.get(1, "mover", "key")).isEqualTo("after");
        rebuildAsAdvised();
        awaitValue(grown, 0, "mover", "after");
    }

    @Test
    void aCopysControlPlaneCannotPointItAtTheOriginal() {
        ControlPlane plane = CLUSTERS.controlPlane();
        ControlPlane copied = new ControlPlane(CLUSTERS.plain("copied-cp", new EtcdKind(false), 1));
        GrownCluster original =
                prepare("placed", new LatticeKind(plane.section(), null, null, true, 1));
        GrownCluster copy =
                prepare("placed-copy", new LatticeKind(copied.section(), null, null, true, 1));
        plane.putGroup("g2", original.cluster(), 1);
        copied.putGroup("g2", copy.cluster(), 1);
        for (ControlPlane each : List.of(plane, copied)) {
            each.putGroup("g1", original.cluster(), 0);
            each.putTenant("default", "g1");
            each.putTenant("acme", "g2");
        }
        original.cluster().startAll();
        original.put(1, "default", "key", "original");

        copy.cluster().startNode(1);
        awaitValue(copy, 1, "acme", "");

        assertThatThrownBy(() -> copy.put(1, "default", "key", "drill"))
                .hasMessageContaining("reaches no member");
        assertThat(original.get(0, "default", "key")).isEqualTo("original");
    }
}
