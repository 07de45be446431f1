package io.lattice.raft.member;

import io.lattice.raft.log.DirectoryException;
import io.lattice.raft.log.RaftFolders;
import io.lattice.raft.member.GroupSettings.PeerAddress;
import io.lattice.raft.peer.GroupSender;
import io.lattice.raft.peer.PeerClients;
import io.lattice.raft.peer.PeerTls;
import io.lattice.raft.peer.StrayCalls;
import io.lattice.raft.ratis.RaftView;
import io.lattice.raft.ratis.RatisCalls;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.storage.DamagedFile;
import io.lattice.statemachine.storage.HeldDirectory;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftGroupId;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Opens one Raft group on this node. It has Ratis open the group's existing files, found
/// (bootstrap) a new log, or create an empty log. With an empty log, it then asks the leader to add
/// this node as a member.
///
/// Used by the thread that opens the group.
public final class GroupOpener {
    private static final Logger LOG = LoggerFactory.getLogger(GroupOpener.class);

    private static final long POLL_MS = 10;

    private final NodeSettings settings;
    private final RaftIdentity identity;
    private final RaftGroupId groupId;
    private final Supplier<GroupSettings> group;
    private final RatisCalls calls;
    private final @Nullable PeerTls tls;
    private final Duration electionTimeoutMax;
    private final BooleanSupplier stopping;
    private final RestoredState restored;

    private final Origin origin;
    private final RemovalCheck removals;

    /// Null if the group begins with a restored state, which an operator has chosen.
    private final @Nullable BootstrapGuard guard;

    /// Whether this process has let the guard decide about a bootstrap.
    private volatile boolean guarded;

    /// Whether the group was handed to Ratis, which may then have its files open or be about to
    /// open them.
    private volatile boolean given;

    /// The voters with which this node would currently found the group; empty if it would not, or
    /// does not know yet.
    private volatile List<String> foundingVoters = List.of();

    /// Creates the opener of one group.
    ///
    /// @param group supplies the group's settings; called repeatedly, because they may change
    /// @param tls the TLS settings for connections to the other nodes; null for plain text
    /// @param electionTimeoutMax the maximum election timeout, which reflects the latency between
    ///     the nodes
    /// @param guard null for a group that needs none
    /// @param hadEntries whether the log had entries when this process opened it
    /// @throws IOException if the state restored from a snapshot cannot be read
    public GroupOpener(
            NodeSettings settings,
            RaftIdentity identity,
            RaftGroupId groupId,
            Supplier<GroupSettings> group,
            RatisCalls calls,
            @Nullable PeerTls tls,
            Duration electionTimeoutMax,
            @Nullable BootstrapGuard guard,
            boolean hadEntries,
            BooleanSupplier stopping)
            throws IOException {
        this.settings = settings;
        this.identity = identity;
        this.groupId = groupId;
        this.group = group;
        this.calls = calls;
        this.tls = tls;
        this.electionTimeoutMax = electionTimeoutMax;
        this.stopping = stopping;
        this.restored = group.get().restoredState(settings);
        this.origin = new Origin(restored.origin());
        this.guard = origin.isRestored() ? null : guard;
        this.removals =
                new RemovalCheck(
                        identity.founders(),
                        groupId.getUuid(),
                        new RaftFolders(settings.walDirectory(), groupId.getUuid()).log(),
                        hadEntries,
                        origin);
        restored.addChecksums();
    }

    /// Returns the check that a removal from the group must pass.
    RemovalCheck removals() {
        return removals;
    }

    /// Returns the name of the restored state that the group starts or has started from on this
    /// node; empty if there is none.
    public String origin() {
        return origin.name();
    }

    /// Returns the node ids of the voters with which this node would currently found the group;
    /// empty if it would not.
    public List<String> foundingVoters() {
        return foundingVoters;
    }

    /// Returns the configured Raft address of a member, or null if the node id is not a configured
    /// member.
    public @Nullable String addressOf(String nodeId) {
        return ConfiguredPeers.of(group.get())
                .address(nodeId)
                .map(PeerAddress::hostPort)
                .orElse(null);
    }

    private String self() {
        return identity.raftId();
    }

    /// Returns whether this node is the only configured member, so that no other node can know the
    /// group's log.
    private boolean isAlone() {
        return group.get().members().stream()
                .map(PeerAddress::nodeId)
                .toList()
                .equals(List.of(settings.nodeId()));
    }

