package io.lattice.raft.ratis;

import io.lattice.statemachine.apply.LogPosition;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Holds back a commit notification from the leader until this follower has the committed entry on
/// disk. The notification ([CommitPusher]) lets the follower apply the entry without waiting for
/// the next heartbeat. Ratis would ignore and forget a notification that arrived before the entry
/// was stored. Thread-safe.
final class CommitLatch {
    /// A follower that is further behind gets the commit index with its next entries.
    private static final int KEPT_MAX = 8;

    private final LongSupplier stored;
    private final Consumer<LogPosition> taken;

    /// The latest notifications, by index. Guarded by this.
    private final NavigableMap<Long, LogPosition> kept = new TreeMap<>();

    /// Creates an empty latch.
    ///
    /// @param stored supplies the last index on disk
    /// @param taken receives the committed position once that entry is on disk
    CommitLatch(LongSupplier stored, Consumer<LogPosition> taken) {
        this.stored = stored;
        this.taken = taken;
    }

    /// Records the leader's notification that an entry is committed.
    void tell(LogPosition committed) {
        if (stored.getAsLong() >= committed.index()) {
            taken.accept(committed);
            return;
        }
        synchronized (this) {
            kept.put(committed.index(), committed);
            if (kept.size() > KEPT_MAX) {
                kept.pollFirstEntry();
            }
        }
        release();
    }

    /// Delivers the latest notification whose entry is on disk. Call it whenever more entries are stored.
    void release() {
        long last = stored.getAsLong();
        LogPosition due = null;
        synchronized (this) {
            while (!kept.isEmpty() && kept.firstKey() <= last) {
                due = kept.pollFirstEntry().getValue();
            }
        }
        if (due != null) {
            taken.accept(due);
        }
    }
}
