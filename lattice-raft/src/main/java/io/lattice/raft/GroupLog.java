package io.lattice.raft;

import io.lattice.proto.peer.LogEnd;
import io.lattice.raft.leader.RecoveringVoter;
import io.lattice.raft.leader.VoterNode;
import io.lattice.raft.log.DelayedSync;
import io.lattice.raft.log.KnownIndex;
import io.lattice.raft.log.LogRepair;
import io.lattice.raft.log.LogWatch;
import io.lattice.raft.log.OpenedLog;
import io.lattice.raft.log.RaftFolders;
import io.lattice.raft.log.SyncedFolder;
import io.lattice.raft.log.TermFile;
import io.lattice.raft.log.UnsyncedMark;
import io.lattice.raft.member.GroupSettings;
import io.lattice.raft.member.NodeSettings;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.ratis.RaftView;
import io.lattice.statemachine.raft.CommittedConfiguration;
import io.lattice.statemachine.raft.LatticeStateMachine;
import io.lattice.statemachine.raft.LogExtent;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Manages the aspects of a Raft group's on-disk log that Ratis does not handle. Thread-safe.
///
/// It repairs the log before Ratis opens it, fsyncs it as the group's durability setting requires,
/// and records next to it the index up to which it must be intact. If the log may have lost
/// entries, it keeps this node from voting until that is safe.
final class GroupLog {
    private final RaftFolders folders;
    private final LogExtent found;
    private final OpenedLog opened;
    private final boolean present;
    private final KnownIndex known;
    private final LogWatch watch;
    private final DelayedSync syncs;
    private final VoterNode voter;
    private final RecoveringVoter recovery;

    /// Whether this Raft identity has discarded its log, and the replacement log has not yet
    /// reached the entry that added this node back.
    private final BooleanSupplier emptied;

    private final RaftView view;
    private final BiConsumer<String, Throwable> fatal;

    /// Reads the log, and repairs it if a crash left it partly written.
    ///
    /// @param maySyncLater whether this node may acknowledge entries before it has fsynced them
    /// @param process a random number that identifies this process
    /// @throws IOException if a directory can't be used
    GroupLog(
            RaftHost.HostContext host,
            GroupSettings group,
            RaftView view,
            PeerSender members,
            BooleanSupplier maySyncLater,
            long process)
            throws IOException {
        this.view = view;
        this.emptied = () -> host.identity().founders().isEmptied(group.id());
        this.fatal = host.fatal();
        NodeSettings settings = host.settings().node();
        this.folders = new RaftFolders(settings.walDirectory(), group.id());
        folders.discardHalfMade(host.identity().founders().isLogMade(group.id()));
        Path store = group.storeDirectory(settings.dataDirectory());
        new TermFile(folders.log()).verify();
        CommittedConfiguration configuration = new CommittedConfiguration(folders.log());
        configuration.verify();
        configuration.takeReceived(store);
        long covered = LatticeStateMachine.checkpointIndex(store);
        this.found = LogRepair.run(folders.log(), covered);
        folders.requireMembers(found, covered);
        LogRepair.closeOpenSegment(folders.log(), found);
        this.opened = new OpenedLog(folders.log(), found);
        this.present = folders.hasLog();
        this.known = new KnownIndex(folders.log());
        this.watch = new LogWatch(folders.log());
        UnsyncedMark mark = UnsyncedMark.open(folders.log(), settings.boot());
        this.syncs =
                new DelayedSync(
                        () -> view.isOpen() ? view.division().getRaftLog() : null,
                        new SyncedFolder(folders.log()),
                        mark,
                        maySyncLater,
                        host.settings().ratis().syncPause(),
                        fatal);
        this.voter = new VoterNode(view, members, mark, process, fatal);
        this.recovery = voter.recovery();
    }

    RaftFolders folders() {
        return folders;
    }

    /// Returns the range of entries that the log held when this process opened it.
    LogExtent found() {
        return found;
    }

    /// Returns the checks of what Ratis reads when it opens the log.
    OpenedLog opened() {
        return opened;
    }

    /// Returns whether a log existed, even an empty one.
    boolean wasPresent() {
        return present;
    }

    DelayedSync syncs() {
        return syncs;
    }

    /// Returns the end of the log, or null while data from a leader is being stored.
    @Nullable LogEnd end() {
        return voter.end();
    }

    /// Returns whether this node may help to elect a candidate.
    ///
    /// @param term the term of the last entry in the candidate's log
    /// @param index the index of that entry
    boolean maySupport(long term, long index) {
        return !emptied.getAsBoolean() && recovery.maySupport(term, index);
    }

    /// Runs the log's periodic work. The Raft ticker calls this while the group is open.
    void tick(long nowNanos, LatticeStateMachine state) {
        long applied = state.getLastAppliedTermIndex().getIndex();
        known.advance(nowNanos, syncs.onDisk(applied));
        watch.tick(
                nowNanos, Math.min(applied, view.flushedIndex()), new Watched(view, state, fatal));
        syncs.tick(nowNanos);
        recovery.tick(nowNanos);
    }

    private record Watched(
            RaftView view, LatticeStateMachine state, BiConsumer<String, Throwable> fatal)
            implements LogWatch.Member {
        @Override
        public long firstNeeded() {
            long first = view.startIndex();
            return first < 0 || state.isInstalling()
                    ? Long.MAX_VALUE
                    : Math.max(first, state.takeSnapshot() + 1);
        }

        @Override
        public boolean isSoleVoter() {
            return view.voters().all().equals(Set.of(view.raftId())) && view.listeners().isEmpty();
        }

        @Override
        public void rescueState(Throwable cause) throws IOException {
            state.rescueState(cause);
        }

        @Override
        public void fail(String what, Throwable cause) {
            fatal.accept(what, cause);
        }
    }

    /// Stops all access to the log's files. Ratis must have closed the group, or never have opened
    /// it.
    void close() {
        known.close();
        watch.close();
        if (view.isOpen() && view.isClosed()) {
            try {
                syncs.closed();
            } catch (IOException e) {
                fatal.accept("cannot remove the file that marks the Raft log as not yet synced", e);
            }
        }
    }
}
