package io.lattice.server.node;

import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.audit.Sentences;
import io.lattice.server.backup.format.Catalog;
import io.lattice.server.backup.format.Owners;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.config.LatticeConfig;
import java.io.IOException;
import java.util.Optional;

/// Looks into the backup location before a node without data bootstraps a cluster. A backup there shows that the cluster
/// exists, or is to be restored. A location that cannot be read may have one.
final class EarlierBackup {
    private EarlierBackup() {}

    /// Returns why the node must not bootstrap, and what to do; empty if it may. Blocks while the location is read.
    static Optional<String> objection(LatticeConfig config, Manifest manifest) {
        Location location = config.backup().to();
        // With a control plane, a first group without tenants has nothing in the backup, and is
        // started empty.
        boolean hasData =
                Placement.isAgreed(config, StandaloneManifest.GROUP)
                        || manifest.tenants().values().stream()
                                .anyMatch(it -> it.group().equals(StandaloneManifest.GROUP));
        if (location == null || !hasData) {
            return Optional.empty();
        }
        try (ObjectStore store = location.open(config.backup().s3(), System.getenv())) {
            return Owners.list(store).owner().isEmpty() && Catalog.isEmpty(store)
                    ? Optional.empty()
                    : Optional.of(
                            "this node has no data in %s, but backup.to (%s) holds the backup of an existing cluster. If a disk is not mounted, mount it. If other members have the data, start them. If the data is lost, run `lattice recover` to restore it. To create a new, empty cluster instead, set another backup.to, or start one node once with --force-new-cluster."
                                    .formatted(config.paths().dataDir(), location));
        } catch (IOException e) {
            return Optional.of(
                    "this node has no data in %s, and cannot read backup.to (%s) to check that its cluster does not exist already: %s. Make that location available, or correct backup.to."
                            .formatted(
                                    config.paths().dataDir(),
                                    location,
                                    Sentences.clause(String.valueOf(e.getMessage()))));
        }
    }
}
