package io.lattice.statemachine.mvcc;

import io.lattice.statemachine.count.KeyCounts;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.RecordCache;
import io.lattice.statemachine.storage.StoreReader;
import io.lattice.statemachine.storage.WriteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Gives the commands of one log entry a view of the keys that includes the entry's own unwritten
/// changes. An entry can hold many commands, and their changes are written to the store together.
/// The overlay lays the keys that earlier commands of the entry changed over the store, which keeps
/// its previous state until the entry's batch is written. It also hides the keys of unfinished
/// sweeps (large deletions that are written in steps).
///
/// The apply thread owns an overlay, which lives for one batch.
final class Overlay {
    private static final byte[] NO_VALUE = new byte[0];
    private static final long HELD_BYTES_MAX = 16 << 20;

    /// The limit on cached keys that were read. Each takes a few hundred bytes of memory.
    private static final int READ_KEYS_MAX = 50_000;

    private final StoreReader store;
    private final HeaderCache headers;
    private final RecordCache records;
    private final KeyCounts counts;
    private final StoreMetadata before;
    private Sweeps sweeps;
    private VisibleKeys visible;
    private final TreeMap<byte[], PendingKey> pending = new TreeMap<>(Arrays::compareUnsigned);
    private long heldBytes;
    private int keysKept;

    /// Creates an empty overlay.
    ///
    /// @param before the state that the store holds
    Overlay(
            StoreReader store,
            HeaderCache headers,
            RecordCache records,
            KeyCounts counts,
            StoreMetadata before) {
        this.store = store;
        this.before = before;
        this.sweeps = before.sweeps();
        this.visible = new VisibleKeys(store, sweeps);
        this.headers = headers;
        this.records = records;
        this.counts = counts;
    }

    /// Returns the unfinished sweeps after the commands applied so far.
    Sweeps sweeps() {
        return sweeps;
    }

    void setSweeps(Sweeps after) {
        sweeps = after;
        visible = new VisibleKeys(store, after);
    }

    /// Evicts data that was only read if it takes much memory; it can be read again. Call this only
    /// between commands.
    void makeRoom() {
        if (pending.size() - keysKept >= READ_KEYS_MAX || heldBytes >= HELD_BYTES_MAX) {
            pending.values().removeIf(known -> !known.isChanged());
            pending.values().forEach(PendingKey::dropStoredValue);
            keysKept = pending.size();
            heldBytes = 0;
        }
    }

    /// Returns the pending state of a key, loading it if needed. It may hold only the header of the
    /// stored record.
    PendingKey touch(byte[] key) {
        return pending.computeIfAbsent(key, this::load);
    }

    private PendingKey load(byte[] key) {
        byte[] header = headers.find(key);
        return unchanged(key, header == null ? StoredKeys.latestHeader(store, key) : header);
    }

    private static PendingKey unchanged(byte[] key, byte @Nullable [] header) {
        return new PendingKey(key, header == null || header.length == 0 ? null : header);
    }

    /// Returns the pending state of a key whose stored record the caller has just read.
    ///
    /// @param header the header of that record, or null or empty if there is none
    PendingKey touch(byte[] key, byte @Nullable [] header) {
        return pending.computeIfAbsent(key, _ -> unchanged(key, header));
    }

    /// Loads the pending state of several keys, reading adjacent ones with one cursor. The list
    /// must be in ascending order and not empty.
    void touchAll(List<byte[]> keys) {
        try (AscendingLookups lookups =
                new AscendingLookups(store, keys.getFirst(), keys.getLast())) {
            for (byte[] key : keys) {
                if (!pending.containsKey(key)) {
                    byte[] header = headers.find(key);
                    touch(key, header == null ? lookups.latest(key) : header);
                }
            }
        }
    }

    /// Returns the live record of a loaded key or its header, or null if there is none.
    byte @Nullable [] header(PendingKey known) {
        return hidingPlace(known) < 0 ? known.live() : null;
    }

    /// Returns the index of the sweep that has yet to remove a loaded key's stored record, or -1.
    int hidingPlace(PendingKey known) {
        byte[] stored = known.stored();
        return known.isChanged() || stored == null || sweeps.isEmpty()
                ? -1
                : sweeps.hiding(known.key(), stored, VisibleKeys.LATEST);
    }

    /// Returns the live record of a loaded key including its value, or null if there is none.
    byte @Nullable [] live(PendingKey known) {
        byte[] live = header(known);
        return live != null && known.lacksLiveValue() ? storedWhole(known) : live;
    }

    byte @Nullable [] latest(byte[] key) {
        if (pending.containsKey(key) || headers.isAbsent(key)) {
            return live(touch(key));
        }
        byte[] record = StoredKeys.latest(store, key);
        PendingKey found = touch(key, record == null ? null : RecordCodec.headerOf(record));
        if (record != null) {
            hold(found, record);
        }
        return header(found) == null ? null : record;
    }

