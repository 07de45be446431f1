package io.lattice.server.node;

import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.raft.member.GroupSettings;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.config.LatticeConfig.ControlPlaneMode;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

/// The assignment of this node to one Raft group, taken from the manifest (the description of the
/// tenants and of the nodes that host each group). A placement can also stand for a group that the
/// manifest no longer assigns to this node, but whose data the node still has. The node opens such
/// a group only in order to leave it.
///
/// @param group the group's name in the manifest
/// @param members the group's members according to the manifest
/// @param self this node, which is one of the members unless it [is leaving][#isLeaving]
record Placement(String group, Manifest.Group members, Manifest.Replica self) {
    /// Returns the node's placements in a manifest, sorted by group name.
    ///
    /// @throws IOException if the node has no placement, or the configuration contradicts one
    static List<Placement> atLeastOne(LatticeConfig config, Manifest manifest) throws IOException {
        List<Placement> placements = of(config, manifest);
        if (placements.isEmpty()) {
            throw noPlace(config, manifest);
        }
        return placements;
    }

    /// Returns the groups that the node opens at startup: first its placements, then the groups
    /// that it has data for but is no longer assigned to. It may still be a voter in those groups,
    /// and their quorum may depend on it.
    ///
    /// @throws IOException if the manifest does not know the node, or the configuration contradicts a
    ///     placement
    static List<Placement> toOpen(LatticeConfig config, Manifest manifest) throws IOException {
        List<Placement> placements = withLeaving(config, manifest);
        if (placements.isEmpty()
                && !manifest.registeredNodes().containsKey(config.cluster().nodeId())) {
            throw noPlace(config, manifest);
        }
        return placements;
    }

    /// Returns what [#toOpen] returns, even if the manifest does not know the node.
    static List<Placement> withLeaving(LatticeConfig config, Manifest manifest) throws IOException {
        LatticeConfig.Cluster cluster = config.cluster();
        Manifest.Replica self =
                new Manifest.Replica(cluster.nodeId(), cluster.raftAddress().toString());
        List<Placement> placements = new ArrayList<>(of(config, manifest));
        new TreeMap<>(manifest.groups())
                .forEach((name, members) -> {
                    Path store =
                            GroupSettings.storeDirectory(
                                    config.paths().dataDir(),
                                    groupId(cluster.name(), name, members));
                    if (!members.hasNode(self.nodeId()) && FileTrees.existsUnchecked(store)) {
                        placements.add(new Placement(name, members, self));
                    }
                });
        return placements;
    }

    /// Returns whether a group's members agree on their list themselves, through etcd's member API.
    /// The members of all other groups follow the manifest.
    static boolean isAgreed(LatticeConfig config, String group) {
        return config.controlPlane().mode() == ControlPlaneMode.STANDALONE
                && group.equals(StandaloneManifest.GROUP);
    }

    /// Returns the error of a node that has no group to open.
    static IOException noPlace(LatticeConfig config, Manifest manifest) {
        return new IOException(
                "the manifest has no place for node %s: it is a member of none of the groups %s. Check cluster.node_id, or add the node with `lattice node add`."
                        .formatted(
                                config.cluster().nodeId(),
                                new TreeSet<>(manifest.groups().keySet())));
    }

    /// Returns the node's placements in a manifest, sorted by group name. The list may be empty.
    ///
    /// @throws IOException if the configuration contradicts a placement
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

    /// Returns whether the group has a single voter and this node is not leaving it.
    boolean alone() {
        return members.voters().size() == 1 && !isLeaving();
    }

    /// Returns whether the node has the group's data but is no longer wanted as a member.
    boolean isLeaving() {
        return !members.hasNode(self.nodeId());
    }

    /// Returns whether a manifest lacks the group. It may have another group of that name.
    boolean isRemovedIn(Manifest manifest) {
        Manifest.Group now = manifest.groups().get(group);
        return now == null || !now.id().equals(members.id());
    }

    /// Returns whether this node is a listener (a non-voting replica) of the group.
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
                    "invalid value %d for durability.quorum_size: expected %d, the majority of the %d voter(s) of group %s in the manifest. Correct the key, or remove it."
                            .formatted(given, majority, voters, group));
        }
    }

    /// Returns a group's Raft id. The id depends on the cluster name, so nodes of differently named
    /// clusters never mistake each other for peers. The first group has the same id as the only
    /// group of a standalone cluster, so such a cluster can adopt a control plane later.
    static UUID groupId(String cluster, String group, Manifest.Group members) {
        return group.equals(StandaloneManifest.GROUP)
                ? clusterId(cluster)
                : id(
                        "lattice/"
                                + cluster
                                + "/"
                                + group
                                + (members.id().isEmpty() ? "" : "/" + members.id()));
    }

    /// Returns the id of the cluster itself.
    static UUID clusterId(String cluster) {
        return id("lattice/" + cluster);
    }

    private static UUID id(String name) {
        return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
    }

    /// Returns the client URLs that this node advertises: those in the manifest, or else the
    /// configured ones.
    List<String> clientUrls(LatticeConfig config) {
        return self.clientUrls().isEmpty()
                ? config.cluster().clientUrls().stream().map(URI::toString).toList()
                : self.clientUrls();
    }
}
