package io.lattice.statemachine.lease;

import io.lattice.statemachine.auth.KeySpans;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.mvcc.LeaseLinks;
import io.lattice.statemachine.mvcc.RecordCodec;
import io.lattice.statemachine.mvcc.SweepStep;
import io.lattice.statemachine.mvcc.WriteTxn;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.StoreReader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Tracks which keys are attached to each lease. It combines the keys in the store, which reflects
/// the state before the log entry being applied, with the keys that this entry has attached so far.
/// Only the apply thread uses this class.
///
/// The number of stored keys of each lease is kept in memory, so that a scan can stop at the
/// lease's last key. Otherwise RocksDB would step through the tombstones that follow it, and
/// revoked leases can leave any number of those.
///
/// Most leases only ever have one key. If that key is short it is kept in memory too, because
/// looking it up would cost more than deleting it.
final class LeaseKeys implements LeaseLinks {
    private static final byte[] LOWEST = new byte[0];

    /// A longer key is not kept in memory, so that the limit on leases also bounds their heap.
    private static final int KEPT_KEY_BYTES_MAX = 256;

    /// A permission check scans the keys one by one if a lease has at most this many. A scan stops
    /// at the last key, while a seek would also cross the tombstones after it.
    private static final int WALKED_KEYS_MAX = 4;

    private final StoreReader store;
    private final Map<LeaseId, Stored> storedKeys = new HashMap<>();
    private final Map<LeaseId, List<byte[]>> attachedNow = new HashMap<>();

    private final LeaseWriters writers = new LeaseWriters();

    /// A cursor over the store as it was before the entry. All leases that the entry revokes share
    /// it.
    private @Nullable Cursor cursor;

    LeaseKeys(StoreReader store) {
        this.store = store;
        try (Cursor keys = openCursor()) {
            while (keys.valid()) {
                byte[] key = keys.key();
                addStored(idOf(key), KeyCodec.currentOfLeaseKey(key));
                keys.next();
            }
        }
    }

    /// An in-memory summary of the keys that the store holds for one lease.
    private static final class Stored {
        private int count;

        /// The lease's only key, or null if that is not known.
        private byte @Nullable [] only;
    }

    private void addStored(LeaseId lease, byte[] key) {
        Stored stored = storedKeys.computeIfAbsent(lease, _ -> new Stored());
        stored.only = stored.count == 0 && key.length <= KEPT_KEY_BYTES_MAX ? key : null;
        stored.count++;
    }

    private void removeStored(LeaseId lease) {
        Stored stored = storedKeys.get(lease);
        if (stored == null) {
            throw new IllegalStateException(
                    "internal error: a lease lost a key that it did not have");
        }
        stored.count--;
        stored.only = null;
        if (stored.count == 0) {
            storedKeys.remove(lease);
        }
    }

    private static LeaseId idOf(byte[] leaseKey) {
        return new LeaseId(KeyCodec.keyspaceOf(leaseKey), KeyCodec.leaseOf(leaseKey));
    }

    private Cursor openCursor() {
        return store.cursor(Family.LEASE_KEYS, LOWEST, KeyCodec.keyspaceStart(-1));
    }

    /// Returns the number of keys that the store holds for the lease.
    int storedCount(LeaseId lease) {
        Stored stored = storedKeys.get(lease);
        return stored == null ? 0 : stored.count;
    }

    /// Returns whether the lease had keys before the current entry, or has got any in it.
    boolean mayHaveKeys(LeaseId lease) {
        return storedKeys.containsKey(lease) || attachedNow.containsKey(lease);
    }

