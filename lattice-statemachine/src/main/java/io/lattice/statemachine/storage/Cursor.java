package io.lattice.statemachine.storage;

import java.util.Arrays;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/// Iterates in ascending order over a key interval of one RocksDB column family. One thread owns
/// and closes it.
///
/// The upper bound is passed to RocksDB rather than checked here, so that a scan does not step
/// through the tombstones beyond its end.
public final class Cursor implements AutoCloseable {
    private static final byte[] NOTHING = new byte[0];

    private final RocksIterator iterator;
    private final ReadOptions options;
    private final Slice upperBound;
    private final RocksFailures failures;
    private int valueBytes;

    Cursor(RocksIterator iterator, ReadOptions options, Slice upperBound, RocksFailures failures) {
        this.failures = failures;
        this.iterator = iterator;
        this.options = options;
        this.upperBound = upperBound;
    }

    /// Returns whether the cursor is on an entry, or false at the end. A read error is thrown and
    /// never mistaken for the end.
    public boolean valid() {
        if (iterator.isValid()) {
            return true;
        }
        try {
            iterator.status();
        } catch (RocksDBException e) {
            throw failures.ofRead(e);
        }
        return false;
    }

    /// Moves to the next entry. Requires [#valid()] to be true.
    public void next() {
        iterator.next();
    }

    /// Moves to the first entry at or above `key`.
    public void seek(byte[] key) {
        iterator.seek(key);
    }

    /// Moves to the last entry at or below `key`.
    public void seekForPrev(byte[] key) {
        iterator.seekForPrev(key);
    }

    /// Returns a copy of the current key.
    public byte[] key() {
        return iterator.key();
    }

    /// Returns a copy of the current value.
    public byte[] value() {
        return iterator.value();
    }

    /// Returns a copy of at most the first `bytes` bytes of the current value. This avoids copying
    /// a large value.
    public byte[] valueStart(int bytes) {
        byte[] start = new byte[bytes];
        valueBytes = iterator.value(start);
        return valueBytes < bytes ? Arrays.copyOf(start, valueBytes) : start;
    }

    /// Returns the length of the current value in bytes.
    public int valueLength() {
        return iterator.value(NOTHING);
    }

    /// Returns the full length of the value whose prefix [#valueStart(int)] returned last.
    public int valueBytes() {
        return valueBytes;
    }

    @Override
    public void close() {
        iterator.close();
        options.close();
        upperBound.close();
    }
}
