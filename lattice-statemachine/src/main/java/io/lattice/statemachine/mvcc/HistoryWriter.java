package io.lattice.statemachine.mvcc;

import com.google.protobuf.ByteString;
import io.lattice.proto.history.TimeMark;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.RocksStore;
import io.lattice.statemachine.storage.StoreReader;
import io.lattice.statemachine.storage.TableLoader;
import io.lattice.statemachine.storage.WriteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Imports the MVCC history of one keyspace (one tenant's keys) into a store that is not serving
/// yet, as a snapshot restore does. The caller passes the changes in revision order, and they are
/// stored as if they had been applied here. Changes that a compaction would have removed may be
/// missing. Writing in batches bounds the memory use.
///
/// One thread owns a writer, and closes it before the store. The store is not valid until [#finish] has
/// been called.
public final class HistoryWriter implements AutoCloseable {
    private static final int BATCH_BYTES = 2 << 20;
    private static final int BATCH_KEYS = 20_000;
    private static final long GROWTH_BYTES_MIN = 32 << 20;
    private static final byte[] NOTHING = new byte[0];

    private final RocksStore store;
    private final int keyspace;
    private final WriteBuffer buffer;
    private final TableLoader events;

    /// What the store held before this keyspace.
    private final StoreMetadata others;

    private final long othersBytes;

    /// The keys that the current batch changes. The store still holds their state before the batch.
    private final Map<ByteString, Touched> touched = new LinkedHashMap<>();

    /// The size of the current batch's events, which bounds that of the records in `touched`.
    private long eventBytes;

    private boolean outOfLine;

    /// The revision up to which [#compact] has removed history.
    private long compacted = Revision.NEVER_COMPACTED;

    /// The size of the history after the last compaction, and the bytes that were written since.
    private long keptBytes;

    private long addedBytes;

    private static final class Touched {
        private final byte[] key;
        private final long storedLease;

        /// The live record or its header, or null if there is none.
        private byte @Nullable [] live;

        Touched(byte[] key, byte @Nullable [] stored) {
            this.key = key;
            this.live = stored;
            this.storedLease = leaseOf(stored);
        }
    }

    /// Creates a writer for one keyspace.
    ///
    /// @param store a store that holds no data of the keyspace, but may hold other restored ones
    public HistoryWriter(RocksStore store, int keyspace) {
        this.store = store;
        this.keyspace = keyspace;
        this.buffer = store.newBuffer();
        this.others = StoreMetadata.load(store);
        this.othersBytes = store.sizeBytes();
        this.events = new TableLoader(store, Family.EVENTS);
    }

    /// Adds a put to the history.
    ///
    /// @param version the number of puts since the key was created; 1 means that this put creates
    ///     it
    public void put(
            Revision at,
            ByteString userKey,
            long create,
            long version,
            long lease,
            ByteString value) {
        Touched key = touch(userKey, version == 1);
        byte[] record = RecordCodec.encode(create, at, version, lease, value);
        eventBytes += Events.load(events, buffer, at, key.key, key.live, record);
        key.live = record;
        endFullBatch();
    }

    /// Adds a deletion to the history.
    public void delete(Revision at, ByteString userKey) {
        Touched key = touch(userKey, false);
        eventBytes += Events.load(events, buffer, at, key.key, key.live, RecordCodec.TOMBSTONE);
        key.live = null;
        endFullBatch();
    }

    private Touched touch(ByteString userKey, boolean isNew) {
        Touched known = touched.get(userKey);
        if (known == null) {
            byte[] key = KeyCodec.current(keyspace, userKey);
            known = new Touched(key, isNew ? null : StoredKeys.latestHeader(store, key));
            touched.put(RecordCodec.userKey(key), known);
        }
        return known;
    }

    private static long leaseOf(byte @Nullable [] record) {
        return record == null ? 0 : RecordCodec.lease(record);
    }

    private void endFullBatch() {
        if (eventBytes + buffer.length() >= BATCH_BYTES || touched.size() >= BATCH_KEYS) {
            endBatch();
        }
    }

    private void endBatch() {
        for (Touched key : touched.values()) {
            byte[] live = key.live;
            if (live == null) {
                buffer.delete(Family.CURRENT, key.key);
            } else {
                outOfLine |= LiveRecords.put(buffer, key.key, live);
            }
            long lease = leaseOf(live);
            if (lease != key.storedLease) {
                if (key.storedLease != 0) {
                    buffer.delete(Family.LEASE_KEYS, KeyCodec.leaseKey(key.storedLease, key.key));
                }
                if (lease != 0) {
                    buffer.put(Family.LEASE_KEYS, KeyCodec.leaseKey(lease, key.key), NOTHING);
                }
            }
        }
        addedBytes += eventBytes + buffer.length();
        eventBytes = 0;
        store.write(buffer);
        buffer.clear();
        touched.clear();
    }

    /// Stores a lease.
    ///
    /// @param value the encoded lease record
    public void putLease(long lease, byte[] value) {
        buffer.put(Family.LEASES, KeyCodec.lease(keyspace, lease), value);
        endFullBatch();
    }

    /// Deletes a lease that has no keys.
    public void dropLease(long lease) {
        buffer.delete(Family.LEASES, KeyCodec.lease(keyspace, lease));
        endFullBatch();
    }

    /// Stores a time mark.
    public void putTime(TimeMark mark) {
        TimeMarks.put(buffer, keyspace, mark.getRevision(), mark.getSecond());
        endFullBatch();
    }

    /// Writes what was added so far, and returns the store to read it from.
    public StoreReader written() {
        publish();
        return store;
    }

    private void publish() {
        endBatch();
        events.publish();
    }

    /// Removes everything that was added, so that the history can begin again.
    public void discard() {
        publish();
        byte[] lower = KeyCodec.keyspaceStart(keyspace);
        byte[] upper = KeyCodec.keyspaceEnd(keyspace);
        for (Family family : Family.values()) {
            buffer.deleteRange(family, lower, upper);
        }
        endBatch();
        store.flush();
        store.reclaim(lower, upper);
        outOfLine = false;
        compacted = Revision.NEVER_COMPACTED;
        keptBytes = 0;
        addedBytes = 0;
    }

    /// Calls [#compact] if the keyspace may have doubled since the last time. The total work is then
    /// proportional to what is written.
    public void compactIfGrown(long revision, long droppedUpTo) {
        if (addedBytes > Math.max(GROWTH_BYTES_MIN, keptBytes)) {
            compact(revision, droppedUpTo);
        }
    }

    /// Removes the history that a compaction frees, and reclaims its disk space. No change up to that
    /// revision may follow.
    ///
    /// @param droppedUpTo the revision up to which such history was never added
    public void compact(long revision, long droppedUpTo) {
        long finished = Math.max(compacted, droppedUpTo);
        if (revision <= finished) {
            return;
        }
        publish();
        CompactionScan scan = new CompactionScan(store, buffer, keyspace, finished, revision);
        boolean more = true;
        while (more) {
            more = scan.writeBatch();
        }
        buffer.clear();
        store.flush();
        store.reclaim(KeyCodec.keyspaceStart(keyspace), KeyCodec.keyspaceEnd(keyspace));
        compacted = revision;
        keptBytes = store.sizeBytes() - othersBytes;
        addedBytes = 0;
    }

    /// Writes the last batch and the state of the keyspace, then flushes the store. The store's
    /// applied position is then log index 0 in term 0, which precedes the term of any leader.
    ///
    /// @param droppedUpTo see [ReadView#droppedUpTo]; the store itself removes the freed history
    ///     between this revision and the compact revision
    public void finish(Keyspace counters, long droppedUpTo) {
        finishUnflushed(counters, droppedUpTo);
        store.flush();
    }

    /// Does what [#finish] does, but leaves the flush to a caller that writes many keyspaces.
    public void finishUnflushed(Keyspace counters, long droppedUpTo) {
        publish();
        StoreMetadata.writeFormat(
                buffer,
                others.keyspaces().haveUsers() || counters.auth() != AuthState.EMPTY,
                others.outOfLine() || outOfLine);
        if (counters.markedSecond() > 0) {
            StoreMetadata.writeLevel(buffer, FeatureLevel.BACKUPS);
        }
        KeyspaceRecords.write(buffer, Keyspace.empty(keyspace), counters);
        if (droppedUpTo > compacted) {
            KeyspaceRecords.putCounter(buffer, KeyCodec.compacted(keyspace), droppedUpTo);
        }
        buffer.put(Family.META, KeyCodec.appliedPosition(), new byte[2 * Long.BYTES]);
        store.write(buffer);
    }

    @Override
    public void close() {
        events.close();
    }
}
