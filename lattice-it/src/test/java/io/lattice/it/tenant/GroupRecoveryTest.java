package io.lattice.it.tenant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.TestCluster;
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
        cluster.kill(node);
        copy(directory, image);
        restart(node);
        return image;
    }

    private void putBack(int node, Path image) {
        cluster.kill(node);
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
        assertThat(lattice("status").out()).contains("another owner", "a stale copy in group g2");
        assertThat(lattice("tenant list").out())
                .contains("another owner", "a stale copy in group g2");
        assertThatThrownBy(() -> grown.createTenant("adopted", "g1"))
                .hasMessageContaining("--keep-data");

        lattice(advised("reused", 0) + " --yes").orThrow();
        lattice(advised("reused", 0)).orThrow();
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
        cluster.kill(1);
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
                .contains("nothing was changed", "another owner");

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

        cluster.kill(1);
        assertThat(lattice("group remove g2").err()).contains("acme", "--lost");
        assertThat(lattice("group remove g2 --lost --yes").orThrow().out())
                .contains("tenant acme has lost its data");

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
        cluster.kill(2);
        awaitValue(1, "acme", "later");
        assertThat(lattice("node remove n3").orThrow().out()).contains("is removed");
        assertThat(lattice("node remove n3").orThrow().out()).contains("no node n3");

        assertThat(lattice("tenant erase acme --data-in g2 --yes").err()).contains("in use");
        lattice("backup now").orThrow();
        suspend("acme");
        lattice("tenant erase acme --data-in g2 --yes").orThrow();
        lattice(advised("acme", 1) + " --from=" + backup).orThrow();
        lattice("tenant resume acme").orThrow();
        awaitValue(0, "acme", "later");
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
        assertThat(lattice("node remove n2 --to n3").err()).contains("outside group g2");
        lattice("node remove n2 --to n1").orThrow();
        grown.await("n2 is removed", () -> members.memberRemove(remove).hasHeader());

        cluster.kill(2);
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
