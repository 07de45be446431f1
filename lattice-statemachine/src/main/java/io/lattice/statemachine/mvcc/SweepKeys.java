package io.lattice.statemachine.mvcc;

import io.lattice.proto.store.Sweep;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.DamagedStoreException;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.StoreReader;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Lists, in key order, the keys that one sweep has yet to process. A sweep is a large deletion
/// that takes effect at once but is written to the store in steps; see [Sweeps].
///
/// There are two kinds of such keys. Most still have their old record in the store. The others were
/// put again before the sweep reached them. Such a put first writes the pending deletion, with a
/// temporary sub-revision (position within the revision). The sweep still has to assign the final
/// one.
final class SweepKeys {
    private static final byte[] BEGINNING = new byte[0];

    private final StoreReader store;
    private final Sweeps sweeps;
    private final Sweep sweep;
    private final int place;

    /// The last key to list, or null to list up to the end of the sweep.
    private final byte @Nullable [] last;

    /// Creates a listing of all remaining keys of a sweep.
    ///
    /// @param place the index of the sweep in `sweeps`
    SweepKeys(StoreReader store, Sweeps sweeps, int place) {
        this(store, sweeps, place, null);
    }

    /// Creates a listing that ends at a given key of a range deletion.
    ///
    /// @param last the last key to list, or null for all keys
    SweepKeys(StoreReader store, Sweeps sweeps, int place, byte @Nullable [] last) {
        this.last = last;
        this.store = store;
        this.sweeps = sweeps;
        this.sweep = sweeps.all().get(place);
        this.place = place;
    }

    /// Receives the remaining keys of a sweep in key order.
    @FunctionalInterface
    interface Sink {
        /// Receives one key and returns whether to continue.
        ///
        /// @param header the header of the record that is still stored, or null if the key was
        ///     deleted early
        /// @param bytes the full size of that record
        boolean accept(byte[] key, byte @Nullable [] header, int bytes);
    }

    static byte[] writtenAgain(Sweep sweep, byte[] key) {
        return KeyCodec.writtenAgain(
                sweep.getKeyspace(), sweep.getRevision(), sweep.getFirst(), key);
    }

    static byte[] deletedEarly(Sweep sweep, byte[] key) {
        return KeyCodec.deletedEarly(
                sweep.getKeyspace(), sweep.getRevision(), sweep.getFirst(), key);
    }

    /// Scans the remaining keys. Returns false if the sink stopped the scan.
    boolean scan(Sink sink) {
        return scan(BEGINNING, sweep.getLeft(), sink);
    }

    /// Scans the remaining keys from a given key on. Returns false if the sink stopped the scan.
    ///
    /// @param from a key of the `current` column family; keys that the sweep has already processed
    ///     are always skipped
    /// @param max an upper bound on the number of keys from there on, which keeps the scan from
    ///     stepping through the RocksDB tombstones after the last key
    boolean scan(byte[] from, int max, Sink sink) {
        byte[] begin = Sweeps.next(sweep, lower());
        byte[] first = Arrays.compareUnsigned(from, begin) > 0 ? from : begin;
        try (Left left = openLeft(first);
                Cursor early =
                        store.cursor(
                                Family.META,
                                deletedEarly(sweep, first),
                                deletedEarly(
                                        sweep, end(KeyCodec.keyspaceEnd(sweep.getKeyspace()))))) {
            for (int found = 0; found < max; found++) {
                byte[] earlyKey = early.valid() ? KeyCodec.currentOfSwept(early.key()) : null;
                byte[] leftKey = left.key(earlyKey);
                if (leftKey != null) {
                    if (!sink.accept(leftKey, left.header(), left.bytes())) {
                        return false;
                    }
                    left.next();
                } else if (earlyKey != null) {
                    if (!sink.accept(earlyKey, null, 0)) {
                        return false;
                    }
                    early.next();
                } else {
                    return true;
                }
            }
        }
        return true;
    }

    private byte[] end(byte[] own) {
        return last == null ? own : Arrays.copyOf(last, last.length + 1);
    }

    private byte[] lower() {
        return sweep.getUpper().isEmpty()
                ? KeyCodec.keyspaceStart(sweep.getKeyspace())
                : sweep.getLower().toByteArray();
    }

    private Left openLeft(byte[] first) {
        if (!sweep.getUpper().isEmpty()) {
            return new Left(
                    store.cursor(Family.CURRENT, first, end(sweep.getUpper().toByteArray())), null);
        }
        byte[] end = KeyCodec.leaseKeysEnd(sweep.getKeyspace(), sweep.getLease());
        return new Left(
                store.cursor(Family.LEASE_KEYS, KeyCodec.leaseKey(sweep.getLease(), first), end),
                new AscendingLookups(store, first, KeyCodec.keyspaceEnd(sweep.getKeyspace())));
    }

    /// Iterates over the stored records that the sweep has yet to remove. It skips the records that
    /// lie among them but are newer or belong to other sweeps.
    private final class Left implements AutoCloseable {
        private final Cursor cursor;

        /// Looks up the records of a lease's keys. It is null if the cursor iterates over records
        /// directly.
        private final @Nullable AscendingLookups records;

        private byte @Nullable [] key;
        private byte[] header = RecordCodec.TOMBSTONE;
        private int bytes;

        Left(Cursor cursor, @Nullable AscendingLookups records) {
            this.cursor = cursor;
            this.records = records;
        }

        /// Returns the next key, or null if there is none or it sorts after `other`.
        byte @Nullable [] key(byte @Nullable [] other) {
            while (key == null && cursor.valid()) {
                byte[] candidate =
                        records == null ? cursor.key() : KeyCodec.currentOfLeaseKey(cursor.key());
                if (other != null && Arrays.compareUnsigned(candidate, other) > 0) {
                    return null;
                }
                if (belongs(candidate)) {
                    key = candidate;
                } else {
                    cursor.next();
                }
            }
            return key != null && other != null && Arrays.compareUnsigned(key, other) > 0
                    ? null
                    : key;
        }

        private boolean belongs(byte[] candidate) {
            byte[] found;
            if (records == null) {
                found = LiveRecords.header(cursor);
                bytes = LiveRecords.bytes(cursor);
            } else {
                found = records.latest(candidate);
                if (found == null) {
                    throw new DamagedStoreException("a lease's key has no record");
                }
                bytes = records.latestBytes();
            }
            header = found;
            return sweeps.hiding(candidate, found, VisibleKeys.LATEST) == place;
        }

        byte[] header() {
            return header;
        }

        int bytes() {
            return bytes;
        }

        void next() {
            key = null;
            cursor.next();
        }

        @Override
        public void close() {
            cursor.close();
            if (records != null) {
                records.close();
            }
        }
    }
}