    private byte[] storedWhole(PendingKey known) {
        byte[] record = Objects.requireNonNull(StoredKeys.latest(store, known.key()));
        hold(known, record);
        return record;
    }

    /// Caches a record to save another read, within a memory limit: a command may read any number
    /// of keys.
    private void hold(PendingKey known, byte[] record) {
        if (heldBytes < HELD_BYTES_MAX) {
            known.fillStored(record);
            heldBytes += record.length;
        }
    }

    byte @Nullable [] at(byte[] key, long revision) {
        PendingKey known = pending.get(key);
        byte[] found = known == null ? StoredKeys.at(store, key, revision) : at(known, revision);
        return found == null || sweeps.hide(key, found, revision) ? null : found;
    }

    private byte @Nullable [] at(PendingKey known, long revision) {
        byte[] made = known.madeAt(revision);
        if (made != null) {
            return RecordCodec.isTombstone(made) ? null : made;
        }
        byte[] stored = known.stored();
        if (stored == null || RecordCodec.modRevision(stored) > revision) {
            return StoredKeys.supersededAt(store, known.key(), stored, revision);
        }
        return known.lacksStoredValue() ? storedWhole(known) : stored;
    }

    /// Passes the records that exist at a revision to the sink in key order, until it returns
    /// false.
    ///
    /// @param part headers are allowed only for [VisibleKeys#LATEST]
    void scan(KeyRange range, long revision, RecordPart part, KeyReader.Sink sink) {
        boolean headersOnly = part instanceof RecordPart.Header;
        if (range.isSingle()) {
            byte[] key = range.lower();
            byte[] record =
                    revision != VisibleKeys.LATEST
                            ? at(key, revision)
                            : headersOnly ? header(touch(key)) : latest(key);
            if (record != null) {
                sink.accept(key, record);
            }
            return;
        }
        if (!range.isEmpty()) {
            Merger merger = new Merger(range, revision, headersOnly, sink);
            if (visible.scan(range, revision, part, merger)) {
                merger.finish();
            }
        }
    }

    /// Returns the number of keys of a range at a main revision.
    long count(KeyRange range, long revision) {
        if (range.isSingle()) {
            byte[] key = range.lower();
            byte[] record = revision == VisibleKeys.LATEST ? header(touch(key)) : at(key, revision);
            return record == null ? 0 : 1;
        }
        Keyspace stored = before.keyspace(KeyCodec.keyspaceOf(range.lower()));
        RangeCounter counter = new RangeCounter(store, stored, sweeps, counts.newest());
        if (revision < stored.revision() || range.isEmpty()) {
            return counter.count(range, revision);
        }
        long count = counter.countNewest(range, revision);
        for (PendingKey one : within(range)) {
            byte[] made = one.madeAt(revision);
            if (made != null) {
                byte[] old = one.stored();
                boolean counted = old != null && !sweeps.hide(one.key(), old, revision);
                count += (RecordCodec.isTombstone(made) ? 0 : 1) - (counted ? 1 : 0);
            }
        }
        return count;
    }

    /// Returns the live keys of a range or of a lease that the entry has changed.
    ///
    /// @param range the range, or null to select the keys of `lease`
    List<PendingKey> changedLive(int keyspace, @Nullable KeyRange range, long lease) {
        List<PendingKey> found = new ArrayList<>();
        for (PendingKey one : within(range != null ? range : KeyRange.all(keyspace))) {
            byte[] live = one.isChanged() ? one.live() : null;
            if (live != null && (range != null || RecordCodec.lease(live) == lease)) {
                found.add(one);
            }
        }
        return found;
    }

    /// Returns the number of keys attached to a lease.
    ///
    /// @param stored the number of keys stored for the lease, including those that a sweep has yet
    ///     to remove
    int countAttached(int keyspace, long lease, int stored) {
        int count = changedLive(keyspace, null, lease).size();
        if (sweeps.concern(keyspace)) {
            int[] unchanged = {0};
            scanUnchanged(
                    keyspace,
                    lease,
                    stored,
                    _ -> {
                        unchanged[0]++;
                        return true;
                    });
            return count + unchanged[0];
        }
        count += stored;
        for (PendingKey one : within(KeyRange.all(keyspace))) {
            if (one.isChanged() && leaseOf(one.stored()) == lease) {
                count--;
            }
        }
        return count;
    }

