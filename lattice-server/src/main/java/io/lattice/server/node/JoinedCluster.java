package io.lattice.server.node;

import io.lattice.gateway.security.NodeTls;
import io.lattice.gateway.security.TlsReloader;
import io.lattice.raft.ClusterSearch;
import io.lattice.raft.RaftHost;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.server.config.InitialState;
import io.lattice.server.config.LatticeConfig;
import java.io.IOException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// What the cluster is called that a node joins. Whoever joins one of etcd's needn't know that: its members do.
public final class JoinedCluster {
    private static final Logger LOG = LoggerFactory.getLogger(JoinedCluster.class);

    private JoinedCluster() {}

    /// Whether a node has no data, and is to get them from others.
    public static boolean isJoining(LatticeConfig config) throws IOException {
        LatticeConfig.Cluster cluster = config.cluster();
        return cluster.initialState() == InitialState.EXISTING
                && cluster.peers().size() > 1
                && RaftHost.nodeOf(config.paths().dataDir()).isEmpty();
    }

    /// The configuration of a node that joins, with the name that the cluster has. If a member that was renamed has this node's id, the node gets another one; its member name stays. Waits for a member to answer.
    ///
    /// @throws IOException if a file can't be read
    public static LatticeConfig named(LatticeConfig config)
            throws IOException, InterruptedException {
        LatticeConfig.Cluster cluster = config.cluster();
        List<PeerAddress> others =
                cluster.peers().stream()
                        .filter(peer -> !peer.nodeId().equals(cluster.nodeId()))
                        .map(peer ->
                                new PeerAddress(
                                        peer.nodeId(),
                                        peer.raftAddress().host(),
                                        peer.raftAddress().port()))
                        .toList();
        try (TlsReloader certificates = new TlsReloader(TlsReloader.INTERVAL)) {
            NodeTls tls = RaftMapping.tls(cluster, certificates);
            ClusterSearch.Found found =
                    ClusterSearch.run(
                            cluster.nodeId(),
                            cluster.name(),
                            others,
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