    /// Has Ratis open the group's files. If there is no log, first blocks until it is clear whether
    /// this node founds or joins the group, and then creates the files.
    public void enter(boolean hasLog) throws IOException, InterruptedException {
        Founders known = identity.founders();
        GroupSettings entered = group.get();
        if (!hasLog && known.isLogMade(entered.id())) {
            throw missingLog(entered);
        }
        RaftFolders folders = new RaftFolders(settings.walDirectory(), entered.id());
        if (!hasLog) {
            Formation.Entry entry = entry();
            if (entry.founders().isEmpty()) {
                known.noteJoining(entered.id(), entry.publicId(), entry.joinedLogId());
                // The other nodes have the restored state too, plus all later changes.
                restored.putBack();
            } else {
                known.note(entered.id(), entry.founders(), entry.publicId());
                LOG.info("bootstrapping group {} with {}", entered.name(), entry.founders());
                takeRestored(entered);
                // Clients keep seeing etcd's cluster id, so the term must continue from etcd's.
                if (origin.etcd().isPresent()) {
                    folders.createInTerm(restored.term());
                }
            }
        }
        // A founder's log may not contain a configuration yet, if the process died before the first
        // election. Once it does, Ratis must not fall back to the founders: a sole founder would
        // elect itself.
        List<String> founders = folders.hasConfiguration() ? List.of() : known.of(entered.id());
        HeldDirectory.beforeWrite(settings.dataDirectory());
        HeldDirectory.beforeWrite(settings.walDirectory());
        given = true;
        calls.addGroup(ConfiguredPeers.of(group.get()).group(groupId, founders), !folders.hasLog());
        if (!hasLog) {
            folders.makePrivate();
        }
        if (known.isEmptied(entered.id())) {
            calls.suspendCandidacy(true);
        }
    }

    private DirectoryException missingLog(GroupSettings entered) throws IOException {
        if (RestoredState.isAnyWaiting(settings.dataDirectory())) {
            return new DirectoryException(
                    "--force-new-cluster was interrupted, and the data is still in %s. Start with --force-new-cluster again."
                            .formatted(settings.dataDirectory()));
        }
        return DirectoryException.ofDamagedLog(
                "the Raft log of %s in group %s, or its file raft-meta, is gone from %s. This member may have voted, so it must not start with an empty log. %s"
                        .formatted(
                                self(),
                                entered.name(),
                                settings.walDirectory(),
                                DamagedFile.PROCEDURE));
    }

    private void takeRestored(GroupSettings entered) throws IOException {
        if (origin.isRestored()) {
            restored.take();
            LOG.info("group {} begins with {}", entered.name(), origin);
        }
    }

    /// Returns whether the group was handed to Ratis.
    public boolean wasGiven() {
        return given;
    }

    /// Asks the other nodes whether this node, which has a log, was permanently removed from the
    /// group.
    ///
    /// @return the group's client-visible cluster id if the node was removed; otherwise empty
    /// @throws DirectoryException if the node was removed explicitly (`etcdctl member remove`), or
    ///     if other nodes have founded the group again; this node may then hold the only remaining
    ///     copy of the data
    public OptionalLong goneFrom() throws IOException, InterruptedException {
        if (isAlone()) {
            return OptionalLong.empty();
        }
        try (PeerClients configured = configuredClients()) {
            Formation formation = formation(configured, group);
            Optional<Formation.Gone> gone = formation.gone();
            if (gone.isEmpty()) {
                return OptionalLong.empty();
            }
            GroupSettings left = group.get();
            Optional<String> difference = difference(left, formation, gone.get());
            if (difference.isPresent()) {
                formation.announceEarlierLog();
                throw DirectoryException.ofOtherCluster(
                        "group %s was bootstrapped again while this node was away, or the other nodes run on data from before a recovery: %s. %s may have the only copy of some writes, so run `lattice recover` here first. To join the others without its data, move %s and %s aside."
                                .formatted(
                                        left.name(),
                                        difference.get(),
                                        self(),
                                        settings.walDirectory(),
                                        settings.dataDirectory()));
            }
            // The leader does not report the removal if a new member has taken over the node id of
            // the leaving one.
            if (gone.get().reply().getRemoved()
                    || (left.fixed() && addressOf(settings.nodeId()) == null)) {
                throw removal(settings, self());
            }
            return OptionalLong.of(gone.get().leader().getPublicId());
        }
    }

