package io.lattice.statemachine.raft;

import java.io.IOException;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.jspecify.annotations.Nullable;

/// Keeps what a leader still has to send to one follower from being deleted: a checkpoint, and the
/// log from some entry on. [LogBounds] limits how much log a hold can keep. Thread-safe.
public final class FollowerHold implements AutoCloseable {
    /// The index of a hold that keeps nothing.
    static final long NONE = Long.MAX_VALUE;

    private final CheckpointStorage storage;
    private final Runnable checkpointReleased;
    private volatile long entry = NONE;
    private volatile long checkpoint = NONE;

    FollowerHold(CheckpointStorage storage, Runnable checkpointReleased) {
        this.storage = storage;
        this.checkpointReleased = checkpointReleased;
    }

    /// Keeps a checkpoint and the log behind it, in place of the checkpoint that was kept before.
    ///
    /// @param preferred the checkpoint to keep if it still exists; otherwise the newest is kept
    /// @throws IOException if there is no checkpoint
    public SnapshotInfo keepCheckpoint(@Nullable TermIndex preferred) throws IOException {
        // The storage deletes checkpoints under its monitor.
        synchronized (storage) {
            SnapshotInfo kept = storage.find(preferred);
            checkpoint = kept.getIndex();
            return kept;
        }
    }

    /// Keeps the log from an entry on, and no checkpoint.
    public void keepLogFrom(long index) {
        entry = index;
        if (checkpoint != NONE) {
            checkpoint = NONE;
            checkpointReleased.run();
        }
    }

    /// Keeps nothing until it is told otherwise.
    public void release() {
        keepLogFrom(NONE);
    }

    long checkpoint() {
        return checkpoint;
    }

    /// The oldest entry that is kept.
    long firstEntry() {
        long pinned = checkpoint;
        return pinned == NONE ? entry : pinned + 1;
    }

    @Override
    public void close() {
        release();
        storage.holds().remove(this);
    }
}
