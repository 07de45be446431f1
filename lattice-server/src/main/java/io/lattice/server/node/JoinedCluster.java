package io.lattice.server.node;

import io.lattice.gateway.security.NodeTls;
import io.lattice.gateway.security.TlsReloader;
import io.lattice.raft.ClusterSearch;
import io.lattice.raft.RaftHost;
import io.lattice.server.config.InitialState;
import io.lattice.server.config.LatticeConfig;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Discovers the name of the cluster that a node is joining, by asking the existing members.
/// Lattice nodes need the name to talk to each other, but etcd does not require the operator of a
/// joining member to supply it. The `etcd`-compatible program therefore uses this class when a node
/// without data joins an existing cluster. If the cluster already knows the node's id, the node
/// also gets a distinct id, with a suffix derived from its Raft address.
public final class JoinedCluster {
    private static final Logger LOG = LoggerFactory.getLogger(JoinedCluster.class);

    private JoinedCluster() {}

    /// Returns whether the node has no data and is configured to join an existing cluster.
    public static boolean isJoining(LatticeConfig config) throws IOException {
        LatticeConfig.Cluster cluster = config.cluster();
        return cluster.initialState() == InitialState.EXISTING
                && cluster.peers().size() > 1
                && RaftHost.nodeOf(config.paths().dataDir()).isEmpty();
    }

    /// Returns whether the node has peers, and data of another cluster than the configured one.
    public static boolean isMisnamed(LatticeConfig config) throws IOException {
        return config.cluster().peers().size() > 1
                && RaftHost.isOfOtherCluster(
                        config.paths().dataDir(), Placement.clusterId(config.cluster().name()));
    }

    /// Returns the configuration of a joining node with the cluster's actual name. Blocks until a
    /// member responds. If a renamed member already uses this node's id, the node gets a different
    /// id but keeps its member name.
    ///
    /// @throws IOException if a file cannot be read
    public static LatticeConfig named(LatticeConfig config)
            throws IOException, InterruptedException {
        LatticeConfig.Cluster cluster = config.cluster();
        try (TlsReloader certificates = new TlsReloader(TlsReloader.INTERVAL)) {
            NodeTls tls = RaftMapping.tls(cluster, certificates);
            ClusterSearch.Found found =
                    ClusterSearch.run(
                            cluster.nodeId(),
                            cluster.name(),
                            RaftMapping.otherPeers(cluster),
                            RaftMapping.peerTls(cluster, tls),
                            config.raft().electionTimeoutMax());
            LOG.info("joining the cluster {}", found.cluster());
            LatticeConfig joining = config.withClusterName(found.cluster());
            return found.nodeIds().contains(cluster.nodeId())
                    ? joining.withNodeId(
                            "%s-%08x"
                                    .formatted(
                                            cluster.nodeId(),
                                            cluster.raftAddress().toString().hashCode()))
                    : joining;
        }
    }
}
