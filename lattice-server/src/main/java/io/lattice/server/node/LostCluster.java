package io.lattice.server.node;

import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.groups.GroupsService;
import io.lattice.gateway.security.TlsReloader;
import io.lattice.proto.peer.GroupsGrpc;
import io.lattice.raft.PeerCensus;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.peer.PeerTls;
import io.lattice.server.catalog.OwnManifests;
import io.lattice.server.config.LatticeConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Decides, for a node without data, whether its whole cluster is lost and has to be restored. A
/// peer that does not respond may have the newest data, so no timeout ends the wait for it.
///
/// Keep this open during the restore. The peers then wait for this node, instead of starting a
/// cluster that adds to the backup. Used by one thread.
public final class LostCluster implements AutoCloseable {
    private static final long PAUSE_MS = 250;

    private final TlsReloader certificates = new TlsReloader(TlsReloader.INTERVAL);
    private final List<PeerAddress> others;
    private final PeerCensus census;

    /// Opens the node's Raft port.
    ///
    /// @throws IOException if the port or a certificate cannot be used
    public LostCluster(LatticeConfig config) throws IOException {
        this.others = RaftMapping.otherPeers(config.cluster());
        this.census = census(config, certificates, false);
    }

    /// Opens the Raft port of a node that has not started. `lattice recover` finds the node there.
    ///
    /// @param hasData whether the node has data of the first group
    static PeerCensus census(LatticeConfig config, TlsReloader certificates, boolean hasData)
            throws IOException {
        LatticeConfig.Cluster cluster = config.cluster();
        Manifest manifest = OwnManifests.ofSurvivor(config);
        GroupsService service = new GroupsService(_ -> null);
        service.handle(
                GroupsGrpc.getSurveyMethod(),
                (request, _) -> new NodeSurveys(config, manifest, request).ofWaiting(hasData));
        PeerTls tls = RaftMapping.peerTls(cluster, RaftMapping.tls(cluster, certificates));
        return new PeerCensus(RaftMapping.settings(config, List.of(), tls), service.bindService());
    }

    /// Blocks until all peers say that they have no data, or one of them leads the cluster. A peer
    /// with data but without a majority decides nothing: this node could not join it, and its volume
    /// may be the next to be deleted.
    ///
    /// @param waiting receives the reason for waiting whenever it changes
    /// @return true if the cluster is lost, and false if it runs
    public boolean confirm(Consumer<String> waiting) throws InterruptedException {
        String reported = "";
        while (true) {
            List<String> obstacles = new ArrayList<>();
            for (PeerAddress peer : others) {
                switch (census.stateOf(peer)) {
                    case LEADS -> {
                        return false;
                    }
                    case HAS_LOG -> obstacles.add(peer.nodeId() + " has data");
                    case UNKNOWN -> obstacles.add(peer.nodeId() + " does not respond");
                    case NO_LOG -> {}
                }
            }
            if (obstacles.isEmpty()) {
                return true;
            }
            String reason = String.join(", ", obstacles);
            if (!reason.equals(reported)) {
                reported = reason;
                waiting.accept(
                        "waiting until a peer is the leader (the cluster still runs) or all peers report that they have no data (it is lost): "
                                + reason
                                + ". Make sure that all peers are running. If a majority has lost its data, see docs/lost-majority.md.");
            }
            TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
        }
    }

    @Override
    public void close() {
        census.close();
        certificates.close();
    }
}
