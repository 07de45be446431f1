package io.lattice.statemachine.mvcc;

import com.google.common.primitives.Bytes;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.TableLoader;
import io.lattice.statemachine.storage.WriteBuffer;
import org.jspecify.annotations.Nullable;

/// Writes changes to the history, that is, to the column families `events` and `versions`.
final class Events {

    private Events() {}

    /// Adds one change to a batch. The caller updates the key's live record.
    ///
    /// @param old the superseded record or its header, or null if there is none
    /// @param record the written record, or [RecordCodec#TOMBSTONE] for a deletion
    static void write(
            WriteBuffer buffer, Revision at, byte[] key, byte @Nullable [] old, byte[] record) {
        buffer.put(Family.EVENTS, eventKey(at, key), head(key, old, record), record);
        index(buffer, at, key, old, record);
    }

    /// Does what [#write] does, but passes the event itself to a loader, and returns its size.
    static int load(
            TableLoader events,
            WriteBuffer buffer,
            Revision at,
            byte[] key,
            byte @Nullable [] old,
            byte[] record) {
        byte[] event = Bytes.concat(head(key, old, record), record);
        events.put(eventKey(at, key), event);
        index(buffer, at, key, old, record);
        return event.length;
    }

    private static byte[] eventKey(Revision at, byte[] key) {
        return KeyCodec.event(KeyCodec.keyspaceOf(key), at.main(), at.sub());
    }

    private static byte[] head(byte[] key, byte @Nullable [] old, byte[] record) {
        return EventCodec.head(RecordCodec.isTombstone(record), old, key);
    }

    private static void index(
            WriteBuffer buffer, Revision at, byte[] key, byte @Nullable [] old, byte[] record) {
        if (old != null && StoredKeys.isIndexed(old)) {
            index(buffer, key, RecordCodec.modRevision(old), RecordCodec.modSub(old));
        }
        if (RecordCodec.isTombstone(record)) {
            index(buffer, key, at.main(), at.sub());
        }
    }

    private static void index(WriteBuffer buffer, byte[] key, long main, int sub) {
        buffer.put(Family.VERSIONS, KeyCodec.version(key, main, sub), StoredKeys.VERSION_ENTRY);
    }
}
