package io.lattice.it.sick;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.Http;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.proto.admin.UpdateGroupRequest;
import io.lattice.proto.etcdserverpb.DefragmentRequest;
import io.lattice.proto.etcdserverpb.MemberRemoveRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.SnapshotRequest;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Real nodes with a flipped bit in their stores, as clients and operators see them.
@Tag("faults")
@OwnProcesses(nodes = 0)
class DamagedNodeTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final String REFUSED =
            "UNAVAILABLE: lattice: the store of this member is damaged. Use another endpoint.";

    /// The members compare their data often, which must raise no alarm.
    private static final String SETTINGS =
            """
            [raft]
            election_timeout_min_ms = 1500
            election_timeout_max_ms = 2500
            corruption_check_interval_ms = 300
            """;

    private static final String WITHOUT_REPAIR = SETTINGS + "self_repair = false\n";

    private TestCluster cluster;

    @Test
    void aRepairLeavesAWarningAndASecondDamageAsksForANewDisk() throws IOException {
        cluster = CLUSTERS.plain("repaired", new LatticeKind(SETTINGS), 3);
        int healthy = cluster.makeLeader(1);
        put(0, "key");
        Path database = damage(0).getParent();
        cluster.kill(0);
        put(healthy, "key");

        cluster.startNode(0);

        awaitMetric(0, "lattice_store_repairs_total 1");
        Await.until(
                "the cluster is healthy", LIMIT, () -> !status().contains("PROBLEM"), this::status);
        assertThat(status()).contains("Node n1 repaired its damaged store of group g1");
        assertThat(cluster.process(0).logText()).contains("has repaired its store");

        Path manifest = StoreFile.MANIFEST.flipIn(database);

        awaitNamed(0, manifest);
        awaitMetric(healthy, "lattice_stores_damaged_again{member=\"n1\"} 1");
        assertThat(status()).contains("It does not repair itself again", "Replace the disk.");
    }

    @Test
    void aStartSurvivesDamageInTheCatalogAndKeepsNothingOfAnErasedTenant() throws IOException {
        String backup = "[backup]\nto = \"%s\"\n".formatted(CLUSTERS.directory("saved-catalog"));
        GrownCluster grown = GrownCluster.start(CLUSTERS, "catalog", 3, 3, SETTINGS + backup);
        cluster = grown.cluster();
        cluster.makeLeader(1);
        grown.createTenant("shop", "g1");
        grown.createTenant("gone", "g1");
        grown.put(0, "gone", "key", "secret");
        put(0, "key");
        Path evidence = damage(0).getParent().resolveSibling("repaired");
        cluster.kill(0);
        grown.lattice("tenant", "suspend", "gone").orThrow();
        grown.lattice("tenant", "erase", "gone", "--yes").orThrow();

        cluster.startNode(0);

        awaitMetric(0, "lattice_store_repairs_total 1");
        cluster.awaitReady(0);
        grown.put(0, "shop", "key", "value");
        Await.until(
                "the damaged table is deleted",
                LIMIT,
                () -> List.of(evidence.toFile().list()).equals(List.of("finding.txt")),
                cluster::logTails);
    }

    @Test
    void withoutSelfRepairDamagedMembersAreNamedAndStayDamaged() throws IOException {
        cluster = CLUSTERS.plain("three", new LatticeKind(WITHOUT_REPAIR), 3);
        int leader = cluster.makeLeader(0);
        put(leader, "key");

        awaitNamed(leader, damage(leader));
        awaitRelaying(leader);
        assertThat(cluster.awaitLeader()).isNotEqualTo(leader);
        assertUnhealthyButAlive(leader);
        put(leader, "relayed");
        assertThat(okToStop("n1").orThrow().out()).contains("Node n1 can be stopped.");
        Command.Result refused = okToStop("n2");
        assertThat(refused.exit()).isEqualTo(1);
        assertThat(refused.out()).contains("would keep only 1: n1 has a damaged store");
        String advice =
                Command.lattice(LIMIT, List.of("recover", "--config=" + cluster.node(1).config()))
                        .orThrow()
                        .out();
        assertThat(advice)
                .contains("has a damaged store, and a log up to entry", "--without n1")
                .doesNotContain("Choice");

        cluster.kill(leader);
        cluster.startNode(leader);
        awaitRelaying(leader);
        assertUnhealthyButAlive(leader);
        replaceData(leader);

        cluster.makeLeader(2);
        int follower = 0;
        int healthy = 1;
        Path table = damage(follower);
        awaitNamed(follower, table);
        // Without its caches, the follower has to read the damaged block to apply the put.
        cluster.kill(follower);
        put(healthy, "key");
        cluster.startNode(follower);

        assertThat(cluster.process(follower).awaitExit(LIMIT)).isEqualTo(70);
        assertThat(cluster.process(follower).logText())
                .contains("can't be applied: " + table + " is damaged");
        assertThat(status()).contains(finding(follower, table), "docs/replace-a-disk.md");
        assertThat(Http.get(cluster.clientUrl(healthy) + "/metrics").body())
                .contains("lattice_damaged_stores{member=\"n%d\"} 1".formatted(follower + 1));
        put(healthy, "later");
        replaceData(follower);
    }

    @Test
    void aSingleNodeServesOnlyTheKeysThatAreIntact() throws IOException {
        cluster = CLUSTERS.plain("one", new LatticeKind(WITHOUT_REPAIR), 1);
        put(0, "key");
        Path table = damage(0);
        put(0, "other");
        cluster.terminate(0);

        cluster.startNode(0);
        awaitNamed(0, table);

        assertThat(status())
                .contains("`etcdctl snapshot save` before you stop it", "restore a backup");
        assertUnhealthyButAlive(0);
        assertThat(get(0, "other").getCount()).isEqualTo(1);
        assertThatThrownBy(() -> get(0, "key")).hasMessage(REFUSED);
        assertThatThrownBy(() -> put(0, "other")).hasMessage(REFUSED);

        cluster.kill(0);
        Path current = StoreFile.CURRENT.flipIn(table.getParent());
        cluster.startNode(0);

        assertThat(cluster.process(0).awaitExit(LIMIT)).isNotZero();
        assertThat(cluster.process(0).logText().lines().toList().getLast())
                .contains(current + " is damaged", "raft.self_repair is off", "lattice recover");

        String config = "--config=" + cluster.node(0).config();
        assertThat(Command.lattice(LIMIT, List.of("recover", config)).orThrow().out())
                .contains(current + " is damaged", "Force group g1 from the copy on n1");
        Command.lattice(LIMIT, List.of("force", config)).orThrow();
        cluster.startAll();
        assertThat(get(0, "key").getCount()).isEqualTo(1);
        assertThat(get(0, "other").getCount()).isEqualTo(1);
    }

    @Test
    void ofTwoVotersTheIntactOneStaysAndTheAdviceDependsOnWhetherTheOtherRuns() throws IOException {
        String unchecked = WITHOUT_REPAIR + "[admin]\nstrict_reconfig_check = false\n";
        cluster = CLUSTERS.plain("two", new LatticeKind(unchecked), 2);
        cluster.makeLeader(1);
        int follower = 0;
        put(follower, "key");
        awaitNamed(follower, damage(follower));
        assertThat(status()).contains("remove it from the cluster before you stop it");
        MemberRemoveRequest intact = MemberRemoveRequest.newBuilder().setID(memberId(1)).build();
        assertThatThrownBy(() -> cluster.client(1).cluster(30).memberRemove(intact))
                .hasMessage("UNAVAILABLE: etcdserver: unhealthy cluster");
        put(1, "later");

        cluster.kill(follower);

        Await.until(
                "the advice changes",
                LIMIT,
                () -> status().contains("Start it once"),
                this::status);
        assertThat(status()).doesNotContain("before you stop it", "replace-a-disk.md");
    }

    @Test
    void aLeavingMemberKeepsServingWhileTheRemainingOneIsDamaged() throws IOException {
        GrownCluster grown = GrownCluster.start(CLUSTERS, "leaving", 2, 2, WITHOUT_REPAIR);
        cluster = grown.cluster();
        Path first = StoreFile.groupOf(cluster.node(0));
        grown.createGroup("g2", 0, 1);
        grown.createTenant("shop", "g2");
        grown.put(0, "shop", "key", "value");
        cluster.terminate(0);
        for (Path group : FileTrees.list(first.getParent())) {
            if (!group.equals(first)) {
                StoreFile.EVENTS.flipIn(group.resolve("db"));
            }
        }
        cluster.startNode(0);
        awaitMetric(1, "lattice_damaged_stores{member=\"n1\"} 1");

        var _ =
                grown.admin(1)
                        .updateGroup(
                                UpdateGroupRequest.newBuilder()
                                        .setName("g2")
                                        .addNodes("n1")
                                        .build());

        assertThat(
                        Command.lattice(
                                        LIMIT,
                                        List.of("recover", "--config=" + cluster.node(1).config()))
                                .orThrow()
                                .out())
                .containsPattern("g2 +n2 +leads");
        grown.put(1, "shop", "later", "value");
        assertThat(grown.get(1, "shop", "key")).isEqualTo("value");
    }

    @Test
    void aSnapshotFailsRatherThanCarryDamage() throws IOException {
        cluster = CLUSTERS.plain("snapshot", new LatticeKind(WITHOUT_REPAIR), 1);
        put(0, "key");
        Path database = damage(0).getParent();
        cluster.terminate(0);
        StoreFile.EVENTS.flipIn(database);
        cluster.startNode(0);
        Await.until("it takes calls", LIMIT, () -> memberId(0) != 0, cluster::logTails);

        assertThatThrownBy(() ->
                        cluster.client(0)
                                .maintenance(30)
                                .snapshot(SnapshotRequest.getDefaultInstance())
                                .forEachRemaining(_ -> {}))
                .hasMessage(REFUSED.replace("UNAVAILABLE", "DATA_LOSS"));
    }

    @Test
    void damageReachesNeitherABackupNorAnotherGroup() throws IOException {
        Path backup = CLUSTERS.directory("backup");
        GrownCluster grown =
                GrownCluster.start(
                        CLUSTERS,
                        "groups",
                        1,
                        1,
                        WITHOUT_REPAIR + "[backup]\nto = \"%s\"\n".formatted(backup));
        cluster = grown.cluster();
        Path groups = cluster.node(0).directory().resolve("data/groups");
        Path first = FileTrees.list(groups).getFirst();
        grown.createGroup("g2", 0);
        grown.createTenant("shop", "g2");
        grown.put(0, "shop", "key", "intact value");
        grown.lattice("backup", "now").orThrow();
        cluster.terminate(0);
        Path second =
                FileTrees.list(groups).stream()
                        .filter(group -> !group.equals(first))
                        .findAny()
                        .orElseThrow();
        StoreFile.EVENTS.flipIn(second.resolve("db"));
        cluster.startNode(0);
        cluster.awaitReady(0);

        Command.Result saved = grown.lattice("backup", "now", "--tenant=shop", "--base");
        Command.Result moved = grown.lattice("tenant", "move", "shop", "--to=g1");

        assertThat(List.of(saved, moved))
                .allSatisfy(result -> {
                    assertThat(result.exit()).as("%s", result.err()).isEqualTo(1);
                    assertThat(result.out() + result.err()).contains("damaged");
                });
        assertThat(grown.show("shop").getDocument().getGroup()).isEqualTo("g2");
        Path restored = CLUSTERS.directory("restored.db");
        Command.lattice(
                        LIMIT,
                        List.of(
                                "backup",
                                "restore",
                                "--from=" + backup,
                                "--tenant=shop",
                                "--output=" + restored))
                .orThrow();
        assertThat(Files.readString(restored, StandardCharsets.ISO_8859_1))
                .contains("intact value");
    }

    /// Flips a bit in the table of a node's current keys, which a defragmentation writes first.
    private Path damage(int node) throws IOException {
        assertThat(get(node, "key").getCount()).isEqualTo(1);
        var _ =
                cluster.client(node)
                        .maintenance(30)
                        .defragment(DefragmentRequest.getDefaultInstance());
        return StoreFile.KEYS.flipIn(StoreFile.groupOf(cluster.node(node)).resolve("db"));
    }

    private static String finding(int node, Path file) {
        return "Node n%d has a damaged store: %s is damaged".formatted(node + 1, file);
    }

    private void awaitNamed(int node, Path file) {
        awaitMetric(node, "lattice_node_sick{cause=\"damaged\"} 1");
        assertThat(status()).contains(finding(node, file)).doesNotContain("CORRUPT");
    }

    private void awaitMetric(int node, String sample) {
        Await.until("it takes calls", LIMIT, () -> memberId(node) != 0, cluster::logTails);
        Await.until(
                "the node reports " + sample,
                LIMIT,
                () -> Http.get(cluster.clientUrl(node) + "/metrics").body().contains(sample),
                cluster::logTails);
    }

    private void awaitRelaying(int node) {
        Await.until(
                "another member serves the node's clients",
                LIMIT,
                () -> get(node, "key").getHeader().getMemberId() != memberId(node),
                cluster::logTails);
    }

    private void assertUnhealthyButAlive(int node) {
        assertThat(Http.get(cluster.clientUrl(node) + "/health").statusCode()).isEqualTo(503);
        assertThat(Http.get(cluster.clientUrl(node) + "/readyz").body()).contains("data_intact");
        assertThat(Http.get(cluster.clientUrl(node) + "/livez").statusCode()).isEqualTo(200);
    }

    private void replaceData(int node) {
        cluster.kill(node);
        cluster.wipe(node);
        cluster.startNode(node);
        cluster.awaitReady(node);
        Await.until(
                "the cluster is healthy", LIMIT, () -> !status().contains("PROBLEM"), this::status);
    }

    private Command.Result okToStop(String node) {
        return Command.lattice(
                LIMIT, List.of("node", "ok-to-stop", node, "--endpoints=" + cluster.endpoints()));
    }

    private String status() {
        List<String> command = new ArrayList<>(Tools.lattice());
        command.addAll(List.of("status", "--endpoints=" + cluster.endpoints()));
        return Command.run(LIMIT, command).out().replaceAll("\\s+", " ");
    }

    private long memberId(int node) {
        return cluster.client(node).status().getHeader().getMemberId();
    }

    private void put(int node, String key) {
        var _ =
                cluster.client(node)
                        .kv(10)
                        .put(PutRequest.newBuilder().setKey(copyFromUtf8(key)).build());
    }

    private RangeResponse get(int node, String key) {
        return cluster.client(node)
                .kv(10)
                .range(RangeRequest.newBuilder().setKey(copyFromUtf8(key)).build());
    }
}
