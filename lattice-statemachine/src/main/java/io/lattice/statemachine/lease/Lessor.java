package io.lattice.statemachine.lease;

import io.lattice.proto.command.LeaseTick;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.KeySpans;
import io.lattice.statemachine.auth.Requester;
import io.lattice.statemachine.keyspace.LeaseClock;
import io.lattice.statemachine.mvcc.EntryBatch;
import io.lattice.statemachine.mvcc.LeaseLinks;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.mvcc.WriteTxn;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.StoreReader;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// All leases of the store: grants, renews and revokes them, and revokes those whose time is up when a tick moves the time.
///
/// Time is [LeaseClock]: it moves by ticks that the leader proposes, each with what passed on the leader's monotonic clock. A
/// lease that is granted or renewed ends at now + allowance + TTL, where now was measured at the last tick, which is a while
/// ago. The allowance, which came with that tick, is at least that while: the leader leaves uncounted what it takes longer.
/// So a lease never ends before its TTL has passed since the grant or renewal was applied, and late by at most the allowance
/// and the time to the tick that finds it ended.
///
/// A lease that has ended exists, as in etcd, until it is revoked: ticks revoke a bounded number each. A renewal that finds it
/// before that revokes it.
///
/// Apply thread only, except for the counts.
public final class Lessor {
    /// In an entry that changes much already, leases with so many keys are deleted bit by bit: one command may end thousands of them.
    private static final int LARGE_ENTRY_KEYS_MIN = 16;

    private final Map<LeaseId, Lease> leases = new HashMap<>();
    private final ExpiryQueue queue = new ExpiryQueue();
    private final LeaseKeys keys;
    private final SweepLimits limits;
    private final Map<Integer, Integer> countByKeyspace = new ConcurrentHashMap<>();
    private volatile int count;

    private Lessor(LeaseKeys keys, SweepLimits limits) {
        this.keys = keys;
        this.limits = limits;
    }

    /// Reads the leases of an opened store.
    ///
    /// @param limits from how many keys on those of a revoked lease are deleted bit by bit
    public static Lessor load(StoreReader store, SweepLimits limits) {
        Lessor lessor = new Lessor(new LeaseKeys(store), limits);
        try (Cursor stored = store.cursor(Family.LEASES, new byte[0], KeyCodec.keyspaceStart(-1))) {
            while (stored.valid()) {
                byte[] key = stored.key();
                LeaseId id = new LeaseId(KeyCodec.keyspaceOf(key), KeyCodec.leaseOf(key));
                lessor.add(new Lease(id, LeaseRecord.decode(stored.value())));
                stored.next();
            }
        }
        return lessor;
    }

    private void add(Lease lease) {
        leases.put(lease.id(), lease);
        queue.add(lease);
        count = leases.size();
        countByKeyspace.merge(lease.id().keyspace(), 1, Integer::sum);
    }

    /// Hears of the keys that entries attach and detach.
    public LeaseLinks links() {
        return keys;
    }

    /// Whether a lease exists.
    public boolean exists(int keyspace, long id) {
        return leases.containsKey(new LeaseId(keyspace, id));
    }

    /// In whose name keys are attached to leases from now on, with the newest auth revision. Nobody's if users don't count, or if
    /// the request was made out at an earlier one.
    ///
    /// @param auth the newest users and roles
    public void attachAs(Requester requester, AuthState auth) {
        keys.writers().attachAs(requester, auth);
    }

    /// Whether the one that [#attachAs] names may write all keys of a lease; true if the lease doesn't exist. Keys that were looked at
    /// aren't again, unless somebody else has attached one since that it may not write.
    ///
    /// @param writable the keys that it may write
    public boolean allKeys(EntryBatch batch, int keyspace, long id, KeySpans writable) {
        return !exists(keyspace, id)
                || keys.all(batch.begin(keyspace), new LeaseId(keyspace, id), writable);
    }

    /// How many leases there are. Any thread.
    public int count() {
        return count;
    }

    /// Returns how many leases a keyspace has. Any thread.
    public int count(int keyspace) {
        return countByKeyspace.getOrDefault(keyspace, 0);
    }

