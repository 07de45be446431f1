package io.lattice.statemachine.raft;

import java.io.IOException;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.jspecify.annotations.Nullable;

/// Prevents a leader from deleting data that it still has to send to one follower: a checkpoint
/// (the database copy that serves as a Raft snapshot), and the log from a given entry on.
/// [LogBounds] limits how much log a hold can retain. Thread-safe.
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

    /// Retains a checkpoint and the log after it, in place of the previously retained checkpoint.
    ///
    /// @param preferred the checkpoint to retain if it still exists; otherwise the newest is
    ///     retained
    /// @throws IOException if there is no checkpoint
    public SnapshotInfo keepCheckpoint(@Nullable TermIndex preferred) throws IOException {
        // The storage deletes checkpoints under its monitor.
        synchronized (storage) {
            SnapshotInfo kept = storage.find(preferred);
            checkpoint = kept.getIndex();
            return kept;
        }
    }

    /// Retains a checkpoint of this member's own repair, if it still exists.
    void keepForRepair(CheckpointStorage.Checkpoint own) {
        synchronized (storage) {
            checkpoint = own.position().index();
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

    /// Releases the retained checkpoint and log. The hold can be used again.
    public void release() {
        keepLogFrom(NONE);
    }

    long checkpoint() {
        return checkpoint;
    }

    /// Returns the index of the oldest retained entry.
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
