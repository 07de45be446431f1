package io.lattice.statemachine.mvcc;

import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.metrics.Activity;
import io.lattice.statemachine.metrics.Count;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.RocksStore;
import io.lattice.statemachine.storage.WriteBuffer;

/// Deletes the history that one compaction has freed, a batch at a time. [Compactor] describes the
/// method. One thread owns a scan.
final class CompactionScan {

    /// The batch size. Log entries wait for a few milliseconds while a batch is written.
    private static final int EVENTS_PER_BATCH = 1_024;

    /// The number of bytes to read of each event: enough for a key of usual length, without the
    /// value.
    private static final int HEAD_BYTES = 256;

    private final RocksStore store;
    private final WriteBuffer buffer;
    private final int keyspace;
    private final long target;
    private final byte[] end;
    private Revision next;
    private long timesDropped;

    /// Prepares a scan up to the revision `target`.
    ///
    /// @param finished the revision that earlier scans have reached
    CompactionScan(RocksStore store, WriteBuffer buffer, int keyspace, long finished, long target) {
        this.store = store;
        this.buffer = buffer;
        this.keyspace = keyspace;
        this.target = target;
        this.end = KeyCodec.event(keyspace, target + 1, 0);
        this.next = new Revision(Math.max(0, finished), 0);
        this.timesDropped = next.main();
    }

    /// Writes the next batch together with the progress, and returns whether more follows.
    boolean writeBatch() {
        boolean more;
        buffer.clear();
        int taken = 0;

        byte[] from = KeyCodec.event(keyspace, next.main(), next.sub());
        try (Cursor events = store.passingCursor(Family.EVENTS, from, end)) {
            while (events.valid() && taken < EVENTS_PER_BATCH) {
                byte[] at = events.key();
                Revision revision = new Revision(KeyCodec.mainOfEvent(at), KeyCodec.subOfEvent(at));
                byte[] head = events.valueStart(HEAD_BYTES);
                drop(revision, EventCodec.hasKey(head) ? head : events.value());
                next = new Revision(revision.main(), revision.sub() + 1);
                taken++;
                events.next();
            }
            more = events.valid();
        }
        // Store the target as progress only when all is done, because one revision may have
        // more events than fit in a batch.
        long reached = more ? Math.min(next.main(), target - 1) : target;
        KeyspaceRecords.putCounter(buffer, KeyCodec.compacted(keyspace), reached);
        try (TimeMarks times = new TimeMarks(store, keyspace)) {
            times.drop(buffer, timesDropped, reached);
        }
        timesDropped = reached;
        try (Activity.Run run = Activity.COMPACTION_BATCH.begin()) {
            store.write(buffer);
            run.succeed();
        }
        return more;
    }

    private void drop(Revision at, byte[] event) {
        boolean deletion = EventCodec.isDeletion(event);
        if (!deletion && !EventCodec.hasPrevious(event)) {
            return;
        }
        byte[] key = EventCodec.key(keyspace, event);
        if (EventCodec.hasPrevious(event)) {
            long main = EventCodec.previousMain(event);
            int sub = EventCodec.previousSub(event);
            if (EventCodec.isPreviousIndexed(event)) {
                buffer.delete(Family.VERSIONS, KeyCodec.version(key, main, sub));
            }
            buffer.delete(Family.EVENTS, KeyCodec.event(keyspace, main, sub));
            Count.RECORDS_COMPACTED.increment();
        }
        if (deletion && at.main() < target) {
            buffer.delete(Family.VERSIONS, KeyCodec.version(key, at.main(), at.sub()));
            buffer.delete(Family.EVENTS, KeyCodec.event(keyspace, at.main(), at.sub()));
            Count.RECORDS_COMPACTED.increment();
        }
    }
}
