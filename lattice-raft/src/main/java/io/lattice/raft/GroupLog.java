package io.lattice.raft;

import io.lattice.proto.peer.LogEnd;
import io.lattice.raft.leader.RecoveringVoter;
import io.lattice.raft.leader.VoterNode;
import io.lattice.raft.log.DelayedSync;
import io.lattice.raft.log.KnownIndex;
import io.lattice.raft.log.LogRepair;
import io.lattice.raft.log.RaftFolders;
import io.lattice.raft.log.SyncedFolder;
import io.lattice.raft.log.UnsyncedMark;
import io.lattice.raft.member.GroupSettings;
import io.lattice.raft.member.NodeSettings;
import io.lattice.raft.peer.PeerSender;
import io.lattice.raft.ratis.RaftView;
import io.lattice.statemachine.raft.LatticeStateMachine;
import io.lattice.statemachine.raft.LogExtent;
import java.io.IOException;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// A group's log on this node's disk, as far as Ratis doesn't care for it: it is mended before Ratis opens it, synced as the group's
/// durability wants, and noted beside it is what it must hold. If it may lack what it held, this node doesn't vote yet. Thread-safe.
final class GroupLog {
    private final RaftFolders folders;
    private final LogExtent found;
    private final boolean present;
    private final KnownIndex known;
    private final DelayedSync syncs;
    private final VoterNode voter;
    private final RecoveringVoter recovery;

    /// Whether this identity has given up its log, and the new log hasn't reached its return yet.
    private final BooleanSupplier emptied;

    private final RaftView view;
    private final BiConsumer<String, Throwable> fatal;

    /// Reads and, where a crash left it half written, mends the log.
    ///
    /// @param maySyncLater whether this node may confirm entries before it has synced them
    /// @param process random for each process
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
        this.found =
                LogRepair.run(
                        folders.log(),
                        LatticeStateMachine.checkpointIndex(
                                group.storeDirectory(settings.dataDirectory())));
        this.present = folders.hasLog();
        this.known = new KnownIndex(folders.log());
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

    /// What it held when this process began.
    LogExtent found() {
        return found;
    }

    /// Whether there was a log, empty or not.
    boolean wasPresent() {
        return present;
    }

    DelayedSync syncs() {
        return syncs;
    }

    /// Where it ends; null while it grows.
    @Nullable LogEnd end() {
        return voter.end();
    }

    /// Whether this node may help to elect a candidate.
    ///
    /// @param term of the last entry in the candidate's log
    /// @param index of that entry
    boolean maySupport(long term, long index) {
        return !emptied.getAsBoolean() && recovery.maySupport(term, index);
    }

    /// Called by the Raft ticker while the group is open.
    ///
    /// @param applied last entry that is applied here
    void tick(long nowNanos, long applied) {
        known.advance(nowNanos, syncs.onDisk(applied));
        syncs.tick(nowNanos);
        recovery.tick(nowNanos);
    }

    /// Touches its files no more. Ratis is done with the group, if it ever had it.
    void close() {
        known.close();
        if (view.isOpen() && view.isClosed()) {
            try {
                syncs.closed();
            } catch (IOException e) {
                fatal.accept("the log's mark can't be removed", e);
            }
        }
    }
}
