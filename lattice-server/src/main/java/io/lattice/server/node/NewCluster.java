package io.lattice.server.node;

import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.security.TlsReloader;
import io.lattice.raft.ForcedCluster;
import io.lattice.raft.log.DirectoryException;
import io.lattice.server.catalog.AgreedManifest;
import io.lattice.server.catalog.Manifests;
import io.lattice.server.catalog.OwnManifests;
import io.lattice.server.config.LatticeConfig;
import java.io.IOException;
import java.util.List;

/// Implements `lattice start --force-new-cluster`: makes this node the only voter of its Raft
/// groups before the node starts. Like etcd's option of that name, it recovers a cluster that has
/// permanently lost its quorum, using this node's data.
public final class NewCluster {
    private NewCluster() {}

    /// Makes this node the only voter of its groups. The node may hold the data of a cluster that
    /// has permanently lost its quorum, a restored snapshot, or no data.
    ///
    /// @throws IOException if other members are running, or a directory cannot be used; the message
    ///     says what to do
    public static void force(LatticeConfig given) throws IOException, InterruptedException {
        var _ = force(given, 0);
    }

    /// Does the same, raises each tenant's revision by `bump`, and returns the names of the forced groups.
    public static List<String> force(LatticeConfig given, long bump)
            throws IOException, InterruptedException {
        LatticeConfig config = LatticeNode.named(given);
        boolean standalone =
                config.controlPlane().mode() == LatticeConfig.ControlPlaneMode.STANDALONE;
        try (TlsReloader certificates = new TlsReloader(TlsReloader.INTERVAL)) {
            Manifest manifest =
                    standalone
                            ? OwnManifests.ofSurvivor(config)
                            : ofControlPlane(config, certificates);
            List<Placement> placements = Placement.atLeastOne(config, manifest);
            return ForcedCluster.make(
                    RaftMapping.settings(
                            config,
                            placements,
                            RaftMapping.peerTls(
                                    config.cluster(),
                                    RaftMapping.tls(config.cluster(), certificates))),
                    placements.stream().map(place -> RaftMapping.group(config, place)).toList(),
                    keyspace -> keyspace == StandaloneManifest.CATALOG_KEYSPACE ? 0 : bump,
                    () -> {
                        for (Placement placement : placements) {
                            if (Placement.isAgreed(config, placement.group())) {
                                AgreedManifest.beginLog(
                                        config.paths().dataDir(),
                                        AgreedManifest.readdressed(config, placement.members()));
                            }
                        }
                    });
        } catch (DirectoryException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private static Manifest ofControlPlane(LatticeConfig config, TlsReloader certificates)
            throws IOException, InterruptedException {
        try (Manifests manifests = Manifests.open(config, certificates)) {
            return manifests.source().current();
        }
    }
}
