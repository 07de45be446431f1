package io.lattice.it.failover;

import io.lattice.it.cluster.TestCertificates;
import io.lattice.it.cluster.TestCluster;
import io.lattice.it.manifest.ControlPlane;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/// Writes a failover test's manifest with several Raft groups (g1, g2 and so on) to the control
/// plane. Each group spans all nodes and has one tenant: the default tenant in g1, t2 in g2, and so
/// on. The client certificate may use all tenants.
final class Groups {
    /// As many as the client certificate has names for.
    static final int MOST = TestCertificates.TENANTS;

    private Groups() {}

    /// Writes the manifest.
    ///
    /// @param cluster to be started with it, so far only prepared
    /// @param count 1 to [#MOST]
    /// @return the tenants, that of g1 first
    static List<ClusterTenant> put(ControlPlane controlPlane, TestCluster cluster, int count) {
        int[] nodes = IntStream.range(0, cluster.size()).toArray();
        List<ClusterTenant> tenants = new ArrayList<>();
        for (int number = 1; number <= count; number++) {
            String group = "g" + number;
            ClusterTenant tenant = ClusterTenant.of(cluster, number == 1 ? null : "t" + number);
            controlPlane.putGroup(group, cluster, nodes);
            controlPlane.putTenant(tenant.title(), group, TestCertificates.clientIdentity(number));
            tenants.add(tenant);
        }
        return tenants;
    }
}
