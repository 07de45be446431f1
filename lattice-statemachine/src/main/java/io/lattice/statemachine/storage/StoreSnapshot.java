package io.lattice.statemachine.storage;

import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;
import org.rocksdb.Snapshot;

/// A frozen state of the store, shared by many readers. It begins with one reference, that of its maker; each reader
/// takes one with [#tryAcquire()] and gives it back with [#release()]. The last one out frees the native snapshot.
///
/// Any thread. Reading without holding a reference is a use after free.
public final class StoreSnapshot implements StoreReader {
    private final RocksStore store;
    private final Snapshot snapshot;
    private final ReadOptions options;
    private final AtomicInteger references = new AtomicInteger(1);

    /// Made by the first reader who needs it, freed with the snapshot.
    private volatile @Nullable ReadOptions memoryOptions;

    StoreSnapshot(RocksStore store, Snapshot snapshot, ReadOptions options) {
        this.store = store;
        this.snapshot = snapshot;
        this.options = options;
    }

    /// Takes a reference, unless the last one is already gone: then the caller looks for a newer snapshot.
    public boolean tryAcquire() {
        int seen = references.get();
        while (seen > 0) {
            if (references.compareAndSet(seen, seen + 1)) {
                return true;
            }
            seen = references.get();
        }
        return false;
    }

    /// Gives a reference back.
    public void release() {
        int left = references.decrementAndGet();
        if (left == 0) {
            ReadOptions further = memoryOptions;
            if (further != null) {
                further.close();
            }
            store.free(snapshot, options);
        } else if (left < 0) {
            throw new IllegalStateException("a snapshot was released more often than acquired");
        }
    }

    @Override
    public byte @Nullable [] get(Family family, byte[] key) {
        return store.get(family, options, key);
    }

    @Override
    public byte @Nullable [] start(Family family, byte[] key, int bytes) {
        return store.start(family, options, key, bytes);
    }

    @Override
    public Cursor cursor(Family family, byte[] lower, byte[] upper) {
        return store.cursor(family, options, lower, upper, true);
    }

    @Override
    public Cursor passingCursor(Family family, byte[] lower, byte[] upper) {
        return store.cursor(family, options, lower, upper, false);
    }

    /// A reader of the same state that leaves the block cache as it is.
    public PassingReader passing() {
        return new PassingReader(store, options);
    }

    /// The value of a key for threads that may not wait for a disk: from memtables and cached blocks.
    ///
    /// @throws NotInMemoryException if a disk would have to be read
    public byte @Nullable [] getInMemory(Family family, byte[] key) {
        return store.get(family, memoryOptions(), key);
    }

    private ReadOptions memoryOptions() {
        ReadOptions known = memoryOptions;
        if (known != null) {
            return known;
        }
        synchronized (this) {
            known = memoryOptions;
            if (known == null) {
                known = new ReadOptions(options).setReadTier(ReadTier.BLOCK_CACHE_TIER);
                memoryOptions = known;
            }
            return known;
        }
    }
}
