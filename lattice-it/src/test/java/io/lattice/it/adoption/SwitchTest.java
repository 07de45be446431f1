package io.lattice.it.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.OwnProcesses;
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
import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.proto.etcdserverpb.AlarmResponse;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.mvccpb.Event;
import io.lattice.proto.v3lockpb.LockGrpc;
import io.lattice.proto.v3lockpb.LockRequest;
import io.lattice.proto.v3lockpb.LockResponse;
import io.lattice.proto.v3lockpb.UnlockRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// The relay and the switch keep what clients hold, and refuse what would lose data. `make robustness` adds the faults.
@Tag("faults")
class SwitchTest {
    @RegisterExtension static final Clusters clusters = new Clusters();

    @TempDir Path folder;

    private static Trial follow(String name) {
        return follow(name, "");
    }

    private static Trial follow(String name, String sections) {
        TestCluster etcd = clusters.plain(name + "-etcd", new EtcdKind(true), 1);
        Trial trial =
                new Trial(
                        etcd,
                        clusters.plain(
                                name,
                                new LatticeKind(Trial.source("prod", etcd.endpoints()) + sections),
                                1),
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
                .contains("cancelling would delete it");

        var _ = trial.run("adopt", "switch", "--force").orThrow();

        assertThat(waiter).isNotDone();
        assertThat(trial.run("adopt", "cancel", "--yes", "--force").err())
                .contains("has already switched");
        var _ =
                LockGrpc.newBlockingStub(client.channel())
                        .unlock(UnlockRequest.newBuilder().setKey(held).build());
        assertThat(waiter.get(30, TimeUnit.SECONDS).getHeader().getRevision()).isEqualTo(5);
        assertThat(trial.etcd().client(0).revision()).isEqualTo(4);
        assertThat(
                        trial.await("the switch is verified", AdoptionStatus::getVerified)
                                .getAdoption()
                                .getReport()
                                .getRevision())
                .isEqualTo(4);
    }

    private static String value(Trial trial, boolean serializable) {
        RangeRequest read =
                RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k"))
                        .setSerializable(serializable)
                        .build();
        return KVGrpc.newBlockingStub(trial.copy(0))
                .range(read)
                .getKvs(0)
                .getValue()
                .toStringUtf8();
    }

    @Test
    @OwnProcesses
    void aRestoredEtcdWithTheCopysRevisionMakesNoReadStale() throws IOException {
        Trial trial = follow("restored");
        NodeClient etcd = trial.etcd().client(0);

        Path snapshot = folder.resolve("etcd.db");
        trial.etcdctl("snapshot", "save", snapshot.toString());
        trial.etcdctl("put", "k", "lost");
        trial.etcdctl("put", "same", "1");
        assertThat(value(trial, false)).isEqualTo("lost");

        trial.lattice().pause(0);
        long formerIndex = etcd.status().getRaftIndex();
        trial.restoreEtcd(snapshot);
        trial.etcdctl("put", "k", "new");
        trial.etcdctl("put", "same", "1");
        Trial.passRaftIndex(etcd, formerIndex);
        trial.lattice().resume(0);

        assertThatThrownBy(() -> value(trial, false)).hasMessageContaining("lattice adopt status");
        trial.awaitProblem("restored or has lost data: up to revision");
    }

    @Test
    void etcdStaysFencedIfACloneOfTheClusterLiftsTheFenceOfTheAttempt() {
        Trial trial = follow("sealed");
        var _ = trial.run("adopt", "switch", "--force").orThrow();
        long fence =
                trial.await("the switch is verified", AdoptionStatus::getVerified)
                        .getAdoption()
                        .getAttempt()
                        .getFence();

        // A clone from within the pause sends this request once it has aborted the attempt.
        AlarmResponse lifted =
                trial.etcd()
                        .client(0)
                        .maintenance(30)
                        .alarm(
                                AlarmRequest.newBuilder()
                                        .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                                        .setAlarm(AlarmType.CORRUPT)
                                        .setMemberID(fence)
                                        .build());

        assertThat(lifted.getAlarmsList()).hasSize(1);
        assertThatThrownBy(() -> trial.etcd().client(0).kv(30).put(Trial.put("k", 1).build()))
                .hasMessageContaining("corrupt cluster");
    }

    @Test
    void aTenantThatHasFencedItsEtcdIsErasedOnlyAfterTheFinish() {
        TestCluster etcd = clusters.plain("erased-etcd", new EtcdKind(true), 1);
        Trial trial =
                new Trial(
                        etcd,
                        clusters.plain(
                                "erased",
                                new LatticeKind(Trial.source("prod", etcd.endpoints())),
                                1),
                        "copy");
        var _ = trial.runOnCluster("tenant", "create", "copy").orThrow();
        trial.start("prod");
        trial.awaitEqual();
        var _ = trial.run("adopt", "switch", "--force").orThrow();
        var _ = trial.runOnCluster("tenant", "suspend", "copy").orThrow();

        assertThat(trial.runOnCluster("tenant", "erase", "copy", "--yes").err())
                .contains("has fenced the etcd cluster", "Run `lattice adopt finish` first");
        var _ = trial.run("adopt", "finish").orThrow();
        assertThat(trial.runOnCluster("tenant", "erase", "copy", "--yes").exit()).isZero();
    }

    @Test
    void theCopyIsClosedOnceEtcdRefusesLatticesOwnCalls() {
        Trial trial = follow("closed");

        trial.etcdctl("user", "add", "root:secret");
        trial.etcdctl("user", "grant-role", "root", "root");
        trial.etcdctl("auth", "enable");

        trial.awaitProblem("etcd's role root");
        assertThatThrownBy(() -> value(trial, true)).hasMessageContaining("cannot relay calls");
    }

    @Test
    void aSecondCopyServesNothingCurrentFromAnEtcdThatTheFirstHasFenced() {
        Trial first = follow("second", Trial.tenant("other"));
        Trial second = new Trial(first.etcd(), first.lattice(), "other");
        second.start("prod");
        second.awaitEqual();

        var _ = first.run("adopt", "switch", "--force").orThrow();

        second.awaitProblem("the alarm CORRUPT");
        assertThatThrownBy(() -> value(second, false)).hasMessageContaining("cannot relay calls");
    }

    @Test
    void theBackupContinuesAcrossTheSwitch() throws IOException {
        Path backup = Files.createDirectory(folder.resolve("backup"));
        Path snapshot = folder.resolve("etcd.db");
        Trial trial = follow("backup", Trial.backup(backup));
        NodeClient client = trial.lattice().client(0);
        trial.awaitSaved(_ -> true);
        client.grantWithKeys(5, 3_600, "relayed", 1);

        var _ = trial.run("adopt", "switch", "--force").orThrow();
        client.grantWithKeys(6, 3_600, "own", 1);
        trial.awaitSaved(mark -> mark.getRevision() == 4);

        var _ =
                trial.run("backup", "restore", "--from=" + backup, "--output=" + snapshot)
                        .orThrow();
        trial.restoreEtcd(snapshot);
        assertThat(trial.etcd().client(0).hashKv(0).getHash())
                .isEqualTo(client.hashKv(0).getHash());
        assertThat(trial.etcdctl("lease", "list")).contains("found 2 leases");
    }

    @Test
    void writesToAnEtcdWhoseFenceWasLiftedAreReported() {
        Trial trial = follow("lifted");
        assertThat(trial.run("adopt", "finish").err()).contains("has not switched from etcd yet");
        var _ = trial.run("adopt", "switch", "--force").orThrow();

        trial.etcdctl("alarm", "disarm");
        trial.awaitProblem("the old etcd accepts writes again");
        trial.etcdctl("put", "k", "lost");

        trial.awaitProblem("etcd is at revision 3, but the switch was at 2");
        assertThat(trial.run("adopt", "finish").err()).contains("Lattice lacks those changes");
        var _ = trial.run("adopt", "finish", "--force").orThrow();
        assertThat(trial.status().getState()).isEqualTo(AdoptionStatus.State.NONE);
    }

    @Test
    void aForcedCopyOfTheClusterNeitherWritesToEtcdNorFencesIt() {
        Trial trial = follow("forced");
        trial.lattice().takeDown(0);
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
                    .contains("was restored or recovered from the one that followed etcd");
            assertThatThrownBy(
                            () -> trial.lattice().client(0).kv(30).put(Trial.put("k", 1).build()))
                    .hasMessageContaining("a copy of a running etcd");
        }
        assertThat(trial.etcdctl("alarm", "list")).isEmpty();
        assertThat(trial.etcd().client(0).revision()).isEqualTo(2);
    }
}
