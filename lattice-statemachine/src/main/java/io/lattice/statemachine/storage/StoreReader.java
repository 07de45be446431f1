package io.lattice.statemachine.storage;

import org.jspecify.annotations.Nullable;

/// Reads raw keys and values from the RocksDB column families, either in the store's newest state
/// or in a snapshot. Any thread may use it.
public interface StoreReader {
    /// Returns the value of a key, or null if there is none. The caller owns the array.
    byte @Nullable [] get(Family family, byte[] key);

    /// Returns at most the first `bytes` bytes of a key's value, or null if there is none.
    byte @Nullable [] start(Family family, byte[] key, int bytes);

    /// Returns a cursor over `[lower, upper)`, positioned on the first key at or above `lower`. The
    /// caller must use it from one thread, and close it before releasing this reader.
    Cursor cursor(Family family, byte[] lower, byte[] upper);

    /// Returns a cursor like [#cursor] that does not fill the block cache. It is meant for large
    /// scans of data that is unlikely to be read again soon.
    Cursor passingCursor(Family family, byte[] lower, byte[] upper);
}
