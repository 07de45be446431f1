package io.lattice.it.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.it.Clusters;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.Etcdctl;
import io.lattice.it.cluster.NodeSpec;
import io.lattice.it.cluster.Ports;
import io.lattice.it.cluster.TestCluster;
import io.lattice.proto.admin.AdoptionStatus;
import io.lattice.proto.etcdserverpb.PutRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// An ordinary etcd gets a switch without force, or the start says what is needed for one.
@Tag("faults")
class SourceSetUpsTest {
    @RegisterExtension static final Clusters clusters = new Clusters();

    @TempDir Path folder;

    private static void switchWithoutForce(Trial trial) {
        trial.start("prod");
        trial.await("a switch is safe", AdoptionStatus::getSwitchable);
        var _ = trial.run("adopt", "switch").orThrow();
        assertThat(trial.run("adopt", "finish").orThrow().out()).contains("can be stopped");
    }

    /// A member that has never run keeps the cluster's version low, as one of release 3.4 does.
    @Test
    void anOlderClusterVersionIsRefusedWithoutAnEntryInItsLog() {
        TestCluster etcd =
                clusters.prepare(
                        TestCluster.Plan.plain(
                                new EtcdKind(false, 0, "etcd-3.5"),
                                3,
                                clusters.directory("old-etcd")));
        etcd.startNode(0);
        etcd.startNode(1);
        etcd.awaitReady(0);
        etcd.awaitReady(1);
        Trial trial = Trial.prepare(clusters, "old", etcd, etcd.clientUrl(0), "");
        long index = etcd.client(0).status().getRaftIndex();

        assertThat(trial.run("adopt", "start", "prod").err())
                .contains("cluster version is below 3.5", "lattice migrate");
        assertThatThrownBy(() -> trial.start("prod"))
                .hasMessageContaining("cluster version is below 3.5");
        assertThat(etcd.client(0).status().getRaftIndex()).isEqualTo(index);
    }

    @Test
    void oneEndpointWithoutHttpNeedsTheMetricsOfAllMembers() {
        Function<NodeSpec, String> http = node -> "http://127.0.0.1:" + node.metricsPort();
        TestCluster etcd =
                clusters.plain(
                        "k3s-etcd",
                        new EtcdKind(
                                false,
                                0,
                                "etcd",
                                node -> List.of("--listen-client-http-urls=" + http.apply(node))),
                        2);
        String urls =
                "metrics_urls = [\"%s\", \"%s\"]\n"
                        .formatted(http.apply(etcd.node(0)), http.apply(etcd.node(1)));
        Trial trial =
                Trial.prepare(
                        clusters,
                        "k3s",
                        etcd,
                        etcd.clientUrl(0),
                        urls + Trial.source("bare", etcd.clientUrl(0)));

        assertThat(trial.run("adopt", "start", "bare").orThrow().err())
                .contains("2 member(s)", "needs --force", "metrics_urls");
        var _ = trial.run("adopt", "cancel", "--yes").orThrow();

        switchWithoutForce(trial);
    }

    @Test
    void aTenantThatAlreadyFollowsTheEtcdIsNamed() {
        TestCluster etcd = clusters.plain("shared-etcd", new EtcdKind(true), 1);
        Trial second =
                Trial.prepare(clusters, "shared", etcd, etcd.endpoints(), Trial.tenant("first"));
        assertThat(second.findings()).doesNotContain("already follows");

        new Trial(etcd, second.lattice(), "first").start("prod");

        assertThat(second.findings()).contains("tenant first already follows this etcd");
    }

    @Test
    void aMemberWithoutMetricsIsNamed() {
        TestCluster etcd = clusters.plain("learner-etcd", new EtcdKind(false), 1);
        Trial trial = Trial.prepare(clusters, "learner", etcd, etcd.endpoints(), "");
        assertThat(trial.findings()).contains("possible once");

        trial.etcdctl(
                "member",
                "add",
                "next",
                "--learner",
                "--peer-urls=http://127.0.0.1:" + Ports.free());

        assertThat(trial.findings()).contains("no metrics for etcd's learner");
    }

    @Test
    void keysOfTheV2ApiPreventASwitch() {
        TestCluster etcd =
                clusters.plain(
                        "v2-etcd",
                        new EtcdKind(false, 0, "etcd-3.5", _ -> List.of("--enable-v2")),
                        1);
        Trial trial = Trial.prepare(clusters, "v2", etcd, etcd.endpoints(), "");
        assertThat(trial.findings()).doesNotContain("v2");

        var _ =
                Command.run(
                                Trial.LIMIT,
                                List.of(
                                        "curl",
                                        "-fsS",
                                        "--noproxy",
                                        "*",
                                        "-XPUT",
                                        "-dvalue=db1",
                                        etcd.endpoints() + "/v2/keys/leader"))
                        .orThrow();

        assertThat(trial.findings()).contains("v2 API");
        trial.start("prod");
        trial.await(
                "the keys are found",
                status -> status.getVerified() && status.getBypass().contains("v2 API"));
        assertThat(trial.run("adopt", "switch").err()).contains("nothing was changed", "v2 API");
    }

    @Test
    void anEtcdThatWasRestoredWithABumpAndIsFullIsSwitched() throws IOException {
        TestCluster etcd = clusters.plain("full-etcd", new EtcdKind(true).withQuota(1 << 20), 1);
        Trial trial = Trial.prepare(clusters, "full", etcd, etcd.endpoints(), "");
        Path snapshot = folder.resolve("etcd.db");
        trial.etcdctl("put", "k", "v");
        trial.etcdctl("snapshot", "save", snapshot.toString());
        trial.restoreEtcd(snapshot, etcd, "--bump-revision=1000000", "--mark-compacted");
        PutRequest large = Trial.put("large", 1 << 20).build();
        assertThatThrownBy(() -> etcd.client(0).kv(30).put(large))
                .hasMessageContaining("space exceeded");
        assertThat(trial.findings()).contains("NOSPACE");
        trial.start("prod");
        trial.await("the copy is verified", AdoptionStatus::getVerified);
        Etcdctl own = new Etcdctl(trial.lattice().endpoints(), null);
        assertThat(own.run("alarm", "list").orThrow().out()).contains("NOSPACE");

        switchWithoutForce(trial);

        assertThat(own.run("alarm", "list").orThrow().out()).isEmpty();
        assertThat(trial.lattice().client(0).kv(30).put(large).getHeader().getRevision())
                .isEqualTo(1_000_003);
    }
}
