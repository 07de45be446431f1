package io.lattice.statemachine.storage;

import io.lattice.statemachine.metrics.Count;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;
import org.rocksdb.Snapshot;

/// A reference-counted RocksDB snapshot that many readers share. It starts with one reference, held
/// by its creator. Each reader takes a reference with [#tryAcquire()] and returns it with
/// [#release()]. Releasing the last reference frees the native snapshot.
///
/// Any thread may use it. Reading without holding a reference is a use after free.
public final class StoreSnapshot implements StoreReader {
    private final RocksStore store;
    private final Snapshot snapshot;
    private final ReadOptions options;
    private final AtomicInteger references = new AtomicInteger(1);

    /// Options for memory-only reads. Created on first use and freed with the snapshot.
    private volatile @Nullable ReadOptions memoryOptions;

    StoreSnapshot(RocksStore store, Snapshot snapshot, ReadOptions options) {
        this.store = store;
        this.snapshot = snapshot;
        this.options = options;
        Count.STORE_SNAPSHOTS_OPENED.increment();
    }

    /// Takes a reference. Returns false if the snapshot is already freed, in which case the caller
    /// must get a newer one.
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

    /// Releases a reference.
    public void release() {
        int left = references.decrementAndGet();
        if (left == 0) {
            ReadOptions further = memoryOptions;
            if (further != null) {
                further.close();
            }
            store.free(snapshot, options);
            Count.STORE_SNAPSHOTS_FREED.increment();
        } else if (left < 0) {
            throw new IllegalStateException(
                    "internal error: a snapshot was released more often than acquired");
        }
    }

    @Override
    public byte @Nullable [] get(Family family, byte[] key) {
        return store.get(family, options, key);
    }

    /// Returns the values of several keys in their order, with null for a key that has none.
    public List<byte @Nullable []> getAll(Family family, List<byte[]> keys) {
        return keys.isEmpty() ? List.of() : store.getAll(family, options, keys);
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

    /// Returns a reader of this snapshot that does not fill the block cache.
    public PassingReader passing() {
        return new PassingReader(store, options);
    }

    /// Returns the value of a key from memtables and cached blocks only, for threads that must not
    /// block on disk I/O.
    ///
    /// @throws NotInMemoryException if a disk read is needed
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
