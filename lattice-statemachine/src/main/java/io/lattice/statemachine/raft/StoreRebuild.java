package io.lattice.statemachine.raft;

import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.raft.CheckpointStorage.Checkpoint;
import io.lattice.statemachine.storage.DiskRoom;
import io.lattice.statemachine.storage.StoreOptions;
import io.lattice.statemachine.watch.WatchHub;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.LogReader;
import org.jspecify.annotations.Nullable;

/// Builds the replacement of a damaged database beside it, from an intact checkpoint and the member's
/// own log. The replacement has all entries that the member knows to be committed, so the member's
/// state never goes back. All work runs on the calling thread.
///
/// @param options the options of the live store
record StoreRebuild(
        CheckpointStorage storage,
        Checkpointer checkpointer,
        StoreDamage damage,
        StoreOptions options,
        SweepLimits sweepLimits,
        StoreRepair.Member member) {
    private static final int READ_ENTRIES_MAX = 1_024;
    private static final int READ_BYTES = 512 << 10;
    private static final long BLOCK_CACHE_BYTES = 16L << 20;
    private static final int HEADER_CACHE_ENTRIES = 1 << 12;
    private static final Duration DELIVERY_PATIENCE = Duration.ofSeconds(30);
    private static final Duration DELIVERY_POLL = Duration.ofMillis(2);

    /// The result of an attempt to rebuild the store from the member's own files.
    enum Result {
        REBUILT,

        /// The log has the data, but no write in it is known to be committed yet.
        TOO_EARLY,

        NO_SOURCE
    }

    /// Throws unless the log has the committed entries that follow a state.
    ///
    /// @param index the last entry in that state, or -1 for the empty state
    static void requireContinued(RaftLog log, long index) throws IOException {
        long first = log.getStartIndex();
        if (index < log.getLastCommittedIndex() && (first < 0 || first > index + 1)) {
            throw new IOException(
                    "this member's log does not continue the checkpoint at entry " + index);
        }
    }

    /// Rebuilds the store from the member's newest intact checkpoint, or else from a log that begins with its first entry.
    ///
    /// @param damaged the file that is known to be damaged
    Result fromOwnFiles(Path damaged) throws IOException {
        RaftLog log = member.log();
        OwnCheckpoints own = new OwnCheckpoints(storage, log.getStartIndex(), damaged);
        if (own.isEmpty() && log.getStartIndex() != 0) {
            return Result.NO_SOURCE;
        }
        try (DiskRoom _ = storage.reserveForCopy();
                FollowerHold everything = checkpointer.newHold();
                FollowerHold chosen = checkpointer.newHold()) {
            everything.keepLogFrom(0);
            Checkpoint base = own.newestIntact(chosen::keepForRepair);
            if (base == null && log.getStartIndex() != 0) {
                return Result.NO_SOURCE;
            }
            boolean allCommitted = log.getLastCommittedIndex() == log.getNextIndex() - 1;
            if (from(base)) {
                return Result.REBUILT;
            }
            return allCommitted ? Result.NO_SOURCE : Result.TOO_EARLY;
        }
    }

    /// Builds a new store, and hands it to the apply thread. Returns false if it would be empty.
    ///
    /// @param base a verified checkpoint, or null to replay the whole log
    boolean from(@Nullable Checkpoint base) throws IOException {
        boolean handedOver = false;
        try {
            if (build(base, member.log())) {
                member.adoptNewDatabase();
                handedOver = true;
            }
        } finally {
            if (!handedOver) {
                storage.discardNewDatabase();
            }
        }
        return handedOver;
    }

    private boolean build(@Nullable Checkpoint base, RaftLog log) throws IOException {
        requireContinued(log, base == null ? -1 : base.position().index());
        Path database = storage.beginNewDatabase(base);
        // The live store still has its caches.
        StoreOptions frugal =
                new StoreOptions(
                        BLOCK_CACHE_BYTES,
                        options.memtableBytes(),
                        0,
                        HEADER_CACHE_ENTRIES,
                        options.backgroundThreads(),
                        StoreOptions.SMALLEST.maxOpenFiles());
        long last;
        try (StateStore copy = StateStore.open(database, frugal, new WatchHub(), sweepLimits)) {
            // The member applies entries for as long as it can, because it may be the only one.
            if (!catchUp(copy, log) && base == null) {
                return false;
            }
            damage.stopForRepair();
            var _ = catchUp(copy, log);
            last = copy.applied().index();
        }
        awaitDelivery(last);
        return true;
    }

    /// Applies the entries that are committed by now, and returns whether one of them has commands.
    private boolean catchUp(StateStore copy, RaftLog log) throws IOException {
        boolean hasCommands = false;
        long last = log.getLastCommittedIndex();
        while (copy.applied().index() < last) {
            for (LogEntryProto entry : read(log, copy.applied().index() + 1, last)) {
                OfflineState.apply(copy, entry);
                hasCommands |= entry.hasStateMachineLogEntry();
            }
        }
        return hasCommands;
    }

    /// Ratis will continue after the new store's last entry. A configuration before that entry is
    /// stored only when the apply thread passes it.
    private void awaitDelivery(long index) throws IOException {
        long deadline = System.nanoTime() + DELIVERY_PATIENCE.toNanos();
        while (member.delivered() < index) {
            if (member.isClosed() || System.nanoTime() - deadline > 0) {
                throw new IOException(
                        "the repair stopped waiting for this member to process its Raft log up to entry %d, because the node is slow or is stopping"
                                .formatted(index));
            }
            LockSupport.parkNanos(DELIVERY_POLL.toNanos());
        }
    }

    private List<LogEntryProto> read(RaftLog log, long first, long last) throws IOException {
        if (member.isClosed()) {
            throw new IOException("the node is stopping, or is closing this group");
        }
        int count = (int) Math.min(READ_ENTRIES_MAX, last - first + 1);
        List<LogEntryProto> entries = LogReader.read(log, first, count, READ_BYTES);
        if (entries.isEmpty()) {
            throw new IOException(
                    "the repair needs entry %d, which has been purged from the Raft log; a later attempt can succeed with a newer checkpoint from the leader"
                            .formatted(first));
        }
        return entries;
    }
}