    /// Makes a lease, and returns false if there is one of that id.
    ///
    /// @param ttlSeconds at most etcd's bound of 9,000,000,000
    public boolean grant(EntryBatch batch, int keyspace, long id, long ttlSeconds) {
        if (exists(keyspace, id)) {
            return false;
        }
        Lease lease =
                new Lease(
                        new LeaseId(keyspace, id),
                        new LeaseRecord(ttlSeconds, deadlineMs(batch, ttlSeconds)));
        add(lease);
        store(batch, lease);
        return true;
    }

    /// Begins a lease's time anew.
    ///
    /// @return its TTL in seconds, or 0 if it doesn't exist or its time was up
    public long renew(EntryBatch batch, int keyspace, long id) {
        Lease lease = leases.get(new LeaseId(keyspace, id));
        if (lease == null) {
            return 0;
        }
        if (lease.deadlineMs() <= batch.leaseClock().nowMs()) {
            // The client takes its keys for deleted once it knows.
            revoke(batch, lease);
            return 0;
        }
        lease.extendTo(deadlineMs(batch, lease.ttlSeconds()));
        store(batch, lease);
        return lease.ttlSeconds();
    }

    private static long deadlineMs(EntryBatch batch, long ttlSeconds) {
        return batch.leaseClock().deadlineMs(TimeUnit.SECONDS.toMillis(ttlSeconds));
    }

    private static void store(EntryBatch batch, Lease lease) {
        batch.putLease(lease.id().keyspace(), lease.id().id(), lease.record().encode());
    }

    /// Ends a lease and deletes its keys, sorted, in one revision. Returns false if it doesn't exist.
    public boolean revoke(EntryBatch batch, int keyspace, long id) {
        Lease lease = leases.get(new LeaseId(keyspace, id));
        if (lease == null) {
            return false;
        }
        revoke(batch, lease);
        return true;
    }

    /// Returns how many keys it deleted.
    private int revoke(EntryBatch batch, Lease lease) {
        LeaseId id = lease.id();
        int deleted = deleteKeys(batch, id);
        batch.dropLease(id.keyspace(), id.id());
        keys.writers().forget(id);
        leases.remove(id);
        lease.markRevoked();
        queue.noteRevoked();
        count = leases.size();
        countByKeyspace.merge(id.keyspace(), -1, Integer::sum);
        return deleted;
    }

    private int deleteKeys(EntryBatch batch, LeaseId id) {
        int stored = keys.storedCount(id);
        int bitByBit =
                batch.isLarge()
                        ? Math.min(LARGE_ENTRY_KEYS_MIN, limits.keysMin())
                        : limits.keysMin();
        WriteTxn txn = batch.begin(id.keyspace());
        int deleted =
                stored >= Math.max(1, bitByBit)
                        ? txn.deleteAttached(id.id(), stored)
                        : keys.deleteAll(txn, id);
        txn.commit();
        return deleted;
    }

    /// Moves the time and revokes what has ended, as much as the tick allows.
    ///
    /// @param term of the log entry that the tick is in
    /// @return false if the tick doesn't count, so that nothing was done
    public boolean tick(EntryBatch batch, LeaseTick tick, long term) {
        LeaseClock clock = batch.leaseClock();
        if (tick.getTerm() != term || tick.getNumber() != clock.ticks() + 1) {
            return false;
        }
        LeaseClock after =
                new LeaseClock(
                        clock.nowMs() + Math.max(0, tick.getElapsedMs()),
                        tick.getNumber(),
                        tick.getAllowanceMs());
        batch.tick(after);
        long left = tick.getRevokeMax();
        Lease expired = queue.firstExpired(after.nowMs());
        while (expired != null) {
            left -= 1 + revoke(batch, expired);
            expired = left > 0 ? nextWithin(batch, left, after) : null;
        }
        return true;
    }

    /// The next ended lease, if it and the keys that it had before the entry are no more than `left`.
    private @Nullable Lease nextWithin(EntryBatch batch, long left, LeaseClock clock) {
        Lease next = queue.firstExpired(clock.nowMs());
        if (next == null) {
            return null;
        }
        int max = Math.toIntExact(Math.min(left, Integer.MAX_VALUE));
        LeaseId id = next.id();
        int before = batch.attachedBefore(id.keyspace(), id.id(), keys.storedCount(id), max);
        return before < left ? next : null;
    }

    /// Whether there are leases whose time is up.
    public boolean hasExpired(LeaseClock clock) {
        return queue.firstExpired(clock.nowMs()) != null;
    }

    /// The entry that was applied is in the store, or failed for good.
    public void entryEnded() {
        keys.entryEnded();
    }
}
