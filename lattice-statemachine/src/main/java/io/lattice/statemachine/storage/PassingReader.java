package io.lattice.statemachine.storage;

import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;

/// Reads a store snapshot without filling RocksDB's block cache. It is meant for large scans of
/// data that is unlikely to be read again soon. One thread owns it, and must close it before
/// releasing the snapshot.
public final class PassingReader implements StoreReader, AutoCloseable {
    private final RocksStore store;
    private final ReadOptions options;

    PassingReader(RocksStore store, ReadOptions snapshot) {
        this.store = store;
        this.options = new ReadOptions(snapshot).setFillCache(false);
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
        return passingCursor(family, lower, upper);
    }

    @Override
    public Cursor passingCursor(Family family, byte[] lower, byte[] upper) {
        return store.cursor(family, options, lower, upper, false);
    }

    @Override
    public void close() {
        options.close();
    }
}
