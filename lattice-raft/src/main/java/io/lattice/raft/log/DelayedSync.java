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

/// When a group's log is synced. That is before an entry is confirmed, unless this node may sync later and the entry allows it
/// ([BatchMessage#maySyncLater]): then the log is synced a pause after the first such entry, beside what goes on.
///
/// - No entry is confirmed while one isn't synced that is older than [#PAUSES_MAX] pauses. So a power cut takes no more than was
///   confirmed in that time, and a disk that hangs is noticed as one is that hangs in a sync for an answer.
/// - The first entries of a segment are synced at once, and so is what changes the group's members.
/// - The [UnsyncedMark] is on disk first.
///
/// Thread-safe. The thread that writes the log writes and syncs; the Raft ticker begins the later syncs, which run on threads of their own.
public final class DelayedSync {
    /// Within which a sync has to be done once it is due, and the one before it.
    public static final int PAUSES_MAX = 10;

    private static final long NONE = Long.MIN_VALUE;

    private final Supplier<@Nullable RaftLog> log;
    private final SyncedFolder folder;
    private final UnsyncedMark mark;
    private final BooleanSupplier allowed;
    private final long pauseNanos;
    private final BiConsumer<String, Throwable> fatal;

    // Of the thread that writes the log.
    private long written = -1;
    private boolean due;

    // Guarded by this.
    private @Nullable UnsyncedSegment unsynced;

    /// When the oldest entry was written that isn't synced.
    private long oldestNanos = NONE;

    /// The same for entries that a sync under way may not cover.
    private long nextNanos = NONE;

    private boolean syncing;

    /// Last entry that was flushed.
    private long flushed = -1;

    /// Last entry that is surely on disk.
    private long onDisk = -1;

    /// @param log as Ratis has it open; null before
    /// @param folder of the log
    /// @param mark beside the log
    /// @param allowed whether this node may sync later now
    /// @param pause between a write and its sync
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

    /// The log is about to be flushed, by this thread.
    ///
    /// @param last index of the last entry that was written
    public void flushing(long last) throws IOException {
        written = last;
        folder.sync();
        RaftLog open = log.get();
        if (open != null && allowed.getAsBoolean()) {
            // What has been written to it so far wasn't looked at.
            due |= UnsyncedSegment.install(open, this);
        } else if (isSynced()) {
            mark.clear();
        }
    }

    void written(LogEntryProto entry) throws IOException {
        due |= !BatchMessage.maySyncLater(entry);
    }

    /// Whether what was written has to be synced before it counts as stored.
    boolean isDue() {
        return due || !allowed.getAsBoolean() || isOverdue(System.nanoTime());
    }

    private synchronized boolean isOverdue(long nowNanos) {
        return oldestNanos != NONE && nowNanos - oldestNanos >= PAUSES_MAX * pauseNanos;
    }

    /// All that was written is flushed, and left for a later sync.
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

    /// All that was written is on disk.
    synchronized void synced() {
        due = false;
        unsynced = null;
        oldestNanos = NONE;
        nextNanos = NONE;
        flushed = written;
        onDisk = written;
    }

    /// The disk has refused a sync.
    void failed(IOException cause) {
        mark.spoil();
        fatal.accept("the Raft log can't be synced", cause);
    }

    private synchronized boolean isSynced() {
        return oldestNanos == NONE;
    }

    /// Begins a sync that is due.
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
                // Else it was synced meanwhile, and perhaps cut.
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

    /// Index up to which entries that were flushed are on disk for sure.
    ///
    /// @param index of an entry that was flushed
    public synchronized long onDisk(long index) {
        return oldestNanos == NONE ? index : Math.min(index, onDisk);
    }

    /// The group is closed, and all of its log on disk.
    public void closed() throws IOException {
        if (isSynced()) {
            mark.clear();
        }
    }
}
