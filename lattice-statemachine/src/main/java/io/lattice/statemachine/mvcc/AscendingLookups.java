package io.lattice.statemachine.mvcc;

import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.StoreReader;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Looks up the record headers (revisions, version and lease) of many live keys that are requested
/// in ascending order. It reuses one RocksDB cursor. A key close to the previous one then costs a
/// cursor step, which is a fraction of the cost of a point lookup.
final class AscendingLookups implements AutoCloseable {
    private final Cursor live;
    private byte @Nullable [] at;

    /// Opens a cursor for lookups between two keys.
    ///
    /// @param first the lowest key that will be requested
    /// @param last the highest key that will be requested
    AscendingLookups(StoreReader store, byte[] first, byte[] last) {
        byte[] behindLast = Arrays.copyOf(last, last.length + 1);
        live = store.cursor(Family.CURRENT, first, behindLast);
        at = key();
    }

    private byte @Nullable [] key() {
        return live.valid() ? live.key() : null;
    }

    /// Returns the header of the key's live record, or null if there is none. The key must not be
    /// lower than any key requested before.
    byte @Nullable [] latest(byte[] key) {
        for (int step = 0; step < StoredKeys.STEPS_BEFORE_SEEK && isBefore(key); step++) {
            live.next();
            at = key();
        }
        if (isBefore(key)) {
            live.seek(key);
            at = key();
        }
        return Arrays.equals(at, key) ? LiveRecords.header(live) : null;
    }

    /// Returns the full size in bytes of the record that was found last.
    int latestBytes() {
        return LiveRecords.bytes(live);
    }

    private boolean isBefore(byte[] key) {
        return at != null && Arrays.compareUnsigned(at, key) < 0;
    }

    @Override
    public void close() {
        live.close();
    }
}
