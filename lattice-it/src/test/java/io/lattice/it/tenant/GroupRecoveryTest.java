package io.lattice.it.tenant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NamespaceNetwork;
import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.proto.admin.CreateTenantRequest;
import io.lattice.proto.admin.TenantName;
import io.lattice.proto.admin.UpdateTenantRequest;
import io.lattice.proto.etcdserverpb.ClusterGrpc;
import io.lattice.proto.etcdserverpb.MemberListRequest;
import io.lattice.proto.etcdserverpb.MemberRemoveRequest;
import io.lattice.proto.etcdserverpb.MemberUpdateRequest;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Groups and the catalog go back in time or are lost, and the advised commands repair the cluster.
@Tag("faults")
class GroupRecoveryTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final Pattern ADVISED = Pattern.compile("`lattice ([^`]+)`");

    private static final int NAMESPACES = 62;

    private GrownCluster grown;
    private TestCluster cluster;
    private Path backup;

    /// Starts a cluster with g1 on n1 and g2 on n2.
    private void start(String name, int nodes) {
        backup = CLUSTERS.directory(name + "-backup");
        grown =
                GrownCluster.start(
                        CLUSTERS,
                        name,
                        1,
                        nodes,
                        "[backup]\nto = \"%s\"\ninterval = \"1s\"\n".formatted(backup));
        cluster = grown.cluster();
        grown.createGroup("g2", 1);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private Command.Result lattice(String words) {
        return grown.lattice(words.split(" "));
    }

    private void create(String tenant, String group, String value) {
        grown.createTenant(tenant, group);
        grown.put(0, tenant, "k", value);
    }

    private void suspend(String tenant) {
        UpdateTenantRequest.Builder request = UpdateTenantRequest.newBuilder().setName(tenant);
        request.getSettingsBuilder().setActive(false);
        grown.admin(0).updateTenant(request.build());
    }

    private void erase(String tenant) {
        suspend(tenant);
        grown.await(
                tenant + " is erased",
                () ->
                        grown.admin(0)
                                .eraseTenant(TenantName.newBuilder().setName(tenant).build())
                                .getDone());
    }

    /// Returns one of the commands that a tenant's problem advises.
    private String advised(String tenant, int index) {
        return ADVISED.matcher(grown.show(tenant).getProblem().getAdvice())
                .results()
                .toList()
                .get(index)
                .group(1);
    }

    private void assertUnserved(int node, String tenant) {
        assertThatThrownBy(() -> grown.get(node, tenant, "k")).hasMessageContaining("UNAVAILABLE");
    }

    private void awaitValue(int node, String tenant, String value) {
        grown.await(tenant + " has " + value, () -> grown.get(node, tenant, "k").equals(value));
    }

    private void restart(int node) {
        cluster.startNode(node);
        cluster.awaitReady(node);
        grown.awaitGroups();
    }

    /// Restarts a node, and returns an image of its disk.
    private Path image(int node) {
        Path directory = cluster.node(node).directory();
        Path image = directory.resolveSibling("image");
        cluster.takeDown(node);
        copy(directory, image);
        restart(node);
        return image;
    }

    private void putBack(int node, Path image) {
        cluster.takeDown(node);
        cluster.wipe(node);
        copy(image, cluster.node(node).directory());
    }

    private static void copy(Path from, Path to) {
        Command.run(GrownCluster.LIMIT, List.of("cp", "-aT", from.toString(), to.toString()))
                .orThrow();
    }

    @Test
    void aGroupThatGoesBackServesNeitherFormerOwnersNorStaleCopies() {
        start("group-back", 2);
        List.of("reused", "given", "moved", "ownerless", "adopted")
                .forEach(name -> create(name, "g2", "old"));
        String formerId = grown.show("reused").getDocument().getId();
        Path image = image(1);
        List.of("reused", "given", "ownerless", "adopted").forEach(this::erase);
        List.of("reused", "given").forEach(name -> create(name, "g2", "new"));
        grown.move("moved", "g1");
        grown.put(0, "moved", "k", "new");

        putBack(1, image);
        restart(1);

        assertThat(grown.show("reused").getDocument().getId()).isNotIn("", formerId);
        assertUnserved(1, "reused");
        awaitValue(1, "moved", "new");
        assertThat(lattice("status").out())
                .contains("a different tenant", "a stale copy in group g2");
        assertThat(lattice("tenant list").out())
                .contains("a different tenant", "a stale copy in group g2");
        assertThatThrownBy(() -> grown.createTenant("adopted", "g1"))
                .hasMessageContaining("--keep-data");

        lattice(advised("reused", 0) + " --yes").orThrow();
        lattice(advised("reused", 0) + " --empty").orThrow();
        lattice(advised("given", 1)).orThrow();
        lattice(advised("moved", 0) + " --yes").orThrow();
        lattice("tenant create adopted --keep-data").orThrow();
        lattice("tenant erase ownerless --yes").orThrow();
        lattice("tenant erase ownerless --yes").orThrow();
        CreateTenantRequest repeated =
                CreateTenantRequest.newBuilder().setName("ownerless").setRequestId("once").build();
        assertThat(grown.admin(0).createTenant(repeated).getDocument())
                .isEqualTo(grown.admin(1).createTenant(repeated).getDocument());

        Map.of("reused", "", "given", "old", "moved", "new", "ownerless", "", "adopted", "old")
                .forEach((name, value) -> {
                    awaitValue(0, name, value);
                    assertThat(grown.show(name).hasProblem()).isFalse();
                });
    }

    @Test
    void aCatalogThatGoesBackYieldsToTheHighestEpoch() throws IOException {
        start("catalog-back", 2);
        create("moved", "g1", "old");
        create("reused", "g2", "old");
        Path image = image(0);
        grown.move("moved", "g2");
        grown.put(0, "moved", "k", "new");
        erase("reused");
        create("reused", "g2", "new");

        // No copy of the later catalog is left, so only the log of g2 knows better.
        cluster.takeDown(1);
        Files.delete(cluster.node(1).directory().resolve("data/CATALOG"));
        putBack(0, image);
        cluster.startAll();
        grown.awaitGroups();

        grown.await(
                "the stale copy is withheld",
                () ->
                        String.valueOf(catchThrowable(() -> grown.get(0, "moved", "k")))
                                .contains("UNAVAILABLE"));
        assertUnserved(0, "reused");
        assertThat(grown.show("moved").getProblem().getText())
                .contains("in group g1 at revision 2 and in group g2 at revision 3");
        suspend("reused");
        assertThat(lattice("tenant erase reused --yes").err())
                .contains("nothing was changed", "a different tenant");

        lattice(advised("moved", 0)).orThrow();
        lattice(advised("moved", 0) + " --yes").orThrow();

        awaitValue(0, "moved", "new");
        assertThat(grown.show("moved").hasProblem()).isFalse();
    }

    @Test
    void theTenantsOfALostGroupAreRestoredAndItsReturnChangesNothing() {
        start("lost-group", 3);
        create("acme", "g2", "saved");
        String id = grown.show("acme").getDocument().getId();
        lattice("backup now").orThrow();
        assertThat(lattice("group remove g2 --lost --yes").err()).contains("has a majority");

        cluster.takeDown(1);
        assertThat(lattice("group remove g2").err()).contains("acme", "--lost");
        assertThat(lattice("group remove g2 --lost --yes").orThrow().out())
                .contains("tenant acme has lost its data");
        awaitStatus("It is in no group");

        assertUnserved(0, "acme");
        lattice(advised("acme", 1) + " --from=" + backup).orThrow();
        awaitValue(0, "acme", "saved");
        assertThat(grown.show("acme").getDocument().getId()).isEqualTo(id);

        grown.put(0, "acme", "k", "later");
        lattice("group create g2 --nodes n3").orThrow();
        grown.move("acme", "g2");
        restart(1);
        awaitValue(1, "acme", "later");
        lattice("group set g2 --nodes n2").orThrow();
        cluster.takeDown(2);
        awaitValue(1, "acme", "later");
        assertThat(lattice("node remove n3").orThrow().out()).contains("is removed");
        assertThat(lattice("node remove n3").orThrow().err())
                .contains("does not delete it there", "left/");
        for (String mistyped :
                List.of(
                        "node remove n33",
                        "group remove g22",
                        "tenant erase acne --yes",
                        "tenant erase acne --data-in g2 --yes")) {
            assertThatThrownBy(lattice(mistyped)::orThrow).hasMessageContaining("there is no ");
        }

        assertThat(lattice("tenant erase acme --data-in g2 --yes").err())
                .contains("while it is active");
        lattice("backup now").orThrow();
        suspend("acme");
        assertThat(lattice("tenant erase acme --data-in g2").out())
                .contains("The backup has saved revision 1000000003.");
        lattice("tenant erase acme --data-in g2 --yes").orThrow();
        awaitStatus("Tenant acme is missing from its group, and serves no clients");
        Command.Result partial = lattice("backup now");
        assertThat(partial.out()).contains("_catalog is backed up");
        assertThat(partial.err()).contains("acme were not backed up", "lattice status");
        lattice(advised("acme", 1) + " --from=" + backup).orThrow();
        lattice("tenant resume acme").orThrow();
        awaitValue(0, "acme", "later");
    }

    @Test
    void anEmptiedDefaultTenantDoesNotHideItsBackup() {
        start("emptied", 2);
        create("acme", "g2", "saved");
        grown.put(0, "default", "k", "saved");
        lattice("backup now").orThrow();

        emptyFirstGroup();
        String advice =
                ADVISED.matcher(lattice("backup now --tenant default").err())
                        .results()
                        .findFirst()
                        .orElseThrow()
                        .group(1);
        lattice(advice + " --from=" + backup).orThrow();
        awaitValue(0, "default", "saved");
        lattice("backup now").orThrow();

        emptyFirstGroup();
        grown.put(0, "default", "k", "fresh");
        lattice("backup now --tenant _catalog").orThrow();
        assertThat(lattice("backup now --tenant default").err()).contains("restore group g1");
        cluster.takeDown(0);
        cluster.wipe(0);
        restoreFirstGroup(cluster.node(0).directory());
        restart(0);
        awaitValue(0, "default", "saved");
    }

    @Test
    void anEmptiedNodeIsReadyOnlyOnceItsOtherGroupCanLoseTheNext() {
        grown = GrownCluster.start(CLUSTERS, "rejoined", 3, 3, "");
        cluster = grown.cluster();
        grown.createGroup("g2", 0, 1, 2);
        create("acme", "g2", "kept");
        cluster.takeDown(2);
        cluster.wipe(2);
        cluster.startNode(2);

        List<String> probe =
                List.of("curl", "-sf", "--noproxy", "*", cluster.clientUrl(2) + "/readyz");
        grown.await(
                "the emptied node is ready",
                () -> Command.run(GrownCluster.LIMIT, probe).exit() == 0);
        cluster.takeDown(1);

        awaitValue(0, "acme", "kept");
    }

    private void emptyFirstGroup() {
        cluster.takeDown(0);
        cluster.wipe(0);
        cluster.startAnew(0);
        awaitStatus("--from-node n2");
        lattice("catalog rebuild --from-node n2 --yes").orThrow();
        awaitStatus("did not start from its backup");
    }

    private void restoreFirstGroup(Path directory) {
        List<String> command = new ArrayList<>(Tools.lattice());
        command.addAll(
                List.of(
                        "backup",
                        "restore",
                        "--from=" + backup,
                        "--group=g1",
                        "--data-dir=" + directory.resolve("data")));
        Command.run(GrownCluster.LIMIT, command).orThrow();
    }

    private void awaitStatus(String text) {
        grown.await("the status says " + text, () -> lattice("status --json").out().contains(text));
    }

    @Test
    void aRestoredGroupWaitsForTheGroupsThatMayHaveItsTenants() throws IOException {
        start("restored", 2);
        create("stayed", "g1", "old");
        grown.put(0, "default", "k", "old");
        lattice("backup now").orThrow();
        Path image = CLUSTERS.directory("restored-image");
        restoreFirstGroup(image);
        grown.move("default", "g2");
        grown.put(0, "default", "k", "new");

        cluster.takeAllDown();
        cluster.startNode(0);
        awaitValue(0, "stayed", "old");

        putBack(0, image);
        cluster.startNode(0);
        awaitStatus("lattice group remove g2 --lost");
        cluster.takeDown(0);
        cluster.startNode(0);
        awaitStatus("lattice group remove g2 --lost");
        assertThatThrownBy(() -> grown.put(0, "default", "k", "lost"))
                .hasMessageContaining("UNAVAILABLE");
        lattice("group remove g2 --lost --yes").orThrow();
        awaitValue(0, "default", "old");

        putBack(0, image);
        Files.delete(cluster.node(1).directory().resolve("data/CATALOG"));
        cluster.startNode(0);
        cluster.startNode(1);
        awaitValue(0, "stayed", "old");
        assertUnserved(1, "default");
        lattice(advised("default", 0)).orThrow();
        awaitValue(0, "default", "new");
    }

    @Test
    @OwnProcesses(nodes = 1)
    void aGroupThatIsCutOffDuringMovesIsGivenUpAndLearnsThatFromAnyNode() {
        start("cut-off", 3);
        create("inside", "g2", "saved");
        create("coming", "g2", "saved");
        create("going", "g1", "saved");
        for (int i = 0; i < 16; i++) {
            grown.put(0, i % 2 == 0 ? "coming" : "going", "large" + i, "x".repeat(1 << 20));
        }
        lattice("backup now").orThrow();
        grown.startMove("coming", "g1");
        grown.startMove("going", "g2");
        cluster.pause(1);

        // Ratis ends a node that was paused for a minute, so the restores come later.
        String removal = lattice("group remove g2 --lost --yes").orThrow().out();
        awaitStatus("Node n2 was in the removed group g2");
        cluster.takeDown(0);
        cluster.resume(1);
        grown.await(
                "n2 drops the group",
                () -> cluster.process(1).logText().contains("group g2 is closed"));
        assertUnserved(1, "inside");
        restart(0);

        // The advice depends on how far the moves have come.
        ADVISED.matcher(removal)
                .results()
                .map(advice -> advice.group(1))
                .forEach(advice ->
                        lattice(advice.startsWith("backup") ? advice + " --from=" + backup : advice)
                                .orThrow());

        for (String tenant : List.of("inside", "coming", "going")) {
            awaitValue(2, tenant, "saved");
            grown.put(2, tenant, "k", "later");
        }
    }

    @Test
    void aGroupThatAnyNodeReachesIsNotLost() {
        NamespaceNetwork network = NamespaceNetwork.create(NAMESPACES, 3);
        grown =
                GrownCluster.start(
                        CLUSTERS,
                        new TestCluster.Plan(
                                LatticeKind.growing(1, ""),
                                3,
                                CLUSTERS.directory("reached"),
                                false,
                                0,
                                network),
                        1);
        cluster = grown.cluster();
        grown.createGroup("g2", 1);
        create("acme", "g2", "v");

        network.cut(0, 1);

        assertThat(lattice("group remove g2 --lost --yes").err()).contains("responds to n3");
        awaitValue(2, "acme", "v");
    }

    private void restartWithTables(String base, Map<String, String> identities) throws IOException {
        StringBuilder text = new StringBuilder(base);
        identities.forEach((name, identity) ->
                text.append(
                        "[tenants.tenant.%s]\nidentities = [\"%s\"]\n".formatted(name, identity)));
        cluster.takeDown(0);
        Files.writeString(cluster.node(0).config(), text);
        restart(0);
    }

    @Test
    void aNameWithoutAnIdReturnsWithItsDataOnlyForItsFormerClients() throws IOException {
        LatticeKind kind =
                LatticeKind.growing(
                        1,
                        LatticeKind.CLOSED
                                + "[tenants.tenant.default]\nidentities = [\"client\"]\n");
        grown =
                GrownCluster.start(
                        CLUSTERS,
                        TestCluster.Plan.secure(kind, 1, CLUSTERS.directory("tables")),
                        1);
        cluster = grown.cluster();
        String base = Files.readString(cluster.node(0).config());
        // The test's certificate has all of these identities, so it can use every tenant.
        String former = TestCertificates.clientIdentity(1);
        String next = TestCertificates.clientIdentity(2);
        Map<String, String> first =
                Map.of("back", former, "reused", former, "given", former, "rotated", former);
        restartWithTables(base, first);
        first.keySet().forEach(name -> grown.put(0, name, "k", "old"));

        restartWithTables(base, Map.of("rotated", next));
        restartWithTables(
                base, Map.of("back", former, "reused", next, "given", next, "rotated", next));

        assertUnserved(0, "reused");
        awaitStatus("belongs to a different tenant");
        lattice(advised("given", 1)).orThrow();
        lattice(advised("reused", 0) + " --yes").orThrow();
        lattice(advised("reused", 0)).orThrow();
        first.keySet().forEach(name -> awaitValue(0, name, name.equals("reused") ? "" : "old"));
    }

    @Test
    void aMemberOfAnotherGroupStaysInTheFirstAndAnEmptyGroupIsRemoved() {
        grown = GrownCluster.start(CLUSTERS, "members", 2, 3, "");
        cluster = grown.cluster();
        grown.createGroup("g2", 1, 2);
        ClusterGrpc.ClusterBlockingStub members =
                ClusterGrpc.newBlockingStub(cluster.client(0).channel());
        long n2 =
                members.memberList(MemberListRequest.getDefaultInstance()).getMembersList().stream()
                        .filter(member -> member.getName().equals("n2"))
                        .findAny()
                        .orElseThrow()
                        .getID();
        MemberRemoveRequest remove = MemberRemoveRequest.newBuilder().setID(n2).build();

        assertThatThrownBy(() -> members.memberRemove(remove))
                .hasMessageContaining("`lattice node remove n2`");
        assertThatThrownBy(() ->
                        members.memberUpdate(
                                MemberUpdateRequest.newBuilder()
                                        .setID(n2)
                                        .addPeerURLs("http://" + cluster.node(1).host() + ":1")
                                        .build()))
                .hasMessageContaining("in group g2");
        List<String> shrink = new ArrayList<>(Tools.lattice());
        shrink.addAll(
                List.of(
                        "resize",
                        "--shrink-from=2",
                        "--endpoints=" + cluster.clientUrl(0),
                        "--peer-urls=http://%s:%d"
                                .formatted(cluster.node(0).host(), cluster.node(0).raftPort())));
        assertThatThrownBy(Command.run(GrownCluster.LIMIT, shrink)::orThrow)
                .hasMessageContainingAll("the cluster refuses", "`lattice node remove n2`");
        assertThat(lattice("node remove n2 --to n3").err())
                .contains("cannot be the replacement in group g2");
        lattice("node remove n2 --to n1").orThrow();
        grown.await("n2 is removed", () -> members.memberRemove(remove).hasHeader());

        cluster.takeDown(2);
        grown.await("g2 has no majority", () -> !grown.describe().getGroups(1).getReady());
        URI readyz = URI.create(cluster.clientUrl(0) + "/readyz");
        grown.await(
                "n1 is ready",
                () ->
                        ((HttpURLConnection) readyz.toURL().openConnection()).getResponseCode()
                                == 200);
        lattice("group remove g2").orThrow();
        lattice("group remove g2").orThrow();
        lattice("group create g2 --nodes n1").orThrow();
        create("acme", "g2", "v");
    }
}
