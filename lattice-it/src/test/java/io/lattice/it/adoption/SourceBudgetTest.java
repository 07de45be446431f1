package io.lattice.it.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.Await;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.GivenHeap;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Following gives way before etcd's own clients suffer.
@Tag("faults")
class SourceBudgetTest {
    @RegisterExtension static final Clusters clusters = new Clusters();

    @AutoClose private Forwarder link;

    /// Starts a first copy of 12 MB that never ends.
    private Trial stallFirstCopy(String name, EtcdKind kind) throws IOException {
        TestCluster etcd = clusters.plain(name + "-etcd", kind, 1);
        for (int i = 0; i < 120; i++) {
            var _ = etcd.client(0).kv(30).put(Trial.put("key" + i, 100_000).build());
        }
        link = new Forwarder(etcd);
        link.stallAfter(1 << 20);
        Trial trial = Trial.prepare(clusters, name, etcd, link.url(), "");
        trial.start("prod");
        File scratch = trial.lattice().node(0).directory().resolve("data/adoption.tmp").toFile();
        Await.until(
                "the download runs",
                Trial.LIMIT,
                () ->
                        scratch.exists()
                                && Stream.of(scratch.listFiles())
                                        .anyMatch(file -> file.length() > 0));
        return trial;
    }

    @ParameterizedTest
    @ValueSource(strings = {"etcd-3.5", "etcd"})
    void aSnapshotEndsBeforeEtcdIsFull(String program) throws IOException {
        Trial trial = stallFirstCopy("quota-" + program, new EtcdKind(false, 20 << 20, program));

        for (int i = 0; i < 2; i++) {
            var _ = trial.etcd().client(0).kv(30).put(Trial.put("more", 1 << 20).build());
        }

        trial.awaitProblem("raise its quota of " + (20 << 20));
        assertThat(trial.etcdctl("alarm", "list")).isEmpty();
    }

    @Test
    void aSnapshotGivesWayToADefragmentation() throws IOException {
        Trial trial = stallFirstCopy("defrag", new EtcdKind(false));
        link.stallAfter(Long.MAX_VALUE);

        trial.etcdctl("defrag", "--command-timeout=60s");

        trial.awaitLog(0, "the download of a snapshot from etcd was aborted");
        trial.awaitEqual();
    }

    @Test
    @OwnProcesses
    void aRevisionThatIsTooLargeForTheHeapComesFromASnapshot() {
        TestCluster etcd = clusters.plain("large-etcd", new EtcdKind(false), 1);
        LatticeKind kind = new LatticeKind(Trial.source("prod", etcd.endpoints()));
        Trial trial =
                new Trial(etcd, clusters.plain("large", new GivenHeap(128, kind), 1), "default");
        etcd.client(0).grantWithKeys(5, 3_600, "k".repeat(2_000), 3_000);
        trial.start("prod");
        trial.awaitEqual();

        trial.etcdctl("lease", "revoke", "5");

        trial.awaitEqual();
        assertThat(trial.lattice().process(0).logText())
                .containsSubsequence("exceeds maximum size", "copies a snapshot");
    }

    @Test
    void theStatusSaysThatWorkWaitsForASlowEtcd() throws IOException {
        TestCluster etcd = clusters.plain("slow-etcd", new EtcdKind(false), 1);
        link = new Forwarder(etcd);
        Trial trial = Trial.prepare(clusters, "slow", etcd, link.url() + "/", "");
        trial.start("prod");
        trial.awaitEqual();

        link.delay(Duration.ofMillis(900));

        Await.until(
                "following gives way",
                Trial.LIMIT,
                () -> trial.run("adopt", "status").out().contains("etcd responds slowly"));
    }
}
