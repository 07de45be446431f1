package io.lattice.raft.ratis;

import io.lattice.statemachine.apply.LogPosition;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Keeps what a follower is told to be committed until it has that on disk, since Ratis wouldn't take it earlier and would forget it.
/// Keeps the newest only. Thread-safe, without a lock.
final class CommitLatch {
    private final LongSupplier stored;
    private final Consumer<LogPosition> taken;
    private final AtomicReference<@Nullable LogPosition> kept = new AtomicReference<>();

    /// @param stored the newest index on disk
    /// @param taken is given what the leader has said, once that is on disk
    CommitLatch(LongSupplier stored, Consumer<LogPosition> taken) {
        this.stored = stored;
        this.taken = taken;
    }

    /// The leader says that an entry is committed.
    void tell(LogPosition committed) {
        kept.set(committed);
        release();
    }

    /// Call it when more has been stored.
    void release() {
        LogPosition told = kept.get();
        if (told != null && stored.getAsLong() >= told.index() && kept.compareAndSet(told, null)) {
            taken.accept(told);
        }
    }
}
