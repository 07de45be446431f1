package io.lattice.it.tenant;

import static io.lattice.it.GrownCluster.everything;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.it.manifest.ControlPlane;
import io.lattice.proto.admin.CreateTenantRequest;
import io.lattice.proto.admin.TenantStatus;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.manifest.TenantDocument;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Moves and changes of nodes on groups of three, with mutual TLS and with kills.
@Tag("faults")
class GrowingClusterTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final int LARGE_KEYS = 40;

    /// Gives a tenant enough data that its copy takes a while.
    private static void fill(GrownCluster grown, String tenant) {
        for (int i = 0; i < LARGE_KEYS; i++) {
            grown.put(0, tenant, "large" + i, "v".repeat(1 << 20));
        }
    }

    private static int leaderOf(GrownCluster grown, String group) {
        String leader =
                grown.describe().getGroupsList().stream()
                        .filter(it -> it.getName().equals(group))
                        .findAny()
                        .orElseThrow()
                        .getLeader();
        return Integer.parseInt(leader.substring(1)) - 1;
    }

    @Test
    @OwnProcesses
    void aMoveSurvivesTheLossOfEitherLeaderAndANodeIsEmptied() {
        GrownCluster grown = GrownCluster.start(CLUSTERS, "kills", 1, 5, "");
        TestCluster cluster = grown.cluster();
        grown.createGroup("g2", 1, 2, 3);
        grown.createGroup("g3", 2, 3, 4);
        grown.createTenant("acme", "g2");
        fill(grown, "acme");
        RangeResponse before = grown.kv(0, "acme").range(everything().setKeysOnly(true).build());

        for (String target : List.of("g3", "g2")) {
            // The source's leader dies during the first move, and the target's during the second.
            int victim = leaderOf(grown, "g2");
            grown.startMove("acme", target);
            cluster.kill(victim);
            grown.awaitMove("acme", target);
            cluster.startNode(victim);
            cluster.awaitReady(victim);
            grown.awaitGroups();
        }
        grown.await(
                "all nodes are reachable",
                () ->
                        grown.describe().getNodesList().stream()
                                .allMatch(node -> node.getReachable()));
        assertThat(grown.lattice("node", "remove", "n3").orThrow().out())
                .contains("node n3 is removed");
        cluster.kill(2);
        cluster.kill(3);

        assertThat(grown.describe().getNodesList())
                .extracting(node -> node.getId())
                .containsExactly("n1", "n2", "n4", "n5");
        grown.awaitGroups();
        grown.await(
                "acme is served",
                () ->
                        grown.kv(0, "acme")
                                .range(everything().setKeysOnly(true).build())
                                .getKvsList()
                                .equals(before.getKvsList()));
        cluster.close();
    }

    @Test
    @OwnProcesses(nodes = 1)
    void aCancelledMoveLeavesTheTenantAndItsCopyIsErased() {
        GrownCluster grown = GrownCluster.start(CLUSTERS, "cancel", 1, 2, "");
        grown.createGroup("g2", 1);
        grown.createTenant("acme", "g1");
        fill(grown, "acme");
        grown.startMove("acme", "g2");
        grown.await(
                "the copy has begun",
                () ->
                        grown.show("acme").getCopiedBytes() > 0
                                || grown.show("acme").getDocument().getMoveTo().isEmpty());
        grown.cluster().pause(1);
        boolean running = !grown.show("acme").getDocument().getMoveTo().isEmpty();
        assertThat(running).as("40 MB take longer to copy than a poll").isTrue();

        assertThatThrownBy(() -> grown.startMove("acme", "g1"))
                .hasMessageContaining("is already moving to group");
        assertThat(grown.lattice("tenant", "move", "acme", "--cancel").orThrow().out())
                .contains("stays in group g1");
        grown.put(0, "acme", "k", "v");
        grown.cluster().resume(1);

        assertThat(grown.show("acme").getDocument().getMoveFailure()).isEqualTo("it was cancelled");
        grown.await(
                "g2 has erased the copy",
                () -> grown.describe().getGroups(1).getStoredBytes() <= 20 << 10);
        grown.move("acme", "g2");
        assertThat(grown.kv(1, "acme").range(everything().setCountOnly(true).build()).getCount())
                .isEqualTo(LARGE_KEYS + 1);
        grown.cluster().close();
    }

    @Test
    void aMoveOntoAGroupWithoutRoomIsRefused() throws IOException {
        String data =
                Files.createDirectories(CLUSTERS.directory("room").resolve("n2/data")).toString();
        Command.run(
                        GrownCluster.LIMIT,
                        List.of("mount", "-t", "tmpfs", "-o", "size=200m", "none", data))
                .orThrow();
        try {
            GrownCluster grown = GrownCluster.start(CLUSTERS, "room", 1, 2, "");
            grown.createGroup("g2", 1);
            grown.createTenant("acme", "g1");
            TenantDocument before = grown.show("acme").getDocument();

            assertThatThrownBy(() -> grown.startMove("acme", "g2"))
                    .hasMessageContainingAll(
                            "not enough disk space in group g2: node n2 has", "bytes free");
            assertThat(grown.show("acme").getDocument()).isEqualTo(before);
            grown.cluster().close();
        } finally {
            Command.run(GrownCluster.LIMIT, List.of("umount", "-l", data)).orThrow();
        }
    }

    @Test
    void aCertificateChoosesItsTenantAndItsUserThroughARelayAndTenantsAreBalancedAutomatically() {
        TestCluster.Plan plan =
                TestCluster.Plan.secure(
                        LatticeKind.growing(
                                1, LatticeKind.CLOSED + "[placement]\nautomatic = true\n"),
                        2,
                        CLUSTERS.directory("secure"));
        GrownCluster grown = GrownCluster.start(CLUSTERS, plan, 1);
        TestCertificates tls = grown.cluster().tls();
        tls.issueClient("root", "DNS:root.example.com");
        CreateTenantRequest.Builder create = CreateTenantRequest.newBuilder().setName("acme");
        create.getSettingsBuilder().getIdentitiesBuilder().addCertificates("root");
        grown.admin(1).createTenant(create.build());
        Etcdctl admin = Etcdctl.of(grown.cluster(), 1);
        String[] asRoot = {
            "--cert=" + tls.folder().resolve("root.crt"),
            "--key=" + tls.folder().resolve("root.key")
        };
        Function<String, Command.Result> acme =
                words ->
                        admin.run(
                                Stream.concat(Stream.of(words.split(" ")), Stream.of(asRoot))
                                        .toArray(String[]::new));
        for (String words :
                List.of(
                        "user add root:secret",
                        "user grant-role root root",
                        "auth enable",
                        "put k v")) {
            acme.apply(words).orThrow();
        }

        grown.createGroup("g2", 1);

        grown.await(
                "acme has moved by itself",
                () -> grown.show("acme").getDocument().getGroup().equals("g2"));
        assertThat(acme.apply("get k --print-value-only").orThrow().out()).isEqualTo("v\n");
        assertThat(admin.run("get", "k").orThrow().out()).isEmpty();
        grown.cluster().close();
    }

    @Test
    void theCommandsWorkThroughAControlPlane() {
        ControlPlane manifest = CLUSTERS.controlPlane();
        TestCluster cluster =
                CLUSTERS.prepare(
                        TestCluster.Plan.plain(
                                LatticeKind.placed(manifest.section()),
                                1,
                                CLUSTERS.directory("placed")));
        manifest.putGroup("g1", cluster, 0);
        manifest.putTenant("default", "g1");
        cluster.startAll();
        GrownCluster grown = new GrownCluster(cluster);
        grown.awaitGroups();
        String controlPlane = "--endpoints=" + manifest.etcd().clientUrl(0);

        grown.createGroup("g2", 0);
        grown.createTenant("acme", "g1");
        grown.put(0, "acme", "k", "v");
        grown.move("acme", "g2");

        assertThat(grown.get(0, "acme", "k")).isEqualTo("v");
        List<String> show = new ArrayList<>(Tools.lattice());
        show.addAll(List.of("cp", "show", controlPlane));
        assertThat(Command.run(GrownCluster.LIMIT, show).orThrow().out())
                .contains("\"acme\"", "\"group\": \"g2\"", "\"since\"");

        // A wrong edit names a group that never had the tenant, which must not show an empty store.
        grown.createGroup("g3", 0);
        Etcdctl.of(manifest.etcd(), 0)
                .run(
                        "put",
                        "/clustor/v1/tenants/acme",
                        "{\"routingEpoch\": 99, \"since\": 99, \"group\": \"g3\"}")
                .orThrow();
        grown.await(
                "the tenant is refused",
                () ->
                        String.valueOf(catchThrowable(() -> grown.get(0, "acme", "k")))
                                .contains("is in group g3"));
        assertThat(grown.show("acme").getState()).isEqualTo(TenantStatus.State.MISSING);
        cluster.close();
    }

    @Test
    @OwnProcesses
    void aClusterThatHasLostEveryDiskIsRestoredWithItsCatalog() {
        Path backup = CLUSTERS.directory("lost-backup");
        GrownCluster grown =
                GrownCluster.start(
                        CLUSTERS,
                        "lost",
                        1,
                        2,
                        "[backup]\nto = \"%s\"\ninterval = \"1s\"\n".formatted(backup));
        TestCluster cluster = grown.cluster();
        grown.createGroup("g2", 1);
        grown.createTenant("acme", "g1");
        grown.createTenant("unused", "g2");
        grown.put(0, "acme", "k", "v");
        grown.lattice("backup", "now").orThrow();
        grown.move("acme", "g2");
        grown.lattice("backup", "now").orThrow();

        cluster.killAll();
        for (int node = 0; node < 2; node++) {
            cluster.wipe(node);
            List<String> restore = new ArrayList<>(Tools.lattice());
            restore.addAll(
                    List.of(
                            "backup",
                            "restore",
                            "--from=" + backup,
                            node == 0 ? "--group=g1,g2" : "--group=g2",
                            "--data-dir=" + cluster.node(node).directory().resolve("data")));
            Command.run(GrownCluster.LIMIT, restore).orThrow();
        }
        Path spare = cluster.node(0).directory().resolve("data/restored-g2.group");
        assertThat(spare).exists();
        cluster.startAll();

        grown.await("acme is served", () -> grown.get(0, "acme", "k").equals("v"));
        grown.await(
                "the saved empty tenant is served", () -> grown.get(0, "unused", "k").isEmpty());
        assertThat(grown.put(0, "unused", "k", "v")).isEqualTo(2);
        grown.await("the node outside g2 deletes its copy", () -> !Files.exists(spare));
        cluster.close();
    }
}
