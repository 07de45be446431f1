package io.lattice.server.node;

import io.lattice.gateway.security.TlsReloader;
import io.lattice.raft.PeerCensus;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.member.StoppedMember;
import io.lattice.server.config.LatticeConfig;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Consumer;

/// Carries out a forced recovery where an orchestrator runs the same command on every node before each start. The
/// survivor is forced, and each other node moves its data aside once the new cluster has a leader. It happens only once,
/// because the new cluster has another id.
///
/// @param survivor the id of the node whose data is kept
/// @param lostId the id of the first group's log in the cluster that has lost its majority
/// @param report receives what is done, or what is awaited
public record OrchestratedRecovery(
        LatticeConfig config, String survivor, long lostId, Consumer<String> report) {
    private static final Duration PAUSE = Duration.ofMillis(250);

    /// Takes this node's step. It can be repeated after a kill.
    public void run(NewCluster.Options options) throws IOException, InterruptedException {
        LatticeConfig.Cluster cluster = config.cluster();
        OptionalLong own =
                StoppedMember.logId(RaftMapping.node(config), Placement.clusterId(cluster.name()));
        if (own.isEmpty()) {
            report.accept("nothing is changed, because this node has no data");
        } else if (own.getAsLong() != lostId) {
            report.accept(
                    "nothing is changed, because this node has the data of cluster %016x, which is not the cluster to be recovered"
                            .formatted(own.getAsLong()));
        } else if (cluster.nodeId().equals(survivor)) {
            report.accept(
                    "this node is now the only voter of "
                            + String.join(", ", NewCluster.force(config, options, Map.of())));
        } else {
            awaitNewLeader();
            // The data directory goes last, because it says that this step is due.
            String suffix = ".old-" + Instant.now().getEpochSecond();
            for (Path directory : List.of(config.paths().walDir(), config.paths().dataDir())) {
                if (FileTrees.exists(directory)) {
                    FileTrees.moveOver(
                            directory, directory.resolveSibling(directory.getFileName() + suffix));
                }
            }
            report.accept(
                    "this node joins the recovered cluster; its old directories were renamed with the suffix "
                            + suffix);
        }
    }

    private void awaitNewLeader() throws IOException, InterruptedException {
        List<PeerAddress> others = RaftMapping.otherPeers(config.cluster());
        if (others.stream().noneMatch(peer -> peer.nodeId().equals(survivor))) {
            throw new IOException(
                    "cannot recover from node %s: it is not listed in this node's cluster.peers. Check the name of the surviving node, and that cluster.peers lists it."
                            .formatted(survivor));
        }
        report.accept(
                "waiting until the cluster that is recovered from %s has a leader"
                        .formatted(survivor));
        try (TlsReloader certificates = new TlsReloader(TlsReloader.INTERVAL);
                PeerCensus census = LostCluster.census(config, certificates, true)) {
            while (true) {
                for (PeerAddress peer : others) {
                    if (census.leadsOtherThan(peer, lostId)) {
                        return;
                    }
                }
                Thread.sleep(PAUSE);
            }
        }
    }
}
