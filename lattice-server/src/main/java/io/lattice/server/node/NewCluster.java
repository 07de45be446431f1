package io.lattice.server.node;

import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.security.TlsReloader;
import io.lattice.raft.ForcedCluster;
import io.lattice.raft.log.DirectoryException;
import io.lattice.server.config.LatticeConfig;
import java.io.IOException;
import java.util.List;

/// `lattice start --force-new-cluster`: what comes before the start.
public final class NewCluster {
    private NewCluster() {}

    /// Makes this node the only voter of what it has: the data of a cluster whose majority is lost for
    /// good, a restored snapshot, or nothing.
    ///
    /// @throws IOException if other members are running, or a directory can't be used; the message says
    ///     what to do
    public static void force(LatticeConfig given) throws IOException, InterruptedException {
        LatticeConfig config = LatticeNode.named(given);
        boolean standalone =
                config.controlPlane().mode() == LatticeConfig.ControlPlaneMode.STANDALONE;
        try (TlsReloader certificates = new TlsReloader(TlsReloader.INTERVAL)) {
            Manifest manifest =
                    standalone
                            ? AgreedManifest.ofSurvivor(
                                    config, TenantMapping.standalone(config).current())
                            : ofControlPlane(config, certificates);
            List<Placement> placements = Placement.atLeastOne(config, manifest);
            ForcedCluster.make(
                    RaftMapping.settings(
                            config, placements, RaftMapping.tls(config.cluster(), certificates)),
                    placements.stream().map(place -> RaftMapping.group(config, place)).toList(),
                    () -> {
                        if (standalone) {
                            AgreedManifest.beginLog(
                                    config.paths().dataDir(), placements.getFirst().members());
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