    static DirectoryException removal(NodeSettings settings, String raftId) {
        return DirectoryException.ofRemovedNode(
                "%s was removed from the cluster (etcdctl member remove). To add it again as a new member, first move %s and %s aside."
                        .formatted(raftId, settings.walDirectory(), settings.dataDirectory()));
    }

    /// Describes why the other nodes' log is not known to continue this node's; empty if it does.
    private Optional<String> difference(
            GroupSettings left, Formation formation, Formation.Gone gone)
            throws IOException, InterruptedException {
        List<String> founders = identity.founders().of(left.id());
        List<String> anew = formation.foundersAnew(founders);
        if (!anew.isEmpty()) {
            return Optional.of(
                    "their group began with the members %s, and this node's with %s"
                            .formatted(anew, founders));
        }
        return removals.difference(gone.reply(), gone.leader());
    }

    private Formation.Entry entry() throws InterruptedException {
        List<String> alone = List.of(self());
        boolean joins = identity.founders().isFetching(group.get().id());
        // The node may be the sole founder only according to its records. The other members are
        // then configured for an existing group, and join.
        if ((isAlone() && guard == null && !joins)
                || identity.founders().of(group.get().id()).equals(alone)) {
            return new Formation.Entry(alone, origin.publicId(group.get().id(), alone, List.of()));
        }
        try (PeerClients configured = configuredClients()) {
            guarded = guard != null;
            // A node that has begun to join knows that the group exists.
            return formation(configured, joins ? () -> group.get().asExisting() : group)
                    .entry(guard);
        }
    }

    /// Returns whether a call shows that this node has bootstrapped the group alone although its cluster existed. A call
    /// of another group may come from a cluster that had another name. It counts only during the first run, because a
    /// forced recovery also leaves other groups calling. Thread-safe.
    public boolean isContradictedBy(StrayCalls.Call call) {
        GroupSettings current = group.get();
        return guard != null
                && call.member().equals(settings.nodeId())
                && (call.group().equals(current.id()) || (guarded && current.fixed()))
                && identity.founders().of(current.id()).equals(List.of(self()));
    }

    /// Waits for a condition that only a leader can bring about, and periodically asks whether this
    /// node was removed from the group.
    ///
    /// @return false if the node was removed and has to join
    public boolean awaitUnlessGone(BooleanSupplier condition)
            throws IOException, InterruptedException {
        long patience = 2 * electionTimeoutMax.toNanos();
        long askedNanos = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (stopping.getAsBoolean()) {
                throw new InterruptedException("stopping");
            }
            if (System.nanoTime() - askedNanos > patience) {
                if (goneFrom().isPresent()) {
                    return false;
                }
                askedNanos = System.nanoTime();
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MS);
        }
        return true;
    }

    /// Returns whether this node could have been removed from the group. That is possible if its
    /// log had entries, or if it has a log of which it is a founder.
    public boolean mayBeGone(boolean hasLog) {
        return removals.hadEntries()
                || (hasLog && !identity.founders().of(group.get().id()).isEmpty());
    }

    /// Joins the group, and blocks until this node has its final role in it.
    public void join(RaftView view) throws IOException, InterruptedException {
        try (PeerClients configured = configuredClients()) {
            new Joiner(
                            settings,
                            group,
                            new GroupSender(groupId, configured),
                            view,
                            calls,
                            identity.founders(),
                            electionTimeoutMax,
                            stopping)
                    .join();
        }
        // Only now does this node have a replacement for a snapshot that was restored here.
        restored.discard();
        identity.founders().noteSettled(group.get().id());
    }

    /// Returns connections that reach the other members by node id, and any node by "host:port".
    private PeerClients configuredClients() {
        return PeerClients.forStart(
                self(),
                node -> node.contains(":") ? node : addressOf(node),
                tls,
                electionTimeoutMax);
    }

    private Formation formation(PeerClients configured, Supplier<GroupSettings> wanted) {
        return new Formation(
                settings,
                wanted,
                new GroupSender(groupId, configured),
                self(),
                electionTimeoutMax,
                origin,
                voters -> foundingVoters = voters,
                stopping);
    }
}
