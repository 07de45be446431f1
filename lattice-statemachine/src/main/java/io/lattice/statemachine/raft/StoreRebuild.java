package io.lattice.statemachine.raft;

import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.raft.CheckpointStorage.Checkpoint;
import io.lattice.statemachine.storage.StoreOptions;
import io.lattice.statemachine.watch.WatchHub;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.LogReader;
import org.jspecify.annotations.Nullable;

/// Builds the replacement of a damaged database beside it, from an intact checkpoint and the member's
/// own log. The replacement has all entries that the member knows to be committed, so the member's
/// state never goes back. All work runs on the calling thread.
///
/// @param options the options of the live store
/// @param delivered supplies the index of the last entry that the apply thread has passed
/// @param closed reports that the member is closing, which abandons the work
record StoreRebuild(
        CheckpointStorage storage,
        StoreOptions options,
        SweepLimits sweepLimits,
        LongSupplier delivered,
        BooleanSupplier closed) {
    private static final int READ_ENTRIES_MAX = 1_024;
    private static final int READ_BYTES = 512 << 10;
    private static final long BLOCK_CACHE_BYTES = 16L << 20;
    private static final int HEADER_CACHE_ENTRIES = 1 << 12;
    private static final Duration DELIVERY_PATIENCE = Duration.ofSeconds(30);
    private static final Duration DELIVERY_POLL = Duration.ofMillis(2);

    /// Throws unless the log has the committed entries that follow a state.
    ///
    /// @param index the last entry in that state, or -1 for the empty state
    static void requireContinued(RaftLog log, long index) throws IOException {
        long first = log.getStartIndex();
        if (index < log.getLastCommittedIndex() && (first < 0 || first > index + 1)) {
            throw new IOException(
                    "the leader has no checkpoint that this member's log continues. If the leader runs version 0.5.0 or earlier, `etcdctl defrag` on it makes one");
        }
    }

    /// Builds the database that [CheckpointStorage#adoptNewDatabase] then puts into place.
    ///
    /// @param base a verified checkpoint, or null to replay the whole log
    void build(@Nullable Checkpoint base, RaftLog log) throws IOException {
        long last = log.getLastCommittedIndex();
        long first = base == null ? 0 : base.position().index() + 1;
        requireContinued(log, first - 1);

        Path database = storage.beginNewDatabase(base);
        boolean hasState = base != null;
        // The live store still has its caches.
        StoreOptions frugal =
                new StoreOptions(
                        BLOCK_CACHE_BYTES,
                        options.memtableBytes(),
                        0,
                        HEADER_CACHE_ENTRIES,
                        options.backgroundThreads(),
                        StoreOptions.SMALLEST.maxOpenFiles());
        try (StateStore copy = StateStore.open(database, frugal, new WatchHub(), sweepLimits)) {
            for (long next = first; next <= last; next = copy.applied().index() + 1) {
                for (LogEntryProto entry : read(log, next, last)) {
                    OfflineState.apply(copy, entry);
                    hasState |= entry.hasStateMachineLogEntry();
                }
            }
        }
        if (!hasState) {
            throw new IOException(
                    "this member knows of no committed write yet, so it has nothing to rebuild the store from until the leader reports one");
        }
        awaitDelivery(Math.max(last, first - 1));
    }

    /// Ratis will continue after the new store's last entry. A configuration before that entry is
    /// stored only when the apply thread passes it.
    private void awaitDelivery(long index) throws IOException {
        long deadline = System.nanoTime() + DELIVERY_PATIENCE.toNanos();
        while (delivered.getAsLong() < index) {
            if (closed.getAsBoolean() || System.nanoTime() - deadline > 0) {
                throw new IOException(
                        "the repair stopped waiting for this member to process its Raft log up to entry %d, because the node is slow or is stopping"
                                .formatted(index));
            }
            LockSupport.parkNanos(DELIVERY_POLL.toNanos());
        }
    }

    private List<LogEntryProto> read(RaftLog log, long first, long last) throws IOException {
        if (closed.getAsBoolean()) {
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
