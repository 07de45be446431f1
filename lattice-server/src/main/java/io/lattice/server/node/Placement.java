package io.lattice.server.node;

import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.raft.member.GroupSettings;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.config.LatticeConfig.ControlPlaneMode;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

/// This node's place in one Raft group.
///
/// @param group the group's name in the manifest
/// @param members of the group, as the manifest has it
/// @param self this node, which is one of them unless it [is leaving][#isLeaving]
record Placement(String group, Manifest.Group members, Manifest.Replica self) {
    /// Finds the node's places in a manifest, by the names of their groups.
    ///
    /// @throws IOException if the node has no place, or the configuration contradicts it
    static List<Placement> atLeastOne(LatticeConfig config, Manifest manifest) throws IOException {
        List<Placement> placements = of(config, manifest);
        if (placements.isEmpty()) {
            throw noPlace(config, manifest);
        }
        return placements;
    }

    /// Finds the groups that the node opens at its start: its places, and then the groups that it has
    /// data of and no place in. It may still be a voter of those, whose majority depends on it.
    ///
    /// @throws IOException if there is no such group, or the configuration contradicts a place
    static List<Placement> toOpen(LatticeConfig config, Manifest manifest) throws IOException {
        LatticeConfig.Cluster cluster = config.cluster();
        Manifest.Replica self =
                new Manifest.Replica(cluster.nodeId(), cluster.raftAddress().toString());
        List<Placement> placements = new ArrayList<>(of(config, manifest));
        new TreeMap<>(manifest.groups())
                .forEach((name, members) -> {
                    Path store =
                            GroupSettings.storeDirectory(
                                    config.paths().dataDir(), groupId(cluster.name(), name));
                    if (!members.hasNode(self.nodeId()) && Files.exists(store)) {
                        placements.add(new Placement(name, members, self));
                    }
                });
        if (placements.isEmpty()) {
            throw noPlace(config, manifest);
        }
        return placements;
    }

    /// Returns the error of a node that has no group to open.
    static IOException noPlace(LatticeConfig config, Manifest manifest) {
        return new IOException(
                "the manifest has no place for node %s: found replicas of groups %s; allowed a group with a replica of that node id (cluster.node_id)"
                        .formatted(
                                config.cluster().nodeId(),
                                new TreeSet<>(manifest.groups().keySet())));
    }

    /// Finds the node's places in a manifest, by the names of their groups; none if it has none.
    ///
    /// @throws IOException if the configuration contradicts it
    static List<Placement> of(LatticeConfig config, Manifest manifest) throws IOException {
        String nodeId = config.cluster().nodeId();
        List<Placement> placements = new ArrayList<>();
        for (Map.Entry<String, Manifest.Group> group :
                new TreeMap<>(manifest.groups()).entrySet()) {
            Manifest.Group members = group.getValue();
            Optional<Manifest.Replica> self =
                    Stream.concat(members.voters().stream(), members.listeners().stream())
                            .filter(replica -> replica.nodeId().equals(nodeId))
                            .findFirst();
            if (self.isPresent()) {
                Placement placement = new Placement(group.getKey(), members, self.get());
                placement.checkQuorum(config);
                placements.add(placement);
            }
        }
        return placements;
    }

    /// Whether there is no other voter.
    boolean alone() {
        return members.voters().size() == 1 && !isLeaving();
    }

    /// Whether the node has the group's data, and is no longer wanted as a member.
    boolean isLeaving() {
        return !members.hasNode(self.nodeId());
    }

    /// Whether this node has the group's data without a vote.
    boolean listens() {
        return members.listeners().contains(self);
    }

    private void checkQuorum(LatticeConfig config) throws IOException {
        int voters = members.voters().size();
        int majority = voters / 2 + 1;
        int given = config.durability().quorumSize();
        if (config.controlPlane().mode() == ControlPlaneMode.CLUSTOR
                && given != 0
                && given != majority) {
            throw new IOException(
                    "durability.quorum_size: found %d; allowed %d, the majority of the %d voter(s) of group %s in the manifest (or leave the key out)"
                            .formatted(given, majority, voters, group));
        }
    }

    /// Groups of clusters of different names are different, so that their nodes never take each other for peers. The first group's
    /// is the one of a cluster without a control plane, which can so get one.
    static UUID groupId(String cluster, String group) {
        return group.equals(StandaloneManifest.GROUP)
                ? clusterId(cluster)
                : id("lattice/" + cluster + "/" + group);
    }

    /// The cluster's own.
    static UUID clusterId(String cluster) {
        return id("lattice/" + cluster);
    }

    private static UUID id(String name) {
        return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
    }

    /// What clients are told of where this node is: what the manifest says, or else the configuration.
    List<String> clientUrls(LatticeConfig config) {
        return self.clientUrls().isEmpty()
                ? config.cluster().clientUrls().stream().map(URI::toString).toList()
                : self.clientUrls();
    }
}
