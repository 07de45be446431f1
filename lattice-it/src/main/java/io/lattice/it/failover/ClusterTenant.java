package io.lattice.it.failover;

import io.lattice.it.cluster.NodeClient;
import io.lattice.it.cluster.TestCluster;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// A tenant in a failover test, with the endpoints that its clients use.
///
/// @param name the tenant's name, or null for the default tenant, which needs no header
/// @param targets how its clients reach the nodes
record ClusterTenant(@Nullable String name, List<Target> targets) {
    ClusterTenant {
        targets = List.copyOf(targets);
    }

    /// Returns a tenant whose clients connect directly to the nodes.
    static ClusterTenant of(TestCluster cluster, @Nullable String name) {
        return new ClusterTenant(
                name,
                IntStream.range(0, cluster.size())
                        .mapToObj(i -> Target.of(cluster, i, name))
                        .toList());
    }

    /// Returns the tenant's name for messages.
    String title() {
        return name == null ? "default" : name;
    }

    /// Returns the harness's own client for this tenant on one node.
    NodeClient client(TestCluster cluster, int node) {
        NodeClient client = cluster.client(node);
        return name == null ? client : client.naming(name);
    }
}
