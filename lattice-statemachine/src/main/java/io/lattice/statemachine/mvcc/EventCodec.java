package io.lattice.statemachine.mvcc;

import static io.lattice.statemachine.storage.KeyCodec.PREFIX_BYTES;
import static io.lattice.statemachine.storage.KeyCodec.getInt;
import static io.lattice.statemachine.storage.KeyCodec.getLong;
import static io.lattice.statemachine.storage.KeyCodec.putInt;
import static io.lattice.statemachine.storage.KeyCodec.putLong;

import io.lattice.statemachine.storage.DamagedStoreException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Encodes and decodes events: the stored history entries, one for each put or deletion. An event
/// consists of a head and, for a put, the record that was written (see [RecordCodec]).
///
/// The head holds one byte of flags, the revision of the superseded record (8 + 4 bytes, zero if
/// the flags say that there is none), the length of the user key (4 bytes), and the user key.
/// Integers are big-endian.
///
/// The superseded revision lets compaction delete by key without reading, and lets a watch find the
/// previous record.
final class EventCodec {
    private static final byte DELETION = 1;
    private static final byte HAS_PREVIOUS = 2;
    private static final byte PREVIOUS_INDEXED = 4;
    private static final int MAIN_AT = 1;
    private static final int SUB_AT = 9;
    private static final int KEY_BYTES_AT = 13;
    private static final int KEY_AT = 17;

    private EventCodec() {}

    /// Encodes the head of an event for a change of `key`.
    ///
    /// @param previous the superseded record or its header, or null if the key did not exist
    static byte[] head(boolean deletion, byte @Nullable [] previous, byte[] key) {
        int keyBytes = key.length - PREFIX_BYTES;
        byte[] head = new byte[KEY_AT + keyBytes];
        head[0] = deletion ? DELETION : 0;
        if (previous != null) {
            head[0] |= HAS_PREVIOUS;
            if (StoredKeys.isIndexed(previous)) {
                head[0] |= PREVIOUS_INDEXED;
            }
            putLong(head, MAIN_AT, RecordCodec.modRevision(previous));
            putInt(head, SUB_AT, RecordCodec.modSub(previous));
        }
        putInt(head, KEY_BYTES_AT, keyBytes);
        System.arraycopy(key, PREFIX_BYTES, head, KEY_AT, keyBytes);
        return head;
    }

    static boolean isDeletion(byte[] event) {
        return (event[0] & DELETION) != 0;
    }

    static boolean hasPrevious(byte[] event) {
        return (event[0] & HAS_PREVIOUS) != 0;
    }

    /// Returns whether the superseded record has an entry in the `versions` column family.
    static boolean isPreviousIndexed(byte[] event) {
        return (event[0] & PREVIOUS_INDEXED) != 0;
    }

    static long previousMain(byte[] event) {
        return getLong(event, MAIN_AT);
    }

    static int previousSub(byte[] event) {
        return getInt(event, SUB_AT);
    }

    /// Returns whether a prefix of an event is long enough to contain the whole key.
    static boolean hasKey(byte[] event) {
        return event.length >= KEY_AT + getInt(event, KEY_BYTES_AT);
    }

    /// Returns the changed key as stored in the `current` column family.
    static byte[] key(int keyspace, byte[] event) {
        int keyBytes = getInt(event, KEY_BYTES_AT);
        byte[] key = new byte[PREFIX_BYTES + keyBytes];
        putInt(key, 0, keyspace);
        System.arraycopy(event, KEY_AT, key, PREFIX_BYTES, keyBytes);
        return key;
    }

    /// Returns the record that a put wrote, built from the given header and the event's value.
    ///
    /// @param valueBytes the expected length of the value
    static byte[] record(byte[] event, byte[] header, int valueBytes) {
        int valueAt = KEY_AT + getInt(event, KEY_BYTES_AT) + RecordCodec.HEADER_BYTES;
        if (event.length - valueAt != valueBytes) {
            throw new DamagedStoreException(
                    "the value of revision %d has %d bytes, expected %d"
                            .formatted(
                                    RecordCodec.modRevision(header),
                                    event.length - valueAt,
                                    valueBytes));
        }
        byte[] record = Arrays.copyOf(header, RecordCodec.HEADER_BYTES + valueBytes);
        System.arraycopy(event, valueAt, record, RecordCodec.HEADER_BYTES, valueBytes);
        return record;
    }

    /// Returns the record that a put wrote, or an empty array for a deletion.
    static byte[] record(byte[] event) {
        return Arrays.copyOfRange(event, KEY_AT + getInt(event, KEY_BYTES_AT), event.length);
    }
}
