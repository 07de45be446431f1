package io.lattice.statemachine.mvcc;

import com.google.common.collect.Lists;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.StoreReader;
import io.lattice.statemachine.storage.StoreSnapshot;
import io.lattice.statemachine.storage.WriteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reads and writes the latest record of each key in RocksDB's `current` column family. A record is
/// one version of a key: a header (revisions, version and lease) and the value. See [RecordCodec].
///
/// A value of 1 KiB or more is stored out of line: only in the history event of the put that wrote
/// it. That event is kept as long as the record is live. The value is thus written once, and is not
/// rewritten when RocksDB compacts `current`. Reading it takes a second lookup.
///
/// For such a record, `current` holds the header with the highest bit of the version set, followed
/// by the length of the value (4 bytes).
final class LiveRecords {
    /// Values of at least this size are stored out of line. Shorter ones are faster to read inline.
    static final int OUT_OF_LINE_BYTES = 1 << 10;

    private static final int STORED_BYTES = RecordCodec.HEADER_BYTES + Integer.BYTES;

    /// The most values that are read in one call, for which RocksDB holds them in native memory.
    private static final int BATCH_RECORDS = 512;

    private LiveRecords() {}

    /// A point lookup in one column family of the store.
    @FunctionalInterface
    interface Lookup {
        /// Returns the value of a key, or null. See [StoreReader#get].
        byte @Nullable [] get(Family family, byte[] key);
    }

    private static boolean isOutOfLine(byte[] record) {
        return record.length - RecordCodec.HEADER_BYTES >= OUT_OF_LINE_BYTES;
    }

    /// Returns the number of bytes that a record takes in `current`.
    static int storedBytes(byte[] record) {
        return isOutOfLine(record) ? STORED_BYTES : record.length;
    }

    /// Writes a key's live record. The matching event must be written to `events` as well.
    ///
    /// @return whether the value is so large that it is stored out of line
    static boolean put(WriteBuffer buffer, byte[] key, byte[] record) {
        boolean outOfLine = isOutOfLine(record);
        buffer.put(Family.CURRENT, key, outOfLine ? RecordCodec.headerWithLength(record) : record);
        return outOfLine;
    }

    /// Returns a key's live record, or null if there is none.
    static byte @Nullable [] get(Lookup store, byte[] key) {
        byte[] stored = store.get(Family.CURRENT, key);
        return stored == null ? null : whole(store, key, stored);
    }

    /// Returns a key's live record, or null. The value may be missing if the record is newer than
    /// `revision`.
    static byte @Nullable [] get(StoreReader store, byte[] key, long revision) {
        byte[] stored = store.get(Family.CURRENT, key);
        return stored == null ? null : upTo(store, key, stored, revision);
    }

    private static byte[] upTo(StoreReader store, byte[] key, byte[] stored, long revision) {
        return RecordCodec.isMarked(stored) && RecordCodec.modRevision(stored) > revision
                ? RecordCodec.unmarked(stored)
                : whole(store::get, key, stored);
    }

    /// Returns the header of a key's live record, or null if there is none.
    static byte @Nullable [] header(StoreReader store, byte[] key) {
        byte[] header = store.start(Family.CURRENT, key, RecordCodec.HEADER_BYTES);
        return header == null ? null : RecordCodec.unmarked(header);
    }

    /// Returns the whole record for what `current` holds.
    static byte[] whole(Lookup store, byte[] key, byte[] stored) {
        if (!RecordCodec.isMarked(stored)) {
            return stored;
        }
        return joined(stored, store.get(Family.EVENTS, eventKey(key, stored)));
    }

    /// Returns the whole records for what `current` holds, in the same order. RocksDB reads a batch
    /// of values faster than it reads each by itself, because they share the searches of its indexes.
    static List<KeyRecord> whole(StoreSnapshot store, List<KeyRecord> found) {
        List<KeyRecord> whole = new ArrayList<>(found.size());
        for (List<KeyRecord> batch : Lists.partition(found, BATCH_RECORDS)) {
            List<byte[]> eventKeys = new ArrayList<>();
            for (KeyRecord each : batch) {
                if (RecordCodec.isMarked(each.record())) {
                    eventKeys.add(eventKey(each.key(), each.record()));
                }
            }
            Iterator<byte @Nullable []> events = store.getAll(Family.EVENTS, eventKeys).iterator();
            for (KeyRecord each : batch) {
                whole.add(
                        RecordCodec.isMarked(each.record())
                                ? new KeyRecord(each.key(), joined(each.record(), events.next()))
                                : each);
            }
        }
        return whole;
    }

    private static byte[] eventKey(byte[] key, byte[] stored) {
        return KeyCodec.event(
                KeyCodec.keyspaceOf(key),
                RecordCodec.modRevision(stored),
                RecordCodec.modSub(stored));
    }

    /// Joins a stored header with the value in the event that wrote it.
    private static byte[] joined(byte[] stored, byte @Nullable [] event) {
        if (event == null) {
            throw StoredKeys.missingEvent(
                    RecordCodec.modRevision(stored), RecordCodec.modSub(stored));
        }
        return RecordCodec.unmarked(
                EventCodec.record(event, stored, RecordCodec.valueBytes(stored)));
    }

    /// Returns the record at the cursor. The value may be missing if it is newer than `revision`.
    static byte[] get(StoreReader store, Cursor live, long revision) {
        byte[] stored = live.value();
        return RecordCodec.isMarked(stored) ? upTo(store, live.key(), stored, revision) : stored;
    }

    /// Returns the header of the record at the cursor.
    static byte[] header(Cursor live) {
        return RecordCodec.unmarked(live.valueStart(RecordCodec.HEADER_BYTES));
    }

    /// Returns the full size in bytes of the record at the cursor. Its header must have been read
    /// first.
    static int bytes(Cursor live) {
        int stored = live.valueBytes();
        if (stored == STORED_BYTES) {
            byte[] record = live.valueStart(STORED_BYTES);
            if (RecordCodec.isMarked(record)) {
                return RecordCodec.wholeBytes(record);
            }
        }
        return stored;
    }
}
