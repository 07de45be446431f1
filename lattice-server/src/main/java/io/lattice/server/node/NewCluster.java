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
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Implements `lattice start --force-new-cluster`: makes this node the only voter of its Raft
/// groups before the node starts. Like etcd's option of that name, it recovers a cluster that has
/// permanently lost its quorum, using this node's data.
public final class NewCluster {
    /// The empty file in the data directory which says that the last start had the option.
    private static final String MARK = "FORCED";

    private NewCluster() {}

    /// Makes this node the only voter of its groups if its start has the option. The node may hold the data of a
    /// cluster that has permanently lost its quorum, a restored snapshot, or no data.
    ///
    /// @throws IOException if other members are running, or a directory cannot be used; the message
    ///     says what to do
    public static void beforeStart(LatticeConfig config, boolean forces)
            throws IOException, InterruptedException {
        Path mark = config.paths().dataDir().resolve(MARK);
        if (forces) {
            var _ =
                    force(
                            config,
                            0,
                            Map.of(),
                            FileTrees.exists(mark) && !config.cluster().allowRepeatedForce());
            Files.write(mark, new byte[0]);
            FileTrees.sync(config.paths().dataDir());
        } else if (FileTrees.exists(mark)) {
            Files.delete(mark);
        }
    }

    /// Forces without a start, raises each tenant's revision by `bump`, and returns the names of the forced groups.
    ///
    /// @param members the Raft addresses of the first group's future voters, by node id; empty to keep the members
    public static List<String> force(LatticeConfig given, long bump, Map<String, String> members)
            throws IOException, InterruptedException {
        return force(given, bump, members, false);
    }

    private static List<String> force(
            LatticeConfig given, long bump, Map<String, String> members, boolean repeated)
            throws IOException, InterruptedException {
        LatticeConfig config = LatticeNode.named(given);
        boolean standalone =
                config.controlPlane().mode() == LatticeConfig.ControlPlaneMode.STANDALONE;
        try (TlsReloader certificates = new TlsReloader(TlsReloader.INTERVAL)) {
            Manifest manifest =
                    standalone
                            ? OwnManifests.ofSurvivor(config)
                            : ofControlPlane(config, certificates);
            List<Placement> placements =
                    Placement.atLeastOne(config, manifest).stream()
                            .map(place -> withMembers(config, place, members))
                            .toList();
            return ForcedCluster.make(
                    RaftMapping.settings(
                            config,
                            placements,
                            RaftMapping.peerTls(
                                    config.cluster(),
                                    RaftMapping.tls(config.cluster(), certificates))),
                    placements.stream().map(place -> RaftMapping.group(config, place)).toList(),
                    keyspace -> keyspace == StandaloneManifest.CATALOG_KEYSPACE ? 0 : bump,
                    repeated,
                    () -> {
                        for (Placement placement : placements) {
                            if (Placement.isAgreed(config, placement.group())) {
                                AgreedManifest.beginLog(
                                        config.paths().dataDir(),
                                        placement.members(),
                                        !members.isEmpty());
                            }
                        }
                    });
        } catch (DirectoryException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private static Placement withMembers(
            LatticeConfig config, Placement placement, Map<String, String> members) {
        if (!Placement.isAgreed(config, placement.group())) {
            return placement;
        }
        List<Manifest.Replica> given =
                members.entrySet().stream()
                        .map(member -> new Manifest.Replica(member.getKey(), member.getValue()))
                        .toList();
        return new Placement(
                placement.group(),
                given.isEmpty()
                        ? AgreedManifest.readdressed(config, placement.members())
                        : new Manifest.Group(given),
                placement.self());
    }

    private static Manifest ofControlPlane(LatticeConfig config, TlsReloader certificates)
            throws IOException, InterruptedException {
        try (Manifests manifests = Manifests.open(config, certificates)) {
            return manifests.source().current();
        }
    }
}
