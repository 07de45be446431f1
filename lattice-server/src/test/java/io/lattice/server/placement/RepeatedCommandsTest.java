package io.lattice.server.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.lattice.proto.admin.AddNodeRequest;
import io.lattice.proto.admin.CreateGroupRequest;
import io.lattice.proto.admin.CreateTenantRequest;
import io.lattice.proto.admin.RemoveGroupRequest;
import io.lattice.proto.admin.RemoveNodeRequest;
import io.lattice.proto.admin.TenantStatus;
import io.lattice.proto.admin.UpdateGroupRequest;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.server.simulation.LossyNetwork.Call;
import io.lattice.server.simulation.LossyNetwork.Fault;
import io.lattice.statemachine.apply.StoreDriver;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Any command for tenants, nodes and groups can be killed and run again. Each test gives every call of its command every
/// [Fault] in turn, repeats the command, and checks the end state.
@Tag("faults")
class RepeatedCommandsTest {
    /// Opening a store takes longer than many runs, so the runs of a test share the stores, each with a tenant of its own.
    private final Map<String, StoreDriver> stores = new TreeMap<>();

    private int runs;

    @TempDir private Path directory = Path.of("");

    private interface Action {
        void on(SimulatedCluster cluster) throws IOException, InterruptedException;
    }

    @BeforeEach
    void open() {
        for (String group : List.of("g1", "g2")) {
            stores.put(group, StoreDriver.create(directory.resolve(group)));
        }
    }

    @AfterEach
    void close() {
        stores.values().forEach(StoreDriver::close);
    }

    @Test
    void tenantCreateRepeatedByTheClient() throws Exception {
        // The tenant's id identifies the request. While a group is silent, a tenant gets one only
        // if the catalog has ids already.
        check(
                RepeatedCommandsTest::createGroup,
                cluster -> cluster.create(inGroup("g2").setRequestId("the same")),
                cluster -> cluster.assertServed("g2", 0));
    }

    @Test
    void tenantCreateWithAnErasedName() throws Exception {
        check(
                cluster -> {
                    suspended(cluster);
                    cluster.erase();
                },
                cluster -> cluster.create(inGroup("g2")),
                cluster -> cluster.assertServed("g2", 0));
    }

    @Test
    void tenantCreateKeepsDataWithoutADocument() throws Exception {
        check(
                RepeatedCommandsTest::withoutDocument,
                RepeatedCommandsTest::keepData,
                cluster -> cluster.assertServed("g2", 1));
    }

    @Test
    void tenantCreateKeepsDataAfterAForgottenMove() throws Exception {
        check(
                RepeatedCommandsTest::afterForgottenMove,
                RepeatedCommandsTest::keepData,
                cluster -> cluster.assertServed("g1", 1));
    }

    @Test
    void tenantCreateKeepsANamedCopyWhileAnotherGroupIsLost() throws Exception {
        check(
                cluster -> {
                    withoutDocument(cluster);
                    cluster.groups.lose("g1");
                },
                cluster -> cluster.create(inGroup("g2").setKeepData(true)),
                cluster -> cluster.assertServed("g2", 1));
    }

    @Test
    void tenantSuspend() throws Exception {
        check(
                SimulatedCluster::createWithKey,
                cluster -> cluster.setActive(false),
                cluster ->
                        assertThat(cluster.show().getState())
                                .isEqualTo(TenantStatus.State.SUSPENDED));
    }

    @Test
    void tenantErase() throws Exception {
        check(
                RepeatedCommandsTest::suspended,
                SimulatedCluster::erase,
                SimulatedCluster::assertErased);
    }

    @Test
    void tenantEraseWithoutADocument() throws Exception {
        check(
                RepeatedCommandsTest::withoutDocument,
                SimulatedCluster::erase,
                SimulatedCluster::assertErased);
    }

    @Test
    void tenantEraseAfterAForgottenMove() throws Exception {
        check(
                cluster -> {
                    afterForgottenMove(cluster);
                    cluster.setActive(false);
                },
                SimulatedCluster::erase,
                SimulatedCluster::assertErased);
    }

    @Test
    void tenantEraseOfOneCopy() throws Exception {
        check(
                RepeatedCommandsTest::suspended,
                cluster -> cluster.eraseDataIn("g2"),
                cluster -> {
                    assertThat(cluster.holders()).isEmpty();
                    assertThat(cluster.show().getState()).isEqualTo(TenantStatus.State.MISSING);
                });
    }

    @Test
    void tenantMove() throws Exception {
        check(
                SimulatedCluster::createWithKey,
                cluster -> cluster.moveTo("g1"),
                cluster -> cluster.assertServed("g1", 1));
    }

    @Test
    void tenantMoveCancel() throws Exception {
        check(
                cluster -> {
                    cluster.createWithKey();
                    cluster.freezeForMoveTo("g1");
                },
                cluster -> {
                    String source = cluster.document().getGroup();
                    cluster.moves.cancel(cluster.tenant);
                    cluster.runLeaders();
                    assertThat(cluster.document().getGroup()).isEqualTo(source);
                },
                // The leader may complete the move before the command is repeated.
                cluster ->
                        cluster.assertServed(
                                cluster.document().getMoveFailure().isEmpty() ? "g1" : "g2", 1));
    }

    @Test
    void nodeAdd() throws Exception {
        AddNodeRequest request =
                AddNodeRequest.newBuilder().setId("n4").setRaftAddress("n4:2380").build();
        check(
                _ -> {},
                cluster -> cluster.nodes.add(request),
                cluster ->
                        assertThat(cluster.manifest().nodes())
                                .containsOnlyKeys("n1", "n2", "n3", "n4"));
    }

