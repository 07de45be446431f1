package io.lattice.statemachine.mvcc;

import com.google.protobuf.ByteString;
import io.lattice.proto.store.Sweep;
import io.lattice.statemachine.count.KeyCounts;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.RecordCache;
import io.lattice.statemachine.storage.StoreReader;
import io.lattice.statemachine.storage.WriteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Performs one step of the oldest unfinished sweep. A sweep is a large deletion that takes effect
/// at once but is written to the store in steps; see [Sweeps]. A step writes the deletion of a
/// bounded number of keys, and does not change what readers see.
///
/// Each step is a separate write batch between two log entries. It records the index of the next
/// entry, so that it is not repeated after a crash. Only the apply thread uses this class.
public final class SweepStep {
    /// For each key that a step may delete, it may skip this many keys that were put again.
    private static final int WRITTEN_PER_KEY = 4;

    /// The limit on the bytes of keys and records that one step processes. The records have to be
    /// read from disk, and each key is written several times.
    public static final int READ_BYTES_MAX = 4 << 20;

    private final StoreReader store;
    private final WriteBuffer buffer;
    private final HeaderCache headers;
    private final RecordCache records;
    private final KeyCounts counts;
    private final LeaseLinks links;

    /// Creates a step writer.
    ///
    /// @param buffer receives the batch, which the caller passes to [KeyCounts#write]
    public SweepStep(
            StoreReader store,
            WriteBuffer buffer,
            HeaderCache headers,
            RecordCache records,
            KeyCounts counts,
            LeaseLinks links) {
        this.store = store;
        this.buffer = buffer;
        this.headers = headers;
        this.records = records;
        this.counts = counts;
        this.links = links;
    }

    /// A key that the step has to delete. The header is null if the key was already deleted early,
    /// ahead of the sweep.
    private static final class Left {
        private final byte[] key;
        private final byte @Nullable [] header;

        Left(byte[] key, byte @Nullable [] header) {
            this.key = key;
            this.header = header;
        }
    }

    /// Adds the writes of one step to the batch.
    ///
    /// @param sweeps the unfinished sweeps, at least one
    /// @param before the rest of the store's metadata
    /// @param keysMax the maximum number of keys to delete
    /// @param index the index of the next log entry
    /// @return the sweeps that remain once the batch is written
    public Sweeps write(Sweeps sweeps, StoreMetadata before, int keysMax, long index) {
        Sweep sweep = sweeps.all().getFirst();
        List<Left> keys = new ArrayList<>();
        int[] bytes = {0};
        byte[] farthest =
                sweep.getUpper().isEmpty() ? null : farthest(sweep, WRITTEN_PER_KEY * keysMax);
        boolean passed =
                new SweepKeys(store, sweeps, 0, farthest)
                        .scan((key, header, size) -> {
                            keys.add(new Left(key, header));
                            bytes[0] += Math.min(size, READ_BYTES_MAX) + key.length;
                            return keys.size() < keysMax && bytes[0] < READ_BYTES_MAX;
                        });
        byte[] last = passed || keys.size() == sweep.getLeft() ? farthest : keys.getLast().key;
        if (last == null && keys.size() < sweep.getLeft()) {
            throw new IllegalStateException("the store is damaged: deleted keys are missing");
        }
        if (!sweep.getUpper().isEmpty()) {
            forgetWritten(sweep, last);
        }
        int sub = sweep.getFirst() + sweep.getDeleted();
        boolean compacted =
                sweep.getRevision() < before.keyspace(sweep.getKeyspace()).releasedRevision();
        for (Left left : keys) {
            if (left.header == null) {
                putInPlace(sweep, left.key, sub);
            } else {
                if (compacted && RecordCodec.version(left.header) == 1) {
                    forget(sweep, left.header);
                } else {
                    writeDeletion(buffer, sweep, left.key, left.header, sub);
                }
                delete(left.key, left.header, index);
            }
            sub++;
        }
        Sweep after = last == null ? null : moved(sweep, keys.size(), last);
        Sweeps left = sweeps.with(0, after).steppedBefore(index);
        before.withSweeps(left).writeSweeps(buffer);
        return left;
    }

