package io.lattice.it.cluster;

import java.util.List;

/// The network that connects the nodes of a [TestCluster], with operations to partition it.
public sealed interface TestNetwork extends AutoCloseable
        permits LoopbackNetwork, NamespaceNetwork {

    /// Returns the address of the node with this zero-based index.
    String address(int index);

    /// Returns the network for client-side processes that the nodes must be able to reach.
    LoopbackNetwork outside();

    /// Returns the prefix for the command line of the node's process.
    List<String> prefix(int index);

    /// Silently drops all packets between the node and every other node, in both directions.
    /// Clients can still reach the node.
    ///
    /// @throws UnsupportedOperationException on loopback
    void cutFromPeers(int index);

    /// Isolates the node as [#cutFromPeers(int)] does, and from the clients as well.
    void cutFromAll(int index);

    /// Removes all partitions.
    void heal();

    @Override
    void close();
}
