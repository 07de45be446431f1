package io.lattice.it.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.ServerProcess;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.Tools;
import io.lattice.proto.admin.AdminGrpc;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.admin.DescribeAdoptionRequest;
import io.lattice.proto.mvccpb.Event;
import io.lattice.proto.v3lockpb.LockGrpc;
import io.lattice.proto.v3lockpb.LockRequest;
import io.lattice.proto.v3lockpb.LockResponse;
import io.lattice.proto.v3lockpb.UnlockRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The relay and the switch keep what clients hold, and refuse what would lose data. `make robustness` adds the faults.
@Tag("faults")
class SwitchTest {
    @RegisterExtension static final Clusters clusters = new Clusters();

    private static Trial follow(String name) {
        TestCluster etcd = clusters.plain(name + "-etcd", new EtcdKind(true), 1);
        Trial trial =
                new Trial(
                        etcd,
                        clusters.plain(
                                name, new LatticeKind(Trial.source("prod", etcd.endpoints())), 1),
                        "default");
        trial.etcdctl("put", "k", "v");
        trial.start("prod");
        trial.awaitEqual();
        return trial;
    }

    @Test
    void aWatcherGetsARevisionWholeAlthoughItIsCopiedInParts() throws Exception {
        Trial trial = follow("parts");
        trial.etcd().client(0).grantWithKeys(5, 3_600, "many", 10_000);
        long revision = trial.lattice().client(0).revision();

        try (Witness witness = new Witness(trial.copy(0))) {
            trial.etcdctl("lease", "revoke", "5");
            trial.etcdctl("put", "k", "next");

            List<Event> events = new ArrayList<>(witness.next().getEventsList());
            assertThat(events)
                    .filteredOn(event -> event.getKv().getModRevision() == revision + 1)
                    .hasSize(10_000);
            assertThat(
                            events.size() > 10_000
                                    ? events.getLast().getKv().getModRevision()
                                    : witness.nextRevision())
                    .isEqualTo(revision + 2);
        }
    }

    @Test
    void aLockIsKeptAndItsWaiterFollowsAfterTheSwitch() throws Exception {
        Trial trial = follow("lock");
        NodeClient client = trial.lattice().client(0);
        LockRequest request =
                LockRequest.newBuilder().setName(ByteString.copyFromUtf8("lock")).build();
        ByteString held = LockGrpc.newBlockingStub(client.channel()).lock(request).getKey();
        Future<LockResponse> waiter = LockGrpc.newFutureStub(client.channel()).lock(request);
        Await.until("the waiter is queued", Trial.LIMIT, () -> client.revision() == 4);
        trial.await("the clients are known", status -> status.getAdoption().getRelayedSecond() > 0);
        assertThat(trial.run("adopt", "cancel", "--yes").err())
                .contains("would find an empty store");

        var _ = trial.run("adopt", "switch", "--force").orThrow();

        assertThat(waiter).isNotDone();
        assertThat(trial.run("adopt", "cancel", "--yes", "--force").err())
                .contains("after the start of a switch");
        var _ =
                LockGrpc.newBlockingStub(client.channel())
                        .unlock(UnlockRequest.newBuilder().setKey(held).build());
        assertThat(waiter.get(30, TimeUnit.SECONDS).getHeader().getRevision()).isEqualTo(5);
        assertThat(trial.etcd().client(0).revision()).isEqualTo(4);
    }

    @Test
    void writesToAnEtcdWhoseFenceWasLiftedAreReported() {
        Trial trial = follow("lifted");
        assertThat(trial.run("adopt", "finish").err()).contains("before its switch");
        var _ = trial.run("adopt", "switch", "--force").orThrow();

        trial.etcdctl("alarm", "disarm");
        trial.awaitProblem("etcd is no longer fenced");
        trial.etcdctl("put", "k", "lost");

        trial.awaitProblem("found revision 3; allowed 2");
        assertThat(trial.run("adopt", "finish").err()).contains("Lattice lacks those changes");
        var _ = trial.run("adopt", "finish", "--force").orThrow();
        assertThat(trial.status().getState()).isEqualTo(AdoptionStatus.State.NONE);
    }

    @Test
    void aForcedCopyOfTheClusterNeitherWritesToEtcdNorFencesIt() {
        Trial trial = follow("forced");
        trial.lattice().kill(0);
        List<String> command = new ArrayList<>(Tools.lattice());
        command.addAll(
                List.of(
                        "start",
                        "--config",
                        trial.lattice().node(0).config().toString(),
                        "--force-new-cluster"));

        try (ServerProcess copy =
                ServerProcess.start("copy", command, Map.of(), clusters.directory("forced.log"))) {
            Await.until(
                    "the copy serves",
                    Trial.LIMIT,
                    () -> trial.lattice().client(0).statusProbe().getLeader() != 0,
                    copy::logText);
            var admin = AdminGrpc.newBlockingStub(trial.lattice().client(0).channel());
            Await.until(
                    "the copy has stopped following",
                    Trial.LIMIT,
                    () ->
                            admin.describeAdoption(DescribeAdoptionRequest.getDefaultInstance())
                                            .getState()
                                    == AdoptionStatus.State.STOPPED,
                    copy::logText);

            assertThat(trial.run("adopt", "switch", "--force").err())
                    .contains("a copy or a successor");
            assertThatThrownBy(
                            () -> trial.lattice().client(0).kv(30).put(Trial.put("k", 1).build()))
                    .hasMessageContaining("a copy of a running etcd");
        }
        assertThat(trial.etcdctl("alarm", "list")).isEmpty();
        assertThat(trial.etcd().client(0).revision()).isEqualTo(2);
    }
}
