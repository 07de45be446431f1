package io.lattice.it.tenant;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.lattice.it.Clusters;
import io.lattice.it.CommitSeed;
import io.lattice.it.GrownCluster;
import io.lattice.it.cluster.EtcdKind;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TenantChannels;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.differential.Call;
import io.lattice.it.differential.ClusterStore;
import io.lattice.it.differential.Coverage;
import io.lattice.it.differential.DifferentialRun;
import io.lattice.it.differential.LeaseRequests;
import io.lattice.it.differential.RandomRequests;
import io.lattice.it.differential.SequenceSource;
import io.lattice.it.differential.Store;
import io.lattice.it.differential.StoreReply;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Two tenants of one cluster, used at the same time with the same keys and lease ids, each answer like an etcd of their own:
/// revisions, history, compaction, leases and content hashes.
@Tag("faults")
class TenantDifferentialTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    private static final int SEQUENCES = Integer.getInteger("lattice.sequences", 150);

    private record TenantStore(String name, TestCluster cluster, String tenant) implements Store {
        @Override
        public int members() {
            return cluster.size();
        }

        @Override
        public CompletableFuture<StoreReply> send(int member, Call call, Message request) {
            return call.send(TenantChannels.of(cluster, member, tenant), request);
        }

        @Override
        public String toString() {
            return name;
        }
    }

    @Test
    void eachTenantIsAnEtcdOfItsOwn() {
        TestCluster lattice =
                CLUSTERS.plain("lattice", new LatticeKind("[tenants.tenant.acme]\n"), 3);

        CompletableFuture<Coverage> acme =
                CompletableFuture.supplyAsync(
                        () -> run(lattice, "acme", new RandomRequests(), SEQUENCES));
        CompletableFuture<Coverage> standard =
                CompletableFuture.supplyAsync(
                        () -> run(lattice, "default", new LeaseRequests(), SEQUENCES));

        assertThat(acme.join().requests()).isGreaterThan(SEQUENCES * 5L);
        assertThat(standard.join().requests()).isGreaterThan(SEQUENCES * 5L);
    }

    /// Two of the three nodes relay the requests at any time, and the tenant keeps moving.
    @Test
    void aTenantThatIsRelayedAndMovedIsStillAnEtcd() {
        GrownCluster grown = GrownCluster.start(CLUSTERS, "moving", 1, 3, "");
        grown.createGroup("g2", 1);
        grown.createTenant("moving", "g1");
        AtomicBoolean enough = new AtomicBoolean();
        CompletableFuture<Integer> moves =
                CompletableFuture.supplyAsync(
                        () -> {
                            int count = 0;
                            while (!enough.get() || count < 2) {
                                grown.move("moving", count++ % 2 == 0 ? "g2" : "g1");
                            }
                            return count;
                        },
                        Thread::startVirtualThread);

        try {
            assertThat(
                            run(grown.cluster(), "moving", new RandomRequests(), SEQUENCES / 3)
                                    .requests())
                    .isGreaterThan(SEQUENCES);
        } finally {
            enough.set(true);
        }

        assertThat(moves.join()).isGreaterThan(1);
    }

    private static Coverage run(
            TestCluster lattice, String tenant, SequenceSource source, int sequences) {
        long seed = CommitSeed.of(tenant);
        System.out.printf("tenant %s: -Dlattice.seed=%d%n", tenant, seed);
        TestCluster etcd;
        synchronized (CLUSTERS) {
            etcd = CLUSTERS.plain("etcd-" + tenant, new EtcdKind(false), 1);
        }
        return new DifferentialRun(() ->
                new DifferentialRun.Pair(
                        new ClusterStore("etcd", etcd),
                        new TenantStore("Lattice " + tenant, lattice, tenant)))
                .run(new DifferentialRun.Plan("tenant " + tenant, seed, sequences, source));
    }
}