    /// Deletes the lease's keys in key order and returns their number. If the keys would take too
    /// much memory, they are deleted by a sweep (in steps, before later entries).
    int deleteAll(WriteTxn txn, LeaseId lease) {
        Stored stored = storedKeys.get(lease);
        List<byte[]> attached = attachedNow.getOrDefault(lease, List.of());
        if (attached.isEmpty()) {
            if (stored == null) {
                return 0;
            }
            if (stored.only != null) {
                return txn.deleteAttached(stored.only, lease.id()) ? 1 : 0;
            }
        }
        List<byte[]> keys = new ArrayList<>();
        long[] bytes = {0};
        Predicate<byte[]> take =
                key -> {
                    keys.add(key);
                    bytes[0] += key.length;
                    return bytes[0] < SweepStep.READ_BYTES_MAX;
                };
        int count = storedCount(lease);
        if (!readStored(lease, count, take)) {
            return txn.deleteAttached(lease.id(), count);
        }
        // The current entry may have detached or deleted some of these keys.
        if (attached.isEmpty()) {
            // The stored keys are already sorted.
            return txn.deleteAttached(keys, lease.id());
        }
        Collection<byte[]> ordered = new TreeSet<>(Arrays::compareUnsigned);
        ordered.addAll(keys);
        ordered.addAll(attached);
        return txn.deleteAttached(new ArrayList<>(ordered), lease.id());
    }

    LeaseWriters writers() {
        return writers;
    }

    /// Returns whether `writable` covers all keys of the lease. See [Lessor#allKeys].
    ///
    /// @param reader reads the state before the command
    boolean all(KeyReader reader, LeaseId lease, KeySpans writable) {
        if (writers.isKnown(lease)) {
            return true;
        }
        Predicate<byte[]> isAttached = key -> goesWith(reader.header(key), lease);
        Predicate<byte[]> fits =
                key ->
                        writable.endOfSpanWith(RecordCodec.userKey(key)) != null
                                || !isAttached.test(key);
        int count = storedCount(lease);
        boolean all =
                (count <= WALKED_KEYS_MAX
                                ? readStored(lease, count, fits)
                                : LeaseCoverage.isComplete(store, lease, writable, isAttached))
                        && attachedNow.getOrDefault(lease, List.of()).stream().allMatch(fits);
        if (all) {
            writers.note(lease);
        }
        return all;
    }

    /// Returns whether a key is still attached. The current entry may have detached or deleted it.
    private static boolean goesWith(byte @Nullable [] header, LeaseId lease) {
        return header != null && RecordCodec.lease(header) == lease.id();
    }

    /// Passes the lease's stored keys to the sink. Stops and returns false when the sink returns
    /// false.
    private boolean readStored(LeaseId lease, int count, Predicate<byte[]> sink) {
        if (count == 0) {
            return true;
        }
        Cursor at = cursor;
        if (at == null) {
            at = openCursor();
            cursor = at;
        }
        at.seek(KeyCodec.lease(lease.keyspace(), lease.id()));
        for (int i = 0; i < count; i++) {
            byte[] key = at.valid() ? at.key() : LOWEST;
            if (key.length == 0 || !idOf(key).equals(lease)) {
                throw new IllegalStateException("the store is damaged: a lease lacks keys");
            }
            if (!sink.test(KeyCodec.currentOfLeaseKey(key))) {
                return false;
            }
            if (i < count - 1) {
                at.next();
            }
        }
        return true;
    }

    @Override
    public void attached(long lease, byte[] key) {
        LeaseId id = new LeaseId(KeyCodec.keyspaceOf(key), lease);
        attachedNow.computeIfAbsent(id, _ -> new ArrayList<>(1)).add(key);
        writers.attached(id, key);
    }

    @Override
    public void moved(byte[] key, long before, long after) {
        int keyspace = KeyCodec.keyspaceOf(key);
        if (before != 0) {
            removeStored(new LeaseId(keyspace, before));
        }
        if (after != 0) {
            addStored(new LeaseId(keyspace, after), key);
        }
    }

    /// Releases the per-entry state after a log entry has been applied.
    void entryEnded() {
        if (!attachedNow.isEmpty()) {
            attachedNow.clear();
        }
        Cursor used = cursor;
        if (used != null) {
            used.close();
            cursor = null;
        }
    }
}
