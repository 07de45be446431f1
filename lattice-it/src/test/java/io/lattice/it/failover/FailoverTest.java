package io.lattice.it.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.CommitSeed;
import io.lattice.it.cluster.DiskFaults;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.NamespaceNetwork;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.cluster.TestNetwork;
import io.lattice.it.manifest.ControlPlane;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// A round of each fault on one three-node Lattice with mutual TLS; `-Dlattice.rounds=N` sets how many.
/// [KilledLeaderTest] has the killed leader.
@Tag("faults")
class FailoverTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final int ROUNDS = Integer.getInteger("lattice.rounds", 1);
    private static final int NAMESPACES = 78;
    private static final int GROUPS_NAMESPACES = 79;
    private static final int OTHER_NAMESPACES = 80;
    private static final int GROUPS = 3;

    /// For all faults: on disks that can fail, and a network that can be cut.
    private static FailoverRun standing;

    @BeforeAll
    static void start() {
        standing = start("lattice", NAMESPACES);
    }

    private static FailoverRun start(String name, int namespaces) {
        TestCluster cluster =
                CLUSTERS.start(
                        new TestCluster.Plan(
                                new LatticeKind(
                                        "",
                                        DiskFaults.create(
                                                CLUSTERS.directory(name + "-disk-faults"))),
                                3,
                                CLUSTERS.directory(name),
                                true,
                                0,
                                NamespaceNetwork.create(namespaces, 3)));
        return run(cluster, List.of(ClusterTenant.of(cluster, null)));
    }

    /// After a round that broke off, each fault has a cluster of its own.
    @ParameterizedTest
    @EnumSource(names = "KILL_LEADER", mode = EnumSource.Mode.EXCLUDE)
    void nothingIsLostDoubledOrStale(Fault fault) {
        play(
                standing.isBrokenOff()
                        ? start("without-" + fault.name(), OTHER_NAMESPACES)
                        : standing,
                fault);
    }

    /// With several groups the node that is cut off leads one and follows in others.
    @Test
    void neitherIsAnythingInSeveralGroups() {
        TestNetwork network = NamespaceNetwork.create(GROUPS_NAMESPACES, 3);
        ControlPlane manifest =
                new ControlPlane(
                        CLUSTERS.start(
                                new TestCluster.Plan(
                                        new EtcdKind(false),
                                        1,
                                        CLUSTERS.directory("cp"),
                                        false,
                                        0,
                                        network.outside())));
        TestCluster cluster =
                CLUSTERS.prepare(
                        new TestCluster.Plan(
                                LatticeKind.placed(manifest.section()),
                                3,
                                CLUSTERS.directory("groups"),
                                true,
                                0,
                                network));
        List<ClusterTenant> tenants = Groups.put(manifest, cluster, GROUPS);
        cluster.startAll();
        play(run(cluster, tenants), Fault.PARTITION_LEADER);
    }

    static FailoverRun run(TestCluster cluster, List<ClusterTenant> tenants) {
        long seed = CommitSeed.of("failover");
        System.out.printf("seed %d%n", seed);
        return new FailoverRun(cluster, tenants, seed, System.out::println);
    }

    static void play(FailoverRun run, Fault fault) {
        FailoverRun.Result result = run.run(fault, ROUNDS);

        System.out.println(fault.title() + ": " + result.summary());
        assertThat(result.violations()).isEmpty();
        assertThat(result.rounds()).isEqualTo(ROUNDS);
    }
}
