package io.lattice.statemachine.mvcc;

import com.google.protobuf.ByteString;
import io.lattice.statemachine.storage.KeyCodec;
import org.jspecify.annotations.Nullable;

/// One applied put or deletion of a key, from which a watch event is built. It shares the byte
/// arrays of the write instead of copying them, so it is cheap to keep. Instances are immutable.
public final class Change {
    private static final long NO_PREVIOUS = 0;
    private static final long UNKNOWN_PREVIOUS = -1;

    private final long main;
    private final byte[] key;
    private final byte[] record;
    private final long previousMain;
    private final int previousSub;

    private Change(long main, byte[] key, byte[] record, long previousMain, int previousSub) {
        this.main = main;
        this.key = key;
        this.record = record;
        this.previousMain = previousMain;
        this.previousSub = previousSub;
    }

    /// Creates a change from a write that is being applied.
    ///
    /// @param record the record that was written, or [RecordCodec#TOMBSTONE] for a deletion
    /// @param previous the superseded record or its header, or null if the key did not exist
    static Change of(long main, byte[] key, byte[] record, byte @Nullable [] previous) {
        return previous == null
                ? new Change(main, key, record, NO_PREVIOUS, 0)
                : new Change(
                        main,
                        key,
                        record,
                        RecordCodec.modRevision(previous),
                        RecordCodec.modSub(previous));
    }

    /// Creates the deletion of an existing key whose previous record is not known.
    static Change ofDeletion(long main, byte[] key) {
        return new Change(main, key, RecordCodec.TOMBSTONE, UNKNOWN_PREVIOUS, 0);
    }

    /// Creates a change from a stored event.
    static Change ofEvent(int keyspace, long main, byte[] event) {
        return new Change(
                main,
                EventCodec.key(keyspace, event),
                EventCodec.record(event),
                EventCodec.hasPrevious(event) ? EventCodec.previousMain(event) : NO_PREVIOUS,
                EventCodec.hasPrevious(event) ? EventCodec.previousSub(event) : 0);
    }

    /// Returns the id of the keyspace (tenant) that the key belongs to.
    public int keyspace() {
        return KeyCodec.keyspaceOf(key);
    }

    /// Returns the main revision of the change.
    public long revision() {
        return main;
    }

    /// Returns the changed key as stored in the `current` column family: the keyspace id followed
    /// by the user key. The caller must not modify the array.
    public byte[] key() {
        return key;
    }

    /// Returns the user key without copying its bytes.
    public ByteString userKey() {
        return RecordCodec.userKey(key);
    }

    /// Returns the record that a put wrote (see [RecordCodec]), or an empty array for a deletion.
    /// The caller must not modify the array.
    public byte[] record() {
        return record;
    }

    /// Returns whether the key was deleted.
    public boolean isDeletion() {
        return RecordCodec.isTombstone(record);
    }

    /// Returns whether the key did not exist before the change.
    public boolean isCreation() {
        return previousMain == NO_PREVIOUS;
    }

    /// Returns whether the revision of the superseded record is known. If not, it must be looked
    /// up.
    boolean namesPrevious() {
        return previousMain != UNKNOWN_PREVIOUS;
    }

    long previousMain() {
        return previousMain;
    }

    int previousSub() {
        return previousSub;
    }

    /// Returns the size of the key and the record in bytes.
    public int bytes() {
        return key.length + record.length;
    }
}