    @Test
    void nodeRemove() throws Exception {
        RemoveNodeRequest request = RemoveNodeRequest.newBuilder().setId("n2").build();
        check(
                _ -> {},
                cluster -> cluster.poll(() -> cluster.nodes.remove(request).getWaitingFor()),
                cluster -> {
                    assertThat(cluster.manifest().nodes()).containsOnlyKeys("n1", "n3");
                    assertThat(cluster.groups.voters("g1")).containsOnly("n1", "n3");
                    assertThat(cluster.groups.voters("g2")).containsOnly("n1", "n3");
                });
    }

    @Test
    void groupCreate() throws Exception {
        check(
                _ -> {},
                RepeatedCommandsTest::createGroup,
                cluster -> assertThat(cluster.groups.voters("g3")).containsOnly("n3"));
    }

    @Test
    void groupSet() throws Exception {
        UpdateGroupRequest request =
                UpdateGroupRequest.newBuilder().setName("g2").addNodes("n3").build();
        check(
                _ -> {},
                cluster -> cluster.poll(() -> cluster.nodes.updateGroup(request).getWaitingFor()),
                cluster -> assertThat(cluster.groups.voters("g2")).containsOnly("n3"));
    }

    @Test
    void groupRemoveWithALostTenant() throws Exception {
        check(
                cluster -> {
                    cluster.createWithKey();
                    cluster.groups.lose("g2");
                },
                RepeatedCommandsTest::removeLostGroup,
                cluster -> {
                    assertThat(cluster.manifest().groups()).containsOnlyKeys("g1");
                    assertThat(cluster.show().getState()).isEqualTo(TenantStatus.State.MISSING);
                });
    }

    @Test
    void groupRemoveAfterItsTenantHasLeft() throws Exception {
        check(
                cluster -> {
                    cluster.createWithKey();
                    cluster.moveTo("g1");
                },
                cluster ->
                        cluster.nodes.removeGroup(
                                RemoveGroupRequest.newBuilder().setName("g2").build()),
                cluster -> {
                    assertThat(cluster.manifest().groups()).containsOnlyKeys("g1");
                    cluster.assertServed("g1", 1);
                });
    }

    /// Creates the group g3, which has no store and never responds.
    private static void createGroup(SimulatedCluster cluster) throws InterruptedException {
        cluster.nodes.createGroup(
                CreateGroupRequest.newBuilder().setName("g3").addNodes("n3").build());
    }

    private static void removeLostGroup(SimulatedCluster cluster) throws InterruptedException {
        cluster.nodes.removeGroup(
                RemoveGroupRequest.newBuilder().setName("g2").setLost(true).build());
    }

    private static CreateTenantRequest.Builder inGroup(String group) {
        return CreateTenantRequest.newBuilder().setGroup(group);
    }

    private static void keepData(SimulatedCluster cluster) throws InterruptedException {
        cluster.create(CreateTenantRequest.newBuilder().setKeepData(true));
    }

    private static void suspended(SimulatedCluster cluster) throws InterruptedException {
        cluster.createWithKey();
        cluster.setActive(false);
    }

    private static void withoutDocument(SimulatedCluster cluster) throws InterruptedException {
        cluster.createWithKey();
        cluster.setDocument(null);
    }

    private static void afterForgottenMove(SimulatedCluster cluster)
            throws IOException, InterruptedException {
        cluster.createWithKey();
        TenantDocument before = cluster.document();
        cluster.moveTo("g1");
        cluster.setDocument(before);
    }

    private void check(Action given, Action command, Action then) throws Exception {
        SimulatedCluster undisturbed = prepare(given, Map.of());
        command.on(undisturbed);
        List<Call> calls = undisturbed.network.heal();
        undisturbed.runLeaders();
        then.on(undisturbed);

        for (Call call : calls) {
            for (Fault fault : Fault.values()) {
                for (boolean atOnce : List.of(true, false)) {
                    try {
                        runTwice(prepare(given, Map.of(call, fault)), fault, command, then, atOnce);
                    } catch (AssertionError | IOException | RuntimeException e) {
                        throw new AssertionError(
                                "%s at %s, repeated %s: %s"
                                        .formatted(
                                                fault,
                                                call,
                                                atOnce ? "at once" : "later",
                                                e.getMessage()),
                                e);
                    }
                }
            }
        }
    }

    private SimulatedCluster prepare(Action given, Map<Call, Fault> faults)
            throws IOException, InterruptedException {
        SimulatedCluster cluster = new SimulatedCluster(directory, stores, "tenant" + ++runs);
        given.on(cluster);
        cluster.network.begin(faults);
        return cluster;
    }

    /// Runs a command with the planned fault, and then without it.
    ///
    /// @param atOnce whether the second run begins before the leaders have acted on the first
    private static void runTwice(
            SimulatedCluster cluster, Fault fault, Action command, Action then, boolean atOnce)
            throws IOException, InterruptedException {
        boolean succeeded = succeeds(command, cluster, fault);
        cluster.network.heal();
        if (!atOnce) {
            cluster.runLeaders();
            if (succeeded) {
                then.on(cluster);
            }
        }
        command.on(cluster);
        cluster.network.deliverLate();
        cluster.runLeaders();
        then.on(cluster);
    }

    private static boolean succeeds(Action command, SimulatedCluster cluster, Fault fault)
            throws InterruptedException {
        try {
            command.on(cluster);
            return true;
        } catch (StatusRuntimeException e) {
            if (fault == Fault.REPEATED_REQUEST) {
                throw new AssertionError(
                        "the command has failed although every call got a response", e);
            }
            return false;
        } catch (IOException _) {
            // The mover asks to be run again.

            return false;
        }
    }
}
