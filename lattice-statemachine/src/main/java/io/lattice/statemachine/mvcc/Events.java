package io.lattice.statemachine.mvcc;

import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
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
        boolean deletion = RecordCodec.isTombstone(record);
        if (old != null && StoredKeys.isIndexed(old)) {
            index(buffer, key, RecordCodec.modRevision(old), RecordCodec.modSub(old));
        }
        buffer.put(
                Family.EVENTS,
                KeyCodec.event(KeyCodec.keyspaceOf(key), at.main(), at.sub()),
                EventCodec.head(deletion, old, key),
                record);
        if (deletion) {
            index(buffer, key, at.main(), at.sub());
        }
    }

    private static void index(WriteBuffer buffer, byte[] key, long main, int sub) {
        buffer.put(Family.VERSIONS, KeyCodec.version(key, main, sub), StoredKeys.VERSION_ENTRY);
    }
}
