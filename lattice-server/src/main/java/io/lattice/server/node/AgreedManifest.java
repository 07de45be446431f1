package io.lattice.server.node;

import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.command.ClusterMember;
import io.lattice.raft.GroupHandle;
import io.lattice.raft.RaftHost;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The manifest of a cluster without a control plane: the configuration's, with the members that the cluster itself has agreed on once
/// they were changed. Read by any thread, changed by one.
final class AgreedManifest implements ManifestSource {
    private static final Logger LOG = LoggerFactory.getLogger(AgreedManifest.class);

    private final String nodeId;
    private final Manifest configured;
    private final MembersFile file;
    private volatile Manifest current;
    private volatile boolean agreed;
    private volatile Consumer<Manifest> follower = _ -> {};

    /// The last log entry that is known to count in the members noted. Of the thread that looks.
    private long notedAt;

    /// Whether a leader has confirmed that this node is out of the cluster. Of the same thread.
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

    /// Begins with the members that this node last knew, or else with the configuration's.
    ///
    /// @throws IOException if this node was removed, or the file can't be read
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
            throw new IOException(
                    "node %s was removed from the cluster (etcdctl member remove): to add it again as a new member, move %s and %s aside"
                            .formatted(nodeId, paths.walDir(), paths.dataDir()));
        }
        known.ifPresent(it -> warnOfLoneNode(configured, it.members()));
        return new AgreedManifest(nodeId, configured, file, known);
    }

    /// Returns the manifest with which this node forces a new cluster: the members that it last knew, with
    /// this node as a voter, even if it was a learner or was removed. The configuration may name fewer.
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

    /// Replaces the noted members, if there are any, before the node begins another log. Whatever that
    /// log says from its first entry on is newer.
    static void beginLog(Path dataDirectory, Manifest.Group members) throws IOException {
        MembersFile file = new MembersFile(dataDirectory);
        if (file.read().isPresent()) {
            file.write(new MembersFile.Known(members, 0, false));
        }
    }

    /// A node with empty directories has the configuration only.
    private static void warnOfLoneNode(Manifest configured, Manifest.Group members) {
        Manifest.Group alone = configured.groups().get(StandaloneManifest.GROUP);
        if (alone != null
                && alone.voters().size() == 1
                && members.voters().size() + members.listeners().size() > 1) {
            LOG.warn(
                    "cluster.peers names no other node: if this one lost its data, it would begin a cluster of its own; the members are {}",
                    members);
        }
    }

    private static Manifest with(Manifest configured, Manifest.Group members) {
        return new Manifest(configured.tenants(), Map.of(StandaloneManifest.GROUP, members));
    }

    @Override
    public Manifest current() {
        return current;
    }

    /// Has every further manifest told.
    void follow(Consumer<Manifest> told) {
        follower = told;
    }

    /// Whether the members are those that were agreed, and not the configuration's.
    boolean isAgreed() {
        return agreed;
    }

    /// Looks who the members are now. After a power cut the state may be older than what was noted of it, and is passed over until
    /// it has caught up.
    void poll(GroupHandle raft) {
        poll(raft.agreement(), raft.members());
    }

    /// @param present members by Raft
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
    void noteRemoved() {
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
                    "the members were not noted: after a restart this node looks for former ones",
                    e);
        }
    }

    /// Members that no node has become yet have no place: nobody could tell them apart.
    static Manifest.Group group(AgreedMembers members, List<GroupHandle.Member> present) {
        List<Manifest.Replica> voters = new ArrayList<>();
        List<Manifest.Replica> listeners = new ArrayList<>();
        for (ClusterMember member : members.all()) {
            replicaOf(member, members, present)
                    .ifPresent(member.getLearner() ? listeners::add : voters::add);
        }
        return new Manifest.Group(voters, listeners);
    }

    /// One that has joined and not told its name yet is known by its address, which may be any of its peer URLs.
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