    private static Sweep moved(Sweep sweep, int deleted, byte[] last) {
        return sweep.toBuilder()
                .setDeleted(sweep.getDeleted() + deleted)
                .setLeft(sweep.getLeft() - deleted)
                .setLast(ByteString.copyFrom(last))
                .build();
    }

    /// Returns the last key that the step may reach: the `max`th of the keys that were put again.
    /// Returns null if there are no more than `max` such keys.
    private byte @Nullable [] farthest(Sweep sweep, int max) {
        try (Cursor written = openWritten(sweep, null)) {
            byte[] note = null;
            for (int i = 1; written.valid(); i++) {
                if (i > max && note != null) {
                    return KeyCodec.currentOfSwept(note);
                }
                note = i == max ? written.key() : null;
                written.next();
            }
        }
        return null;
    }

    /// Deletes the markers of keys that were put again, up to `last`, or all of them if it is null.
    private void forgetWritten(Sweep sweep, byte @Nullable [] last) {
        try (Cursor written = openWritten(sweep, last)) {
            while (written.valid()) {
                buffer.delete(Family.META, written.key());
                written.next();
            }
        }
    }

    private Cursor openWritten(Sweep sweep, byte @Nullable [] last) {
        byte[] end =
                last == null
                        ? KeyCodec.keyspaceEnd(sweep.getKeyspace())
                        : Arrays.copyOf(last, last.length + 1);
        byte[] next = Sweeps.next(sweep, sweep.getLower().toByteArray());
        return store.cursor(
                Family.META,
                SweepKeys.writtenAgain(sweep, next),
                SweepKeys.writtenAgain(sweep, end));
    }

    /// Deletes the event of a key's only put, instead of writing a deletion that is already
    /// compacted. This saves the compactor work. If a key had several puts, their events must be
    /// left to the compactor, which follows them to the earlier ones.
    private void forget(Sweep sweep, byte[] header) {
        buffer.delete(
                Family.EVENTS,
                KeyCodec.event(
                        sweep.getKeyspace(),
                        RecordCodec.modRevision(header),
                        RecordCodec.modSub(header)));
    }

    private void delete(byte[] key, byte[] header, long index) {
        buffer.delete(Family.CURRENT, key);
        counts.deleted(key);
        long lease = RecordCodec.lease(header);
        if (lease != 0) {
            buffer.delete(Family.LEASE_KEYS, KeyCodec.leaseKey(lease, key));
            links.moved(key, lease, 0);
        }
        headers.forget(key);
        records.replace(key, null, index);
    }

    /// Writes the deletion of a record to the history, without changing the live records.
    static void writeDeletion(WriteBuffer buffer, Sweep sweep, byte[] key, byte[] old, int sub) {
        Events.write(
                buffer, new Revision(sweep.getRevision(), sub), key, old, RecordCodec.TOMBSTONE);
    }

    /// Moves the early deletion of a key from its temporary sub-revision to its final one.
    private void putInPlace(Sweep sweep, byte[] key, int sub) {
        byte[] note = SweepKeys.deletedEarly(sweep, key);
        byte[] earlySub = store.get(Family.META, note);
        int keyspace = sweep.getKeyspace();
        long main = sweep.getRevision();
        byte[] earlyEvent =
                KeyCodec.event(keyspace, main, earlySub == null ? 0 : KeyCodec.getInt(earlySub, 0));
        byte[] event = earlySub == null ? null : store.get(Family.EVENTS, earlyEvent);
        if (event == null) {
            throw new IllegalStateException("the store is damaged: an early deletion is missing");
        }
        buffer.delete(Family.META, note);
        buffer.delete(Family.EVENTS, earlyEvent);
        buffer.delete(
                Family.VERSIONS, KeyCodec.version(key, main, KeyCodec.subOfEvent(earlyEvent)));
        buffer.put(Family.EVENTS, KeyCodec.event(keyspace, main, sub), event);
        buffer.put(Family.VERSIONS, KeyCodec.version(key, main, sub), StoredKeys.VERSION_ENTRY);
    }
}
