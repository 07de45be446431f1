package io.lattice.it.differential;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Clusters;
import io.lattice.it.CommitSeed;
import io.lattice.it.Needs;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.LatticeKind;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Lattice against the real etcd. `-Dlattice.seed=N` replays, `-Dlattice.sequences=N` sets how much.
///
/// One node and three nodes answer random requests, leases mixed with keys, and the requests of a Kubernetes API
/// server.
@Tag(Needs.GO)
class LatticeDifferentialTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final int SEQUENCES = Integer.getInteger("lattice.sequences", 500);
    private static final int MIN_SEQUENCES = 25;

    /// Stores that all runs so far have found alike, by the number of Lattice's nodes: a run makes them level, not new.
    private static final Map<Integer, DifferentialRun.Pair> STANDING = new HashMap<>();

    private static int started;

    /// What a test starts ends with it.
    @BeforeAll
    static void startStanding() {
        STANDING.put(1, start(1));
        STANDING.put(3, start(3));
    }

    private static DifferentialRun.Pair pair(int nodes) {
        DifferentialRun.Pair standing = STANDING.remove(nodes);
        return standing != null ? standing : start(nodes);
    }

    private static DifferentialRun.Pair start(int nodes) {
        started++;
        String suffix = nodes + "-" + started;
        return new DifferentialRun.Pair(
                new ClusterStore("etcd", CLUSTERS.plain("etcd-" + suffix, new EtcdKind(false), 1)),
                new ClusterStore(
                        "Lattice", CLUSTERS.plain("lattice-" + suffix, new LatticeKind(), nodes)));
    }

    private static Coverage run(String name, int nodes, int sequences, SequenceSource source) {
        long seed = CommitSeed.of(name);
        System.out.printf("%s: -Dlattice.seed=%d -Dlattice.sequences=%d%n", name, seed, sequences);
        DifferentialRun.Pair[] used = new DifferentialRun.Pair[1];
        Coverage coverage =
                new DifferentialRun(() -> used[0] = pair(nodes))
                        .run(new DifferentialRun.Plan(name, seed, sequences, source));
        STANDING.put(nodes, used[0]);
        System.out.printf("%s: %d requests alike%n%s%n", name, coverage.requests(), coverage);
        return coverage;
    }

    private static int share(int part) {
        return Math.max(MIN_SEQUENCES, SEQUENCES / part);
    }

    @Test
    @Tag("faults")
    void oneNodeAnswersRandomRequestsLikeEtcd() {
        Coverage coverage = run("random requests, one node", 1, SEQUENCES, new RandomRequests());

        assertThat(coverage.requests()).isGreaterThan(SEQUENCES * 5L);
    }

    @Test
    @Tag("faults")
    void anyOfThreeNodesAnswersRandomRequestsLikeEtcd() {
        Coverage coverage = run("random requests, three nodes", 3, share(10), new RandomRequests());

        assertThat(coverage.requests()).isGreaterThan(share(10) * 5L);
    }

    @Test
    @Tag("faults")
    void oneNodeAnswersLeaseRequestsLikeEtcd() {
        Coverage coverage = run("leases, one node", 1, share(3), new LeaseRequests());

        assertLeasesCovered(coverage, share(3));
    }

    @Test
    @Tag("faults")
    void anyOfThreeNodesAnswersLeaseRequestsLikeEtcd() {
        Coverage coverage = run("leases, three nodes", 3, share(10), new LeaseRequests());

        assertLeasesCovered(coverage, share(10));
    }

    private static void assertLeasesCovered(Coverage coverage, int sequences) {
        for (String title :
                new String[] {"LeaseGrant", "LeaseRevoke", "LeaseKeepAlive", "LeaseTimeToLive"}) {
            assertThat(coverage.of(title, "OK")).as(title).isGreaterThan(sequences / 2);
        }
        assertThat(coverage.of("Put", "etcdserver: requested lease not found")).isPositive();
        assertThat(coverage.of("LeaseGrant", "etcdserver: lease already exists")).isPositive();
        assertThat(coverage.of("LeaseGrant", "etcdserver: too large lease TTL")).isPositive();
    }

    @Test
    void anyOfThreeNodesAnswersKubernetesRequestsLikeEtcd() {
        Coverage coverage =
                run("Kubernetes' requests, three nodes", 3, share(10), new KubernetesRequests());

        assertThat(coverage.of("Txn", "OK")).isGreaterThan(share(10) * 5L);
    }
}
