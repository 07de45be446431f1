package io.lattice.raft.log;

import io.lattice.statemachine.raft.BatchMessage;
import java.io.IOException;
import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;

/// Decides when a Raft group's log is fsynced. Normally that happens before an entry is
/// acknowledged. If both this node and the entry ([BatchMessage#maySyncLater]) allow a later fsync,
/// as in the `ASYNC` durability mode, the entry is acknowledged first. The log is then fsynced in
/// the background, a fixed delay (the "pause") after the first such entry.
///
/// - Once an entry has gone without an fsync for [#PAUSES_MAX] pauses, further acknowledgements
///   wait for an fsync. So a power loss costs at most the entries acknowledged within that many
///   pauses, and a hung disk is detected just as it is when acknowledgements wait for the fsync.
/// - The first entries of a segment and all membership changes are fsynced immediately.
/// - The [UnsyncedMark], a marker file that reveals a possible loss after a reboot, is on disk
///   before any unsynced entry is acknowledged.
///
/// Thread-safe. The log writer thread writes and performs the immediate fsyncs. The Raft ticker
/// starts the delayed fsyncs, which run on their own threads.
public final class DelayedSync {
    /// The maximum age of an unsynced entry, in pauses, before acknowledgements wait for an fsync.
    /// The entry's own fsync and the preceding one must both finish in this time.
    public static final int PAUSES_MAX = 10;

    private static final long NONE = Long.MIN_VALUE;

    private final Supplier<@Nullable RaftLog> log;
    private final SyncedFolder folder;
    private final UnsyncedMark mark;
    private final BooleanSupplier allowed;
    private final long pauseNanos;
    private final BiConsumer<String, Throwable> fatal;

    // Used by the log writer thread only.
    private long written = -1;
    private boolean due;

    // Guarded by this.
    private @Nullable UnsyncedSegment unsynced;

    /// When the oldest unsynced entry was written.
    private long oldestNanos = NONE;

    /// When the oldest entry was written that the fsync in progress may not cover.
    private long nextNanos = NONE;

    private boolean syncing;

    /// Last entry that was flushed.
    private long flushed = -1;

    /// Last entry that is surely on disk.
    private long onDisk = -1;

    /// Creates the fsync policy of one log.
    ///
    /// @param log supplies the log that Ratis has opened, or null before that
    /// @param folder the log's folder
    /// @param mark the marker file next to the log
    /// @param allowed whether this node may currently delay fsyncs
    /// @param pause the delay between a write and its fsync
    /// @param fatal ends the process
    public DelayedSync(
            Supplier<@Nullable RaftLog> log,
            SyncedFolder folder,
            UnsyncedMark mark,
            BooleanSupplier allowed,
            Duration pause,
            BiConsumer<String, Throwable> fatal) {
        this.log = log;
        this.folder = folder;
        this.mark = mark;
        this.allowed = allowed;
        this.pauseNanos = pause.toNanos();
        this.fatal = fatal;
    }

    /// Prepares for a flush of the log that the calling thread is about to perform.
    ///
    /// @param last the index of the last entry that was written
    public void flushing(long last) throws IOException {
        written = last;
        folder.sync();
        RaftLog open = log.get();
        if (open != null && allowed.getAsBoolean()) {
            // The entries written to this segment so far have not been inspected.
            due |= UnsyncedSegment.install(open, this);
        } else if (isSynced()) {
            mark.clear();
        }
    }

    void written(LogEntryProto entry) throws IOException {
        due |= !BatchMessage.maySyncLater(entry);
    }

    /// Returns whether the written entries must be fsynced before they count as stored.
    boolean isDue() {
        return due || !allowed.getAsBoolean() || isOverdue(System.nanoTime());
    }

    private synchronized boolean isOverdue(long nowNanos) {
        return oldestNanos != NONE && nowNanos - oldestNanos >= PAUSES_MAX * pauseNanos;
    }

    /// Records that all written entries are flushed to the operating system and await a delayed
    /// fsync.
    void leftUnsynced(UnsyncedSegment segment) throws IOException {
        mark.note();
        synchronized (this) {
            unsynced = segment;
            flushed = written;
            long now = System.nanoTime();
            oldestNanos = oldestNanos == NONE ? now : oldestNanos;
            nextNanos = syncing && nextNanos == NONE ? now : nextNanos;
        }
    }

    /// Records that all written entries are on disk.
    synchronized void synced() {
        due = false;
        unsynced = null;
        oldestNanos = NONE;
        nextNanos = NONE;
        flushed = written;
        onDisk = written;
    }

    /// Handles a failed fsync by marking the log as possibly incomplete and ending the process.
    void failed(IOException cause) {
        mark.spoil();
        fatal.accept("cannot sync the Raft log to disk", cause);
    }

    /// Returns whether no entry waits for a delayed fsync.
    public synchronized boolean isSynced() {
        return oldestNanos == NONE;
    }

    /// Starts a background fsync if one is due.
    public void tick(long nowNanos) {
        UnsyncedSegment segment;
        long index;
        synchronized (this) {
            segment = unsynced;
            index = flushed;
            if (segment == null || syncing || nowNanos - oldestNanos < pauseNanos) {
                return;
            }
            syncing = true;
        }
        Thread.ofVirtual().name("log-sync").start(() -> sync(segment, index));
    }

    private void sync(UnsyncedSegment segment, long index) {
        try {
            boolean done = segment.sync();
            synchronized (this) {
                // Otherwise the log was fsynced meanwhile, and perhaps truncated.
                if (done && unsynced == segment) {
                    onDisk = Math.max(onDisk, index);
                    oldestNanos = nextNanos;
                    unsynced = nextNanos == NONE ? null : segment;
                }
                nextNanos = NONE;
                syncing = false;
            }
        } catch (IOException e) {
            failed(e);
        }
    }

    /// Returns the highest index, up to `index`, that is certain to be on disk.
    ///
    /// @param index the index of an entry that has been flushed
    public synchronized long onDisk(long index) {
        return oldestNanos == NONE ? index : Math.min(index, onDisk);
    }

    /// Removes the marker file if the whole log is on disk. Call it after the group has been
    /// closed.
    public void closed() throws IOException {
        if (isSynced()) {
            mark.clear();
        }
    }
}
