package io.lattice.it.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.lattice.it.Clusters;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.etcdserverpb.KVGrpc;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.store.BackupMark;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// etcd may still serve other clients when its copy is restored, so that copy must take no writes.
@Tag("faults")
class RestoredAdoptionTest {
    @RegisterExtension static final Clusters clusters = new Clusters();

    @TempDir Path backup;

    private Trial follow(String name) {
        TestCluster etcd = clusters.plain(name + "-etcd", new EtcdKind(true), 1);
        Trial trial = Trial.prepare(clusters, name, etcd, etcd.endpoints(), Trial.backup(backup));
        trial.etcdctl("put", "k", "first");
        trial.start("prod");
        trial.awaitEqual();
        trial.awaitSaved(BackupMark::getFollowing);
        return trial;
    }

    private void restore(Trial trial) {
        TestCluster lattice = trial.lattice();
        lattice.takeDown(0);
        lattice.wipe(0);
        Command.lattice(
                        Trial.LIMIT,
                        List.of(
                                "backup",
                                "restore",
                                "--from=" + backup,
                                "--data-dir=" + lattice.node(0).directory().resolve("data"),
                                "--bump-revision=1000",
                                "--mark-compacted"))
                .orThrow();
        lattice.startNode(0);
    }

    private static void requireStopped(Trial trial) {
        trial.awaitProblem("restored from a backup");
        var copy = KVGrpc.newBlockingStub(trial.copy(0));
        assertThatThrownBy(() -> copy.put(Trial.put("k", 1).build()))
                .hasMessageContaining("lattice adopt status");
        assertThat(
                        copy.range(
                                        RangeRequest.newBuilder()
                                                .setKey(ByteString.copyFromUtf8("k"))
                                                .setSerializable(true)
                                                .build())
                                .getKvs(0)
                                .getValue()
                                .toStringUtf8())
                .isEqualTo("first");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestoredCopyIsStoppedAndCanFollowAgain(boolean cancelled) {
        Trial trial = follow("restored-" + cancelled);
        if (cancelled) {
            trial.run("adopt", "cancel", "--yes", "--force").orThrow();
        }
        assertThat(
                        Command.lattice(
                                        Trial.LIMIT,
                                        List.of(
                                                "recover",
                                                "--config=" + trial.lattice().node(0).config()))
                                .orThrow()
                                .out())
                .contains("nothing to recover");

        restore(trial);

        Await.until(
                "the node responds",
                Trial.LIMIT,
                () -> trial.run("adopt", "status").out().contains("restored from a backup"));
        assertThat(trial.runOnCluster("status").out()).contains("lattice adopt status");
        requireStopped(trial);
        trial.run("adopt", "cancel", "--yes", "--force").orThrow();
        trial.start("prod");
        trial.awaitEqual();
    }

    @Test
    void aStandbyIsStoppedUnlessItsOriginalHasSwitched() {
        Trial trial = follow("original");
        Trial second =
                new Trial(
                        trial.etcd(),
                        clusters.plain(
                                "standbys",
                                new LatticeKind(Trial.tenant("early") + Trial.tenant("late")),
                                1),
                        "early");
        for (String standby : List.of("early", "late")) {
            followOnce(second, standby);
        }
        assertThat(second.runOnCluster("tenant", "promote", "early").orThrow().out())
                .contains("stopped copy");
        requireStopped(second);

        trial.run("adopt", "switch", "--force").orThrow();
        trial.awaitSaved(mark -> !mark.getFollowing());

        followOnce(second, "late");
        assertThat(second.runOnCluster("tenant", "promote", "late", "--force").orThrow().out())
                .contains("it serves clients now");
        restore(trial);
        trial.awaitRelayedWrite(0);
    }

    private void followOnce(Trial cluster, String standby) {
        cluster.runOnCluster(
                        "backup",
                        "follow",
                        "--once",
                        "--from=" + backup,
                        "--tenant=default",
                        "--into=" + standby)
                .orThrow();
    }
}
