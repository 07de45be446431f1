package io.lattice.statemachine.mvcc;

import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.StoreReader;
import io.lattice.statemachine.storage.WriteBuffer;
import java.util.function.LongConsumer;

/// Removes the changes of a keyspace's last revision, of which an import has stored only a part.
/// No client has read them, and no compaction has reached the records that they superseded. Only
/// the apply thread uses this class.
final class UnfinishedRevision {

    /// The bytes of events after which a step ends.
    private static final int STEP_BYTES_MAX = 1 << 20;

    private final StoreReader store;
    private final Overlay overlay;
    private final WriteBuffer buffer;
    private final int keyspace;
    private long bytes;

    UnfinishedRevision(StoreReader store, Overlay overlay, WriteBuffer buffer, int keyspace) {
        this.store = store;
        this.overlay = overlay;
        this.buffer = buffer;
        this.keyspace = keyspace;
    }

    /// Removes changes backwards, as [EntryBatch#dropImported] describes.
    int dropFrom(Revision last, int changesMax, LongConsumer leases) {
        long main = last.main();
        int sub = last.sub();
        try (Cursor events =
                store.cursor(
                        Family.EVENTS,
                        KeyCodec.event(keyspace, main, 0),
                        KeyCodec.event(keyspace, main + 1, 0))) {
            for (int dropped = 0;
                    sub >= 0 && dropped < changesMax && bytes < STEP_BYTES_MAX;
                    dropped++) {
                events.seekForPrev(KeyCodec.event(keyspace, main, sub));
                if (!events.valid()) {
                    return -1;
                }
                Revision at = new Revision(main, KeyCodec.subOfEvent(events.key()));
                drop(at, events.value(), leases);
                sub = at.sub() - 1;
            }
        }
        return sub;
    }

    /// Reverses [Events#write], and makes the superseded record the live one.
    private void drop(Revision at, byte[] event, LongConsumer leases) {
        byte[] key = EventCodec.key(keyspace, event);
        bytes += event.length;
        buffer.delete(Family.EVENTS, KeyCodec.event(keyspace, at.main(), at.sub()));
        if (EventCodec.isDeletion(event)) {
            buffer.delete(Family.VERSIONS, KeyCodec.version(key, at.main(), at.sub()));
        }
        byte[] previous = null;
        if (EventCodec.hasPrevious(event)) {
            long main = EventCodec.previousMain(event);
            int sub = EventCodec.previousSub(event);
            if (EventCodec.isPreviousIndexed(event)) {
                buffer.delete(Family.VERSIONS, KeyCodec.version(key, main, sub));
            }
            previous = EventCodec.record(StoredKeys.eventAt(store::get, keyspace, main, sub));
            bytes += previous.length;
            if (RecordCodec.lease(previous) != 0) {
                leases.accept(RecordCodec.lease(previous));
            }
        }
        overlay.touch(key).change(previous, at.main());
    }
}