    /// Returns the keys attached to a lease in key order, or null if they take more than
    /// `bytesMax`.
    @Nullable Collection<byte[]> attached(int keyspace, long lease, int stored, long bytesMax) {
        List<PendingKey> changed = changedLive(keyspace, null, lease);
        // The stored keys are already sorted.
        Collection<byte[]> keys =
                changed.isEmpty() ? new ArrayList<>() : new TreeSet<>(Arrays::compareUnsigned);
        changed.forEach(one -> keys.add(one.key()));
        long[] bytes = {0};
        scanUnchanged(
                keyspace,
                lease,
                stored,
                key -> {
                    keys.add(key);
                    bytes[0] += key.length;
                    return bytes[0] <= bytesMax;
                });
        return bytes[0] <= bytesMax ? keys : null;
    }

    private void scanUnchanged(int keyspace, long lease, int stored, Predicate<byte[]> sink) {
        visible.scanAttached(
                keyspace,
                lease,
                stored,
                key -> {
                    PendingKey known = pending.get(key);
                    return (known != null && known.isChanged()) || sink.test(key);
                });
    }

    /// Returns how many of the keys stored for a lease are live, capped at `max`.
    ///
    /// @param left the unfinished sweeps
    int countStored(Sweeps left, int keyspace, long lease, int stored, int max) {
        int[] count = {0};
        new VisibleKeys(store, left).scanAttached(keyspace, lease, stored, _ -> ++count[0] < max);
        return count[0];
    }

    /// Adds the net change of every changed key to the batch in key order: its live record and its
    /// lease attachment.
    ///
    /// @param index the index of the log entry
    /// @return whether any value was stored out of line (see [LiveRecords])
    boolean emit(WriteBuffer buffer, long index, LeaseLinks links) {
        boolean outOfLine = false;
        for (PendingKey changed : pending.values()) {
            if (!changed.isChanged()) {
                continue;
            }
            byte[] live = changed.live();
            headers.note(changed.key(), live);
            records.replace(changed.key(), live, index);
            if (live != null) {
                outOfLine |= LiveRecords.put(buffer, changed.key(), live);
            } else {
                buffer.delete(Family.CURRENT, changed.key());
            }
            // A record that a sweep has yet to remove is included in the counts, because it is
            // still stored.
            if (changed.stored() == null && live != null) {
                counts.created(changed.key(), LiveRecords.storedBytes(live));
            } else if (changed.stored() != null && live == null) {
                counts.deleted(changed.key());
            }
            emitLease(changed, buffer, links);
        }
        return outOfLine;
    }

    private static void emitLease(PendingKey changed, WriteBuffer buffer, LeaseLinks links) {
        long before = leaseOf(changed.stored());
        long after = leaseOf(changed.live());
        if (before == after) {
            return;
        }
        if (before != 0) {
            buffer.delete(Family.LEASE_KEYS, KeyCodec.leaseKey(before, changed.key()));
        }
        if (after != 0) {
            buffer.put(Family.LEASE_KEYS, KeyCodec.leaseKey(after, changed.key()), NO_VALUE);
        }
        links.moved(changed.key(), before, after);
    }

    private static long leaseOf(byte @Nullable [] record) {
        return record == null ? 0 : RecordCodec.lease(record);
    }

    private Collection<PendingKey> within(KeyRange range) {
        return pending.subMap(range.lower(), true, range.upper(), false).values();
    }

    /// Merges the overlay's pending keys into a range scan of the store. A pending key replaces the
    /// stored record of the same key.
    private final class Merger implements KeyReader.Sink {
        private final long revision;
        private final boolean headersOnly;
        private final KeyReader.Sink sink;
        private final Iterator<PendingKey> rest;
        private @Nullable PendingKey next;

        Merger(KeyRange range, long revision, boolean headersOnly, KeyReader.Sink sink) {
            this.revision = revision;
            this.headersOnly = headersOnly;
            this.sink = sink;
            this.rest = within(range).iterator();
            advance();
        }

        @Override
        public boolean accept(byte[] key, byte[] record) {
            while (next != null) {
                int order = Arrays.compareUnsigned(next.key(), key);
                if (order > 0) {
                    break;
                }
                if (!emitNext()) {
                    return false;
                }
                if (order == 0) {
                    return true;
                }
            }
            return sink.accept(key, record);
        }

        void finish() {
            boolean more = true;
            while (more && next != null) {
                more = emitNext();
            }
        }

        private boolean emitNext() {
            PendingKey emitted = next;
            if (emitted == null) {
                return true;
            }
            advance();
            byte[] record = record(emitted);
            return record == null || sink.accept(emitted.key(), record);
        }

        private byte @Nullable [] record(PendingKey emitted) {
            if (revision != VisibleKeys.LATEST) {
                return Overlay.this.at(emitted.key(), revision);
            }
            return headersOnly ? header(emitted) : live(emitted);
        }

        private void advance() {
            next = rest.hasNext() ? rest.next() : null;
        }
    }
}
