package io.lattice.server.catalog;

import com.google.common.collect.Lists;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.command.ClusterMember;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.RaftHost;
import io.lattice.raft.log.DirectoryException;
import io.lattice.server.config.LatticeConfig;
import io.lattice.statemachine.keyspace.AgreedMembers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Supplies the manifest (the description of the tenants and Raft groups) of a cluster in
/// standalone mode, that is, without a separate control plane cluster that stores the manifest. The
/// manifest starts out as the one derived from the configuration. Once the membership has been
/// changed at run time, the member list that the cluster agreed on through Raft replaces the
/// configured one. [CatalogManifest] adds the catalog to it. The agreed
/// list is saved in a [MembersFile] for the next start.
///
/// Any thread may read the manifest. Only one thread updates it.
public final class AgreedManifest implements ManifestSource {
    private static final Logger LOG = LoggerFactory.getLogger(AgreedManifest.class);

    private final String nodeId;
    private final Manifest configured;
    private final MembersFile file;
    private volatile Manifest current;
    private volatile boolean agreed;
    private volatile Consumer<Manifest> follower = _ -> {};

    /// The index of the last log entry known to be reflected in the recorded members. Confined to
    /// the polling thread.
    private long notedAt;

    /// Whether a leader has confirmed this node's removal. Confined to the polling thread.
    private boolean removed;

    private AgreedManifest(
            String nodeId,
            Manifest configured,
            MembersFile file,
            Optional<MembersFile.Known> known) {
        this.nodeId = nodeId;
        this.configured = configured;
        this.file = file;
        this.current = known.map(it -> with(configured, it.members())).orElse(configured);
        this.notedAt = known.map(MembersFile.Known::index).orElse(0L);
    }

    /// Opens the manifest with the members that this node last recorded, or with the configured
    /// members if it recorded none.
    ///
    /// @throws IOException if this node was removed from the cluster, or the members file cannot be
    ///     read
    static AgreedManifest open(LatticeConfig config, Manifest configured) throws IOException {
        LatticeConfig.Paths paths = config.paths();
        MembersFile file = new MembersFile(paths.dataDir());
        Optional<MembersFile.Known> known = file.read();
        String nodeId = config.cluster().nodeId();
        boolean removed =
                known.isPresent()
                        && !known.get().leaving()
                        && !known.get().members().hasNode(nodeId)
                        && RaftHost.nodeOf(paths.dataDir()).filter(nodeId::equals).isPresent();
        if (removed) {
            String message =
                    "node %s was removed from the cluster (etcdctl member remove). To add it again as a new member, first move %s and %s aside."
                            .formatted(nodeId, paths.walDir(), paths.dataDir());
            throw new IOException(message, DirectoryException.ofRemovedNode(message));
        }
        file.addChecksum();
        known.ifPresent(it -> warnOfLoneNode(configured, it.members()));
        return new AgreedManifest(nodeId, configured, file, known);
    }

    /// Returns the manifest with which this node forces a new cluster. It has the last recorded
    /// members, because the configuration may name fewer. This node is a voter in it, even if it
    /// was a learner or was removed.
    static Manifest ofSurvivor(LatticeConfig config, Manifest configured) throws IOException {
        MembersFile.Known known = new MembersFile(config.paths().dataDir()).read().orElse(null);
        if (known == null || known.members().voters().stream().anyMatch(isOf(config))) {
            return known == null ? configured : with(configured, known.members());
        }
        List<Manifest.Replica> voters = new ArrayList<>(known.members().voters());
        List<Manifest.Replica> listeners = new ArrayList<>(known.members().listeners());
        LatticeConfig.Cluster cluster = config.cluster();
        voters.add(new Manifest.Replica(cluster.nodeId(), cluster.raftAddress().toString()));
        listeners.removeIf(isOf(config));
        return with(configured, new Manifest.Group(voters, listeners));
    }

    private static Predicate<Manifest.Replica> isOf(LatticeConfig config) {
        return replica -> replica.nodeId().equals(config.cluster().nodeId());
    }

    /// Gives the members their configured addresses if this node has moved. Otherwise the recorded ones stay, because
    /// `etcdctl member update` may have outdated the configuration.
    public static Manifest.Group readdressed(LatticeConfig config, Manifest.Group members) {
        Map<String, Manifest.Replica> configured =
                TenantMapping.standalone(config).current().nodes();
        String nodeId = config.cluster().nodeId();
        Manifest.Replica self =
                new Manifest.Replica(nodeId, config.cluster().raftAddress().toString());
        if (members.members().contains(self)) {
            return members;
        }
        configured.put(nodeId, self);
        UnaryOperator<List<Manifest.Replica>> moved =
                nodes ->
                        Lists.transform(
                                nodes, node -> configured.getOrDefault(node.nodeId(), node));
        return new Manifest.Group(moved.apply(members.voters()), moved.apply(members.listeners()));
    }

