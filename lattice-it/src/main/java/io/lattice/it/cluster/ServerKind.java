package io.lattice.it.cluster;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Defines how a [TestCluster] configures and starts one kind of server, such as etcd or Lattice.
public sealed interface ServerKind
        permits EtcdKind, LatticeKind, LatticeAsEtcd, FewFiles, GivenHeap, MixedReleases {

    /// The cluster's name, nodes and certificates, as given in the nodes' configuration.
    ///
    /// @param tls the certificates, or null for plaintext
    record Layout(String name, List<NodeSpec> nodes, @Nullable TestCertificates tls) {
        public Layout {
            nodes = List.copyOf(nodes);
        }

        String scheme() {
            return tls == null ? "http" : "https";
        }
    }

    /// Writes what the node needs before its first start. Called again for a node that was wiped.
    void prepare(NodeSpec node, Layout layout);

    /// Returns the command line that runs the node in the foreground.
    ///
    /// @param rejoining whether the node starts after its stores were removed
    List<String> command(NodeSpec node, Layout layout, boolean rejoining);

    /// Returns the variables to add to the environment of the node's process.
    Map<String, String> environment(NodeSpec node);
}
