package io.lattice.server.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.lattice.gateway.admission.Route;
import io.lattice.proto.command.AdoptionStep;
import io.lattice.proto.store.Adoption;
import io.lattice.proto.store.SwitchAttempt;
import io.lattice.server.simulation.LossyNetwork;
import io.lattice.server.simulation.LossyNetwork.Call;
import io.lattice.server.simulation.LossyNetwork.Fault;
import io.lattice.server.simulation.ManualClock;
import io.lattice.server.simulation.StoreReplica;
import io.lattice.statemachine.Seeds;
import io.lattice.statemachine.transfer.HistoryExport;
import io.lattice.statemachine.txn.RefusalException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Gives each call of a switch each fault of the network and each [Mishap], while a client writes to etcd directly.
/// In the end, exactly one side takes writes, and it has all of them.
@Tag(Seeds.MODEL)
class SwitchoverTest {
    private static final long ADOPTION = 7;
    private static final long FOREIGN_FENCE = 99;
    private static final ManualClock CLOCK = new ManualClock();

    private static StoreReplica group;

    private SplittableRandom random;
    private LossyNetwork network;
    private ModelEtcd etcd;
    private Route route;
    private int calls;

    /// Something that happens just before a call.
    private enum Mishap {
        NONE,
        LEADER_PAUSES,
        LEADER_CHANGES,
        USERS_CHANGE,
        ANOTHER_COPY_FENCES
    }

    @BeforeAll
    static void open(@TempDir Path directory) {
        group = new StoreReplica(directory, CLOCK);
    }

    @AfterAll
    static void close() {
        group.close();
    }

    static LongStream seeds() {
        return Seeds.ofModel(10);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void noFaultOfTheNetworkLosesAWriteOrLeavesAFence(long seed) throws Exception {
        for (Call call : undisturbedCalls(seed)) {
            for (Fault fault : Fault.values()) {
                follow(Map.of(call, fault), Mishap.NONE, 0);

                switches();

                recover(fault + " at " + call);
            }
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aMishapBeforeItsLastCheckAbortsTheSwitch(long seed) throws Exception {
        int all = undisturbedCalls(seed).size();
        for (int call = 1; call <= all; call++) {
            for (Mishap mishap : Mishap.values()) {
                String title = mishap + " before call " + call;
                follow(Map.of(), mishap, call);

                boolean switched = switches();

                // The third call reads etcd's alarms, and the last one commits.
                int lastCheck =
                        switch (mishap) {
                            case NONE -> 0;
                            case ANOTHER_COPY_FENCES -> 3;
                            case LEADER_PAUSES, USERS_CHANGE -> all - 1;
                            case LEADER_CHANGES -> all;
                        };
                assertThat(switched).as(title).isEqualTo(call > lastCheck);
                if (!switched && mishap != Mishap.LEADER_CHANGES) {
                    assertThat(etcd.fences)
                            .as("a leader lifts its own fence after %s", title)
                            .doesNotContain(1L);
                }
                assertThat(etcd.fences.remove(FOREIGN_FENCE))
                        .as(title)
                        .isEqualTo(mishap == Mishap.ANOTHER_COPY_FENCES);
                etcd.authRevision = 1;
                recover(title);
            }
        }
    }

    private List<Call> undisturbedCalls(long seed) throws InterruptedException {
        random = new SplittableRandom(seed);
        follow(Map.of(), Mishap.NONE, 0);
        assertThat(switches()).isTrue();
        return network.heal();
    }

    /// Lets a new tenant follow a new etcd, and requests a switch with the fence 1.
    private void follow(Map<Call, Fault> faults, Mishap mishap, int mishapCall)
            throws InterruptedException {
        network = new LossyNetwork();
        etcd = new ModelEtcd();
        route = new Route(group.newKeyspace(), 0);
        group.proposeThrough(Supplier::get);
        leader().apply(
                        AdoptionStep.newBuilder()
                                .setBegin(Adoption.newBuilder().setId(ADOPTION).setSource("prod")));
        etcd.write();
        copy(leader(), etcd.revision);
        request(1);

        calls = 0;
        network.begin(faults);
        Runnable meanwhile =
                () -> {
                    IntStream.range(0, random.nextInt(3)).forEach(_ -> etcd.write());
                    happen(++calls == mishapCall ? mishap : Mishap.NONE);
                };
        etcd.path = call -> carry("etcd", call, meanwhile);
        group.proposeThrough(call -> carry("the log", call, meanwhile));
    }

    private <T> T carry(String destination, Supplier<T> call, Runnable meanwhile) {
        meanwhile.run();
        return network.carry(destination, "a call", call);
    }

    private void happen(Mishap mishap) {
        switch (mishap) {
            case NONE -> {}
            case LEADER_PAUSES -> CLOCK.advance(Duration.ofSeconds(3));
            case LEADER_CHANGES -> group.beginTerm();
            case USERS_CHANGE -> etcd.authRevision++;
            case ANOTHER_COPY_FENCES -> etcd.fences.add(FOREIGN_FENCE);
        }
    }

    private AdoptedTenant leader() {
        return new AdoptedTenant("copy", group, route, ADOPTION, group.term());
    }

    private void request(long fence) throws InterruptedException {
        leader().advance(SwitchAttempt.newBuilder().setFence(fence), SwitchAttempt.Stage.REQUESTED);
    }

    private boolean switches() throws InterruptedException {
        AdoptedTenant leader = leader();
        try {
            new Switchover(leader, etcd.connect(), CLOCK)
                    .run((revision, _) -> copy(leader, revision));
            return true;
        } catch (IOException | StatusRuntimeException | RefusalException _) {
            return false;
        }
    }

    private static void copy(AdoptedTenant tenant, long last) throws InterruptedException {
        AdoptionStep.Builder step = AdoptionStep.newBuilder();
        var part =
                step.getAppendBuilder()
                        .getPartBuilder()
                        .setImports(tenant.state().residence().getImports());
        for (long revision = tenant.state().revision() + 1; revision <= last; revision++) {
            part.addRecordsBuilder()
                    .getChangeBuilder()
                    .setKey(ByteString.copyFromUtf8("k" + revision))
                    .setRevision(revision)
                    .setCreateRevision(revision)
                    .setVersion(1);
        }
        part.addRecords(HistoryExport.boundary(last, -1));
        tenant.apply(step);
    }

    /// Does what the next session of an [AdoptionJob] does, and switches again if that is needed.
    private void recover(String title) throws InterruptedException {
        network.heal();
        boolean arrivesFirst = random.nextBoolean();
        if (arrivesFirst) {
            network.deliverLate();
        }
        leader().abortSwitch("following was interrupted");
        if (!arrivesFirst) {
            network.deliverLate();
        }
        SourceFence.liftAborted(etcd.connect(), leader().adoption());
        if (!leader().state().hasSwitched()) {
            assertThat(etcd.fences).as("the fences after %s", title).isEmpty();
            request(2);
            assertThat(switches()).as("the next switch after %s", title).isTrue();
        }

        etcd.write();
        assertThat(leader().state().isServing()).as(title).isTrue();
        assertThat(leader().state().revision())
                .as("the revision after %s", title)
                .isEqualTo(etcd.revision);
    }
}
