package io.lattice.it.tenant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.lattice.it.Clusters;
import io.lattice.it.GrownCluster;
import io.lattice.it.Needs;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.proto.admin.AdminGrpc;
import io.lattice.proto.admin.GroupStatus;
import io.lattice.proto.admin.ListTenantsRequest;
import io.lattice.proto.admin.PlanBalanceRequest;
import io.lattice.proto.admin.TenantName;
import io.lattice.proto.admin.TenantStatus;
import io.lattice.proto.admin.UpdateTenantRequest;
import io.lattice.proto.manifest.TenantDocument;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The commands for tenants, nodes and groups on real nodes without a control plane: n1 is the
/// first group, and n2 and n3 have joined.
@OwnProcesses(nodes = 2)
class TenantCommandsTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static GrownCluster grown;

    @BeforeAll
    static void start() {
        grown =
                GrownCluster.start(
                        CLUSTERS, "commands", 1, 3, "[tenants.tenant.old]\nqps_limit = 5000\n");
        grown.put(0, "old", "k", "from the file");
        grown.await(
                "all nodes are reachable",
                () ->
                        grown.describe().getNodesList().stream()
                                .allMatch(node -> node.getReachable()));
        assertThat(grown.lattice("group", "create", "g2", "--nodes", "n2").orThrow().out())
                .contains("group g2 is ready on n2");
    }

    private static void assertRefused(Command.Result result, String... words) {
        assertThat(result.exit()).as(result.err()).isEqualTo(1);
        assertThat(result.err()).contains(words);
    }

    private static void assertRefused(ThrowingCallable call, Status.Code code, String words) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        StatusRuntimeException.class,
                        e -> assertThat(e.getStatus().getCode()).as(e.getMessage()).isEqualTo(code))
                .hasMessageContaining(words);
    }

    @Test
    void identitiesAndServerNamesAreRefusedWithoutTls() {
        for (String words :
                List.of(
                        "tenant create listed --identity=listed",
                        "tenant set old --server-name=old.test",
                        "tenant set default --identity=listed")) {
            assertRefused(grown.lattice(words.split(" ")), "the client port has no TLS");
        }
        assertThat(grown.lattice("tenant", "list").orThrow().out()).doesNotContain("listed");
    }

    @Test
    void aTenantIsCreatedChangedMovedSuspendedAndErased() {
        assertThat(
                        grown.lattice(
                                        "tenant",
                                        "create",
                                        "acme",
                                        "--group",
                                        "g1",
                                        "--requests-per-second",
                                        "9000",
                                        "--stored-bytes",
                                        "1GiB")
                                .orThrow()
                                .out())
                .contains("tenant acme is created in group g1");
        assertThat(grown.put(2, "acme", "k", "v")).isEqualTo(2);
        assertThat(
                        grown.lattice(
                                        "tenant",
                                        "set",
                                        "acme",
                                        "--lease-ttl-max",
                                        "10m",
                                        "--reset",
                                        "stored-bytes")
                                .orThrow()
                                .out())
                .containsPattern("requests-per-second +9,?000")
                .containsPattern("lease-ttl-max +10")
                .doesNotContain("stored-bytes");
        assertThat(grown.lattice("tenant", "move", "acme", "--to", "g2").orThrow().out())
                .contains("tenant acme is in group g2");
        assertThat(grown.get(0, "acme", "k")).isEqualTo("v");
        assertThat(snapshotStatus("acme")).as("for etcd 3.6").contains("3.6.0");
        assertThat(snapshotStatus("default")).contains("3.7.0");
        assertThat(grown.lattice("tenant", "list").orThrow().out())
                .containsPattern("acme +g2 +serving +2 ");
        assertRefused(
                grown.lattice("tenant", "erase", "acme", "--yes"),
                "cannot erase tenant acme, because it is not suspended");

        grown.lattice("tenant", "suspend", "acme").orThrow();
        assertRefused(() -> grown.get(1, "acme", "k"), Status.Code.PERMISSION_DENIED, "not active");
        assertRefused(
                Command.run(
                        GrownCluster.LIMIT, grown.commandLine("tenant", "erase", "acme"), "y\n"),
                "nothing was changed");
        grown.lattice("tenant", "resume", "acme").orThrow();
        assertThat(grown.get(1, "acme", "k")).isEqualTo("v");
        grown.lattice("tenant", "suspend", "acme").orThrow();
        assertThat(
                        Command.run(
                                        GrownCluster.LIMIT,
                                        grown.commandLine("tenant", "erase", "acme"),
                                        "acme\n")
                                .orThrow()
                                .out())
                .contains("is erased");

        assertRefused(() -> grown.get(0, "acme", "k"), Status.Code.PERMISSION_DENIED, "no tenant");
        for (String group : List.of("g1", "g2")) {
            grown.createTenant("acme", group);
            assertThat(grown.get(0, "acme", "k")).isEmpty();
            assertThat(grown.put(2, "acme", "k", "again")).isEqualTo(2);
            erase("acme");
        }
    }

    private static String snapshotStatus(String tenant) {
        String file = CLUSTERS.directory(tenant + ".db").toString();
        grown.lattice("tenant", "snapshot", tenant, file).orThrow();
        List<String> status =
                Stream.concat(Tools.lattice().stream(), Stream.of("snapshot", "status", file))
                        .toList();
        return Command.run(GrownCluster.LIMIT, status, "").orThrow().out();
    }

    private static void erase(String tenant) {
        UpdateTenantRequest.Builder suspend = UpdateTenantRequest.newBuilder().setName(tenant);
        suspend.getSettingsBuilder().setActive(false);
        grown.admin(0).updateTenant(suspend.build());
        assertThat(
                        grown.admin(0)
                                .eraseTenant(TenantName.newBuilder().setName(tenant).build())
                                .getDone())
                .isTrue();
    }

    @Test
    void theTenantsOfTheConfigurationKeepTheirDataAndSettings() {
        assertThat(grown.get(2, "old", "k")).isEqualTo("from the file");
        assertThat(grown.lattice("tenant", "show", "old", "--json").orThrow().out())
                .contains("\"requests_per_second\":\"5000\"");
    }

    @Test
    @Tag(Needs.CURL)
    void theServiceTakesJson() {
        String url = grown.cluster().clientUrl(2) + "/v3/lattice/tenant/";

        Command.Result created =
                Command.run(
                        GrownCluster.LIMIT,
                        List.of("curl", "-sS", "-d", "{\"name\": \"json\"}", url + "create"));

        assertThat(created.out()).contains("\"name\":\"json\"", "\"state\":\"SERVING\"");
        erase("json");
    }

    @Test
    void badRequestsNameTheCauseAndChangeNothing() {
        ListTenantsRequest list = ListTenantsRequest.getDefaultInstance();
        List<TenantDocument> before =
                grown.admin(0).listTenants(list).getTenantsList().stream()
                        .map(TenantStatus::getDocument)
                        .toList();
        UpdateTenantRequest.Builder regroup = UpdateTenantRequest.newBuilder().setName("old");
        regroup.getSettingsBuilder().setGroup("g2");
        UpdateTenantRequest.Builder negative = UpdateTenantRequest.newBuilder().setName("old");
        negative.getSettingsBuilder().getQuotasBuilder().setStoredBytes(-1);

        assertRefused(
                () -> grown.createTenant("new", "g9"),
                Status.Code.NOT_FOUND,
                "there is no group \"g9\". The groups are g1, g2");
        assertRefused(
                () -> grown.createTenant("old", "g2"),
                Status.Code.ALREADY_EXISTS,
                "tenant \"old\" already exists");
        assertRefused(
                () -> grown.createTenant("a/b", ""),
                Status.Code.INVALID_ARGUMENT,
                "expected 1 to 63 letters");
        assertRefused(
                () -> grown.createTenant("_catalog", ""),
                Status.Code.INVALID_ARGUMENT,
                "expected 1 to 63 letters");
        assertRefused(
                () -> grown.startMove("old", "g9"), Status.Code.NOT_FOUND, "The groups are g1, g2");
        assertRefused(
                () -> grown.startMove("nobody", "g2"),
                Status.Code.NOT_FOUND,
                "there is no tenant \"nobody\"");
        assertRefused(
                () -> grown.admin(1).updateTenant(regroup.build()),
                Status.Code.INVALID_ARGUMENT,
                "\"group\" is not a tenant setting");
        assertRefused(
                () -> grown.admin(1).updateTenant(negative.build()),
                Status.Code.INVALID_ARGUMENT,
                "invalid value -1: expected 0 to");
        assertRefused(
                () -> grown.admin(1).eraseTenant(TenantName.newBuilder().setName("old").build()),
                Status.Code.FAILED_PRECONDITION,
                "while it is active");
        assertRefused(
                () -> AdminGrpc.newBlockingStub(grown.channel(1, "old")).listTenants(list),
                Status.Code.PERMISSION_DENIED,
                "concerns all tenants");
        assertRefused(
                grown.lattice("tenant", "suspend", "default"),
                "administrators reach the cluster through it");
        assertRefused(
                grown.lattice("node", "add", "n2", "127.0.0.1:1"),
                "node n2 is already registered at");
        assertRefused(
                grown.lattice("group", "create", "g3", "--nodes", "n1,n9"),
                "there is no available node \"n9\". The available nodes are n1, n2, n3");
        assertThat(grown.lattice("tenant", "create", "new", "--stored-bytes", "much").err())
                .contains("expected a size such as");

        assertThat(grown.admin(0).listTenants(list).getTenantsList())
                .extracting(TenantStatus::getDocument)
                .isEqualTo(before);
    }

    @Test
    void ofTwoAdministratorsWhoCreateTheSameNameOnlyOneSucceeds() {
        List<CompletableFuture<Boolean>> both =
                Stream.of("g1", "g2")
                        .map(group ->
                                CompletableFuture.supplyAsync(
                                        () ->
                                                catchThrowable(() ->
                                                        grown.createTenant("wanted", group))
                                                        == null,
                                        Thread::startVirtualThread))
                        .toList();

        assertThat(both).map(CompletableFuture::join).containsExactlyInAnyOrder(true, false);
        assertThat(grown.put(2, "wanted", "k", "v")).isEqualTo(2);
        erase("wanted");
    }

    @Test
    @Tag("faults")
    void aMoveOntoAGroupWithoutAMajorityIsRefusedAndNodesServeWhileTheFirstGroupIsAway() {
        grown.createTenant("steady", "g2");
        grown.put(1, "steady", "k", "v");
        TestCluster cluster = grown.cluster();

        cluster.takeDown(1);
        assertRefused(
                () -> grown.startMove("old", "g2"),
                Status.Code.FAILED_PRECONDITION,
                "group g2 does not respond");
        assertThat(grown.show("old").getDocument().getMoveTo()).isEmpty();
        cluster.takeDown(0);
        cluster.takeDown(2);
        cluster.startNode(1);
        cluster.startNode(2);

        grown.await("n3 relays to n2", () -> grown.get(2, "steady", "k").equals("v"));
        cluster.startNode(0);
        cluster.awaitReady();
        grown.await("n1 reaches g2", () -> grown.get(0, "steady", "k").equals("v"));
        erase("steady");
        assertThat(cluster.process(2).logText()).doesNotContain(" ERROR ");
    }

    @Test
    void balanceSpreadsTheTenants() {
        List<String> names = List.of("b1", "b2", "b3", "b4");
        names.forEach(name -> grown.createTenant(name, "g1"));

        assertThat(grown.lattice("balance", "--dry-run").orThrow().out())
                .containsPattern("b1 +g1 +g2");
        assertThat(grown.show("b1").getDocument().getGroup()).isEqualTo("g1");
        grown.lattice("balance").orThrow();

        assertThat(grown.describe().getGroupsList())
                .extracting(GroupStatus::getTenants)
                .containsExactly(3, 3);
        assertThat(
                        grown.admin(0)
                                .planBalance(PlanBalanceRequest.getDefaultInstance())
                                .getMovesList())
                .isEmpty();
        names.forEach(TenantCommandsTest::erase);
        grown.move("old", "g1");
    }
}
