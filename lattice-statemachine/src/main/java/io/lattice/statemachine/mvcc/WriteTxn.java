package io.lattice.statemachine.mvcc;

import com.google.protobuf.ByteString;
import io.lattice.proto.store.Sweep;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.metrics.Count;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.WriteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The write transaction of one command on one keyspace (one tenant's keys). All of its changes
/// share the keyspace's next main revision. Reads see the transaction's own changes and those of
/// earlier commands in the same log entry, which can hold many commands.
///
/// A transaction ends with [#commit()], which advances the revision if anything changed, or with
/// [#abort()], which undoes this transaction's changes. Committing does not write to the store: the
/// [EntryBatch] collects the changes, and they are written with those of the other commands. Only
/// the apply thread uses this class.
public final class WriteTxn implements KeyReader {
    /// Fewer keys than this are looked up one by one, because a cursor costs as much as several
    /// lookups.
    private static final int TOGETHER_MIN = 16;

    /// The limit on the keys of one range deletion that are reported to watchers directly during
    /// apply. For a larger deletion, watchers read the history instead.
    public static final int TOLD_MAX = 10_000;

    /// The corresponding limit for a lease's keys. It is higher because those keys may lie
    /// anywhere, so every watcher would have to read the history.
    private static final int TOLD_ATTACHED_MAX = 100_000;

    private static final long TOLD_BYTES_MAX = 16 << 20;

    private final EntryBatch batch;
    private final Overlay overlay;
    private final WriteBuffer buffer;
    private final LeaseLinks links;
    private final Keyspace begin;
    private final long nextRevision;
    private final int bufferLength;
    private final int bufferCount;
    private final int changesBefore;
    private final List<PendingKey.Undo> undos = new ArrayList<>(4);
    private final Sweeps sweepsBefore;
    private final List<KeyRange> untold = new ArrayList<>(0);
    private int changes;
    private int puts;
    private long putBytes;
    private long deletions;

    WriteTxn(
            EntryBatch batch,
            Overlay overlay,
            WriteBuffer buffer,
            LeaseLinks links,
            Keyspace begin) {
        this.batch = batch;
        this.overlay = overlay;
        this.buffer = buffer;
        this.links = links;
        this.begin = begin;
        this.nextRevision = begin.revision() + 1;
        this.bufferLength = buffer.length();
        this.bufferCount = buffer.count();
        this.changesBefore = batch.changeCount();
        this.sweepsBefore = batch.sweeps();
    }

    @Override
    public int keyspace() {
        return begin.id();
    }

    /// Returns the revision before the command, or the command's own revision once it has made a
    /// change.
    @Override
    public long revision() {
        return changes == 0 ? begin.revision() : nextRevision;
    }

    @Override
    public long compactRevision() {
        return begin.compactRevision();
    }

    @Override
    public byte @Nullable [] get(byte[] key, long revision) {
        return revision >= revision() ? overlay.latest(key) : overlay.at(key, revision);
    }

    @Override
    public byte @Nullable [] header(byte[] key) {
        return overlay.header(overlay.touch(key));
    }

    @Override
    public void scan(KeyRange range, long revision, KeyReader.Sink sink) {
        overlay.scan(range, atMost(revision), RecordPart.WHOLE, sink);
    }

    @Override
    public void scanHeaders(KeyRange range, KeyReader.Sink sink) {
        overlay.scan(range, VisibleKeys.LATEST, RecordPart.HEADER, sink);
    }

    @Override
    public long count(KeyRange range, long revision) {
        return overlay.count(range, atMost(revision));
    }

    private long atMost(long revision) {
        return VisibleKeys.orLatest(revision, revision());
    }

    /// Puts a key with the given value and lease.
    public void put(byte[] key, ByteString value, long lease) {
        PendingKey pending = overlay.touch(key);
        byte[] old = overlay.header(pending);
        Revision at = new Revision(nextRevision, changes);
        byte[] record =
                old == null
                        ? RecordCodec.encode(nextRevision, at, 1, lease, value)
                        : RecordCodec.encode(
                                RecordCodec.createRevision(old),
                                at,
                                RecordCodec.version(old) + 1,
                                lease,
                                value);
        countPut(key, record);
        change(pending, old, record);
    }

    /// Puts an existing key with its current value and the given lease.
    public void putUnchangedValue(byte[] key, long lease) {
        PendingKey pending = overlay.touch(key);
        byte[] old = overlay.live(pending);
        if (old == null) {
            throw new IllegalStateException(
                    "internal error: a key without a record has no value to keep");
        }
        byte[] record =
                RecordCodec.encodeWithValueOf(
                        old,
                        RecordCodec.createRevision(old),
                        new Revision(nextRevision, changes),
                        RecordCodec.version(old) + 1,
                        lease);
        countPut(key, record);
        change(pending, old, record);
    }

    private void countPut(byte[] key, byte[] record) {
        puts++;
        putBytes += key.length - KeyCodec.PREFIX_BYTES + RecordCodec.valueBytes(record);
    }

    /// Deletes the keys of a range and returns their number. A large deletion is only recorded as a
    /// sweep and is written later, in steps; see [Sweeps].
    public long delete(KeyRange range) {
        deletions++;
        if (range.isSingle()) {
            PendingKey pending = overlay.touch(range.lower());
            byte[] old = overlay.header(pending);
            if (old == null) {
                return 0;
            }
            delete(pending, old);
            return 1;
        }
        // A transaction may have many ranges, and an entry may have many such deletions before a
        // lease clock tick, where it cannot be split.
        int atOnce = batch.isLarge() ? 1 : Math.max(1, batch.limits().keysMin() - changes);
        LiveKeys live = new LiveKeys(batch.changes() == null ? atOnce : TOLD_MAX);
        overlay.scan(range, VisibleKeys.LATEST, new RecordPart.Header(live::pass), live);
        if (!live.stopped && live.keys.size() < atOnce) {
            for (int i = 0; i < live.keys.size(); i++) {
                byte[] header = live.headers.get(i);
                delete(overlay.touch(live.keys.get(i), header), header);
            }
            return live.keys.size();
        }
        long count = live.keys.size();
        if (!live.stopped) {
            for (int i = 0; i < live.keys.size(); i++) {
                batch.note(
                        nextRevision, live.keys.get(i), RecordCodec.TOMBSTONE, live.headers.get(i));
            }
        } else {
            count += overlay.count(range.behind(live.keys.getLast()), VisibleKeys.LATEST);
            untold.add(range);
        }
        sweep(range, 0, count);
        return count;
    }

    /// Deletes all keys of a lease by starting a sweep, and returns their number. This is meant for
    /// leases with many keys.
    ///
    /// @param stored the number of keys stored for the lease, including those that a sweep has yet
    ///     to remove
    public int deleteAttached(long lease, int stored) {
        int count = overlay.countAttached(begin.id(), lease, stored);
        if (count == 0) {
            return 0;
        }
        if (batch.changes() != null) {
            Collection<byte[]> keys =
                    count > TOLD_ATTACHED_MAX
                            ? null
                            : overlay.attached(begin.id(), lease, stored, TOLD_BYTES_MAX);
            if (keys == null) {
                untold.add(KeyRange.all(begin.id()));
            } else {
                keys.forEach(key -> batch.noteDeletion(nextRevision, key));
            }
        }
        sweep(null, lease, count);
        deletions += count;
        return count;
    }

    /// Starts a sweep. Its keys are hidden from all readers at once, and [SweepStep] removes them
    /// later.
    ///
    /// @param range the range to delete, or null for the keys of `lease`
    private void sweep(@Nullable KeyRange range, long lease, long count) {
        Sweep.Builder builder =
                Sweep.newBuilder()
                        .setKeyspace(begin.id())
                        .setLease(lease)
                        .setRevision(nextRevision)
                        .setFirst(changes)
                        .setLeft(Math.toIntExact(count));
        if (range != null) {
            builder.setLower(ByteString.copyFrom(range.lower()))
                    .setUpper(ByteString.copyFrom(range.upper()));
        }
        Sweep sweep = builder.build();
        // The steps read the store, which does not have this entry's changes yet. Delete those keys
        // early.
        List<PendingKey> changed = overlay.changedLive(begin.id(), range, lease);
        for (PendingKey pending : changed) {
            byte[] old = pending.live();
            if (old != null) {
                deleteEarly(sweep, pending.key(), old);
                sweep = sweep.toBuilder().setEarly(sweep.getEarly() + 1).build();
                undos.add(pending.undo());
                pending.change(null, nextRevision);
            }
        }
        batch.setSweeps(batch.sweeps().with(sweep));
        changes = Math.addExact(changes, sweep.getLeft());
    }

    private void deleteEarly(Sweep sweep, byte[] key, byte[] old) {
        int sub = Sweeps.EARLY_SUB + sweep.getFirst() + sweep.getEarly();
        SweepStep.writeDeletion(buffer, sweep, key, old, sub);
        byte[] note = new byte[Integer.BYTES];
        KeyCodec.putInt(note, 0, sub);
        buffer.put(Family.META, SweepKeys.deletedEarly(sweep, key), note);
    }

    /// Prepares the creation of a key that a sweep may not have reached yet. Writes the pending
    /// deletion of the key's old record, and marks the key as put again.
    private void prepareCreation(PendingKey pending) {
        Sweeps sweeps = batch.sweeps();
        if (sweeps.isEmpty()) {
            return;
        }
        byte[] key = pending.key();
        int hiding = overlay.hidingPlace(pending);
        byte[] stored = pending.stored();
        if (hiding >= 0 && stored != null) {
            Sweep sweep = sweeps.all().get(hiding);
            deleteEarly(sweep, key, stored);
            batch.setSweeps(
                    sweeps.with(hiding, sweep.toBuilder().setEarly(sweep.getEarly() + 1).build()));
        }
        for (int place = 0; place < sweeps.all().size(); place++) {
            if (sweeps.hasBefore(place, key)) {
                buffer.put(
                        Family.META,
                        SweepKeys.writtenAgain(sweeps.all().get(place), key),
                        StoredKeys.VERSION_ENTRY);
            }
        }
    }

    /// Deletes a key if it is attached to the given lease, and returns whether it did.
    public boolean deleteAttached(byte[] key, long lease) {
        PendingKey pending = overlay.touch(key);
        byte[] old = overlay.header(pending);
        if (old == null || RecordCodec.lease(old) != lease) {
            return false;
        }
        deletions++;
        delete(pending, old);
        return true;
    }

    /// Deletes those of the keys that are attached to the given lease, and returns their number.
    /// The keys must be in ascending order.
    public int deleteAttached(List<byte[]> keys, long lease) {
        if (keys.size() >= TOGETHER_MIN) {
            overlay.touchAll(keys);
        }
        int deleted = 0;
        for (byte[] key : keys) {
            if (deleteAttached(key, lease)) {
                deleted++;
            }
        }
        return deleted;
    }

    /// Keeps the changes in the log entry's batch, and advances the keyspace's revision if there
    /// were any.
    public void commit() {
        batch.count(puts, deletions);
        Count.PUT_BYTES.add(putBytes);
        if (changes > 0) {
            batch.committed(batch.timed(begin.atRevision(nextRevision)));
            untold.forEach(batch::leaveUntold);
        }
    }

    /// Rolls back all changes of this transaction.
    public void abort() {
        for (int i = undos.size() - 1; i >= 0; i--) {
            undos.get(i).run();
        }
        buffer.truncate(bufferLength, bufferCount);
        batch.truncateChanges(changesBefore);
        batch.setSweeps(sweepsBefore);
        untold.clear();
        undos.clear();
        changes = 0;
        puts = 0;
        deletions = 0;
    }

    private void delete(PendingKey pending, byte[] old) {
        change(pending, old, null);
    }

    /// Records one put or deletion.
    ///
    /// @param old the live record or its header
    private void change(PendingKey pending, byte @Nullable [] old, byte @Nullable [] record) {
        byte[] key = pending.key();
        Events.write(
                buffer,
                new Revision(nextRevision, changes),
                key,
                old,
                record == null ? RecordCodec.TOMBSTONE : record);
        if (record != null) {
            if (old == null) {
                prepareCreation(pending);
            }
            noteLease(key, old, record);
        }
        batch.note(nextRevision, key, record == null ? RecordCodec.TOMBSTONE : record, old);
        undos.add(pending.undo());
        pending.change(record, nextRevision);
        changes++;
    }

    private void noteLease(byte[] key, byte @Nullable [] old, byte[] record) {
        long lease = RecordCodec.lease(record);
        if (lease != 0 && (old == null || RecordCodec.lease(old) != lease)) {
            links.attached(lease, key);
        }
    }

    /// Collects the live keys of a range and their record headers, up to a limit on the number of
    /// keys and on the bytes read.
    private static final class LiveKeys implements KeyReader.Sink {
        private final List<byte[]> keys = new ArrayList<>();
        private final List<byte[]> headers = new ArrayList<>();
        private final int max;
        private long bytes;

        /// Whether a limit stopped the scan, so that there may be more keys.
        private boolean stopped;

        LiveKeys(int max) {
            this.max = max;
        }

        void pass(long recordBytes) {
            bytes += recordBytes;
        }

        @Override
        public boolean accept(byte[] key, byte[] header) {
            keys.add(key);
            headers.add(header);
            bytes += key.length;
            stopped = keys.size() >= max || bytes >= SweepStep.READ_BYTES_MAX;
            return !stopped;
        }
    }
}
