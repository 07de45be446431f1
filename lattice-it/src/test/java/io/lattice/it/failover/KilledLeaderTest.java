package io.lattice.it.failover;

import io.lattice.it.Clusters;
import io.lattice.it.OwnProcesses;
import io.lattice.it.cluster.LatticeKind;
import io.lattice.it.cluster.TestCluster;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// The failover of `make test`, on three nodes with mutual TLS. Unlike the other faults, it needs no root.
@OwnProcesses
class KilledLeaderTest {
    @RegisterExtension static final Clusters CLUSTERS = new Clusters();

    @Test
    void nothingIsLostDoubledOrStale() {
        TestCluster cluster = CLUSTERS.secure("lattice", new LatticeKind(), 3);

        FailoverTest.play(
                FailoverTest.run(cluster, List.of(ClusterTenant.of(cluster, null))),
                Fault.KILL_LEADER);
    }
}