    /// Replaces the recorded members, if there are any, before the node starts a fresh Raft log.
    /// The recorded index is reset, so every entry of that log counts as more recent.
    ///
    /// @param given whether an operator has named the members, so that they count instead of the configured ones
    public static void beginLog(Path dataDirectory, Manifest.Group members, boolean given)
            throws IOException {
        MembersFile file = new MembersFile(dataDirectory);
        if (given || file.read().isPresent()) {
            file.write(new MembersFile.Known(members, 0, false));
        }
    }

    /// Records the members through which a node without data rejoins its cluster. They count instead of the configured
    /// ones, until the node has caught up.
    ///
    /// @param addresses the Raft addresses by node id
    public static void recordVoters(Path dataDirectory, Map<String, String> addresses)
            throws IOException {
        List<Manifest.Replica> voters =
                addresses.entrySet().stream()
                        .map(member -> new Manifest.Replica(member.getKey(), member.getValue()))
                        .toList();
        beginLog(dataDirectory, new Manifest.Group(voters), true);
    }

    /// Warns if the configuration names only this node although the cluster has more members. A
    /// node that loses its data has only the configuration to go by.
    private static void warnOfLoneNode(Manifest configured, Manifest.Group members) {
        Manifest.Group alone = configured.groups().get(StandaloneManifest.GROUP);
        if (alone != null
                && alone.voters().size() == 1
                && members.voters().size() + members.listeners().size() > 1) {
            LOG.warn(
                    "cluster.peers lists no other node, so this node could not find the others if it lost its data while they are down. List all members in cluster.peers, or with their URLs in --initial-cluster: {}.",
                    members.members().stream()
                            .map(node -> node.nodeId() + "=" + node.raftAddress())
                            .collect(Collectors.joining(",")));
        }
    }

    private static Manifest with(Manifest configured, Manifest.Group members) {
        return new Manifest(configured.tenants(), Map.of(StandaloneManifest.GROUP, members));
    }

    @Override
    public Manifest current() {
        return current;
    }

    /// Registers the callback that receives every later manifest.
    void follow(Consumer<Manifest> told) {
        follower = told;
    }

    /// Returns whether the members come from the replicated state rather than the configuration.
    public boolean isAgreed() {
        return agreed;
    }

    /// Updates the manifest from the group's current membership. After a power failure the
    /// replicated state may be older than the members file. Such a state is ignored until it has
    /// caught up.
    public void poll(GroupHandle raft) {
        poll(raft.agreement(), raft.members());
    }

    /// Updates the manifest from the given agreed membership.
    ///
    /// @param present the members in the Raft configuration
    void poll(GroupHandle.Agreement agreement, List<GroupHandle.Member> present) {
        AgreedMembers members = agreement.members();
        if (members.isEmpty() || agreement.index() < notedAt) {
            return;
        }
        agreed = true;
        Manifest.Group group = group(members, present);
        if (!group.equals(current.groups().get(StandaloneManifest.GROUP))) {
            current = with(configured, group);
            notedAt = agreement.index();
            write(group);
            warnOfLoneNode(configured, group);
            follower.accept(current);
        }
    }

    /// Records that this node's removal is complete, so that it refuses to start again.
    public void noteRemoved() {
        if (!removed) {
            removed = true;
            write(Objects.requireNonNull(current.groups().get(StandaloneManifest.GROUP)));
        }
    }

    private void write(Manifest.Group members) {
        try {
            file.write(
                    new MembersFile.Known(members, notedAt, !removed && !members.hasNode(nodeId)));
        } catch (IOException e) {
            LOG.warn(
                    "cannot save the list of members in the data directory, so this node will use an outdated list after a restart. Check the free space, the permissions and the disk of the data directory. The list is saved again only when the members change, or when this node has restarted and caught up with its group.",
                    e);
        }
    }

    /// Converts the agreed members to a manifest group. Omits members that were added but that no
    /// node has joined as yet, because they have no node id to identify them.
    public static Manifest.Group group(AgreedMembers members, List<GroupHandle.Member> present) {
        List<Manifest.Replica> voters = new ArrayList<>();
        List<Manifest.Replica> listeners = new ArrayList<>();
        for (ClusterMember member : members.all()) {
            replicaOf(member, members, present)
                    .ifPresent(member.getLearner() ? listeners::add : voters::add);
        }
        return new Manifest.Group(voters, listeners);
    }

    /// Returns the replica of a member, if a node has joined as that member. A node that has not
    /// yet published its name is matched by its address, which may be any of the member's peer
    /// URLs.
    private static Optional<Manifest.Replica> replicaOf(
            ClusterMember member, AgreedMembers members, List<GroupHandle.Member> present) {
        return member.getNodeId().isEmpty()
                ? present.stream()
                        .filter(it -> it.takes(member, members))
                        .map(it -> new Manifest.Replica(it.nodeId(), it.address()))
                        .findFirst()
                : Optional.of(
                        new Manifest.Replica(member.getNodeId(), AgreedMembers.addressOf(member)));
    }
}
