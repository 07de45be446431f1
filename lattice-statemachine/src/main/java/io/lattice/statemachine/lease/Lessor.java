package io.lattice.statemachine.lease;

import io.lattice.proto.command.LeaseTick;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.KeySpans;
import io.lattice.statemachine.auth.Requester;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.LeaseClock;
import io.lattice.statemachine.metrics.Count;
import io.lattice.statemachine.metrics.ExponentialHistogram;
import io.lattice.statemachine.mvcc.EntryBatch;
import io.lattice.statemachine.mvcc.LeaseLinks;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.mvcc.WriteTxn;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.StoreReader;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Manages all leases of the store. It grants, renews and revokes leases, and revokes expired ones
/// when the lease clock advances.
///
/// Time is the replicated [LeaseClock]. The leader advances it by proposing ticks, which are
/// commands that carry the time elapsed on the leader's monotonic clock. A granted or renewed lease
/// expires at the clock's time plus an allowance plus the TTL. The allowance is needed because the
/// clock shows the time of the last tick, which lies in the past. Each tick sets the allowance. If
/// the next tick takes longer than the allowance, the leader does not add the excess to the clock.
/// A lease therefore never expires before its TTL has passed since the grant or renewal was
/// applied. It expires late by at most the allowance plus the wait for the tick that finds it
/// expired.
///
/// As in etcd, an expired lease exists until it is revoked. Each tick revokes a bounded number of
/// leases, so when many expire together, some wait for later ticks. A renewal of an expired lease
/// also revokes it.
///
/// Only the apply thread uses this class, except for the `count` methods, [#isCalm] and [#follow].
public final class Lessor {
    /// Once a log entry's batch is large, leases with at least this many keys are deleted by a
    /// sweep (in steps, before later entries), because one command may revoke thousands of leases.
    private static final int LARGE_ENTRY_KEYS_MIN = 16;

    /// How long an imported lease is kept before it is checked for keys. Nobody renews it, so it
    /// ends only once it has none.
    private static final long IMPORTED_SECONDS = 3_600;

    /// The time that a lease gets on top of what it has left when its keyspace moves. Its holder
    /// cannot renew it during the pause, and then has to reconnect.
    private static final long MOVE_GRACE_MS = 2_000;

    private final Map<LeaseId, Lease> leases = new HashMap<>();
    private final ExpiryQueue queue = new ExpiryQueue();
    private final LeaseKeys keys;
    private final SweepLimits limits;
    private final Map<Integer, Integer> countByKeyspace = new ConcurrentHashMap<>();
    private final List<LeaseChanges> followers = new CopyOnWriteArrayList<>();
    private volatile int count;
    private volatile long calmTick = -1;

    private Lessor(LeaseKeys keys, SweepLimits limits) {
        this.keys = keys;
        this.limits = limits;
    }

    /// Loads the leases of an open store.
    ///
    /// @param limits sets the number of keys from which a revoked lease's keys are deleted in steps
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

    /// Returns the listener to notify when log entries attach keys to leases or detach them.
    public LeaseLinks links() {
        return keys;
    }

    /// Returns whether a lease exists.
    public boolean exists(int keyspace, long id) {
        return leases.containsKey(new LeaseId(keyspace, id));
    }

    /// Sets the user on whose behalf the following commands attach keys to leases.
    ///
    /// @param requester the user, with the latest auth revision; [Requester#NOBODY] if
    ///     authentication is disabled or the request was authenticated at an earlier auth revision
    /// @param auth the latest users and roles
    public void attachAs(Requester requester, AuthState auth) {
        keys.writers().attachAs(requester, auth);
    }

    /// Returns whether the user set by [#attachAs] may write all keys of a lease, or true if the
    /// lease does not exist. A positive result is cached. It is dropped when another user attaches
    /// a key that this user may not write.
    ///
    /// @param writable the keys that the user may write
    public boolean allKeys(EntryBatch batch, int keyspace, long id, KeySpans writable) {
        return !exists(keyspace, id)
                || keys.all(batch.begin(keyspace), new LeaseId(keyspace, id), writable);
    }

    /// Returns the total number of leases. Any thread may call this.
    public int count() {
        return count;
    }

    /// Returns the number of leases in a keyspace (one tenant's data). Any thread may call this.
    public int count(int keyspace) {
        return countByKeyspace.getOrDefault(keyspace, 0);
    }

    /// Starts to collect which leases of a keyspace change. Any thread may call this.
    public LeaseChanges follow(int keyspace) {
        LeaseChanges changes = new LeaseChanges(keyspace, followers::remove);
        followers.add(changes);
        return changes;
    }

    /// Grants a lease. Returns false if a lease with that id already exists.
    ///
    /// @param ttlSeconds the TTL, at most etcd's limit of 9,000,000,000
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
        Count.LEASES_GRANTED.increment();
        ExponentialHistogram.LEASE_TTLS.record(TimeUnit.SECONDS.toNanos(ttlSeconds));
        return true;
    }

    /// Creates a lease of a keyspace that is being imported, or corrects its TTL.
    public void importLease(EntryBatch batch, int keyspace, long id, long ttlSeconds) {
        LeaseId leaseId = new LeaseId(keyspace, id);
        Lease known = leases.get(leaseId);
        if (known == null || known.ttlSeconds() != ttlSeconds) {
            replace(
                    batch,
                    leaseId,
                    ttlSeconds,
                    deadlineMs(batch, Math.max(ttlSeconds, IMPORTED_SECONDS)));
        }
    }

    /// Removes the leases of a keyspace that have no keys.
    public void dropUnused(EntryBatch batch, int keyspace) {
        for (Lease lease : of(keyspace)) {
            dropIfUnused(batch, keyspace, lease.id().id());
        }
    }

    /// Removes a lease if it exists and has no keys.
    public void dropIfUnused(EntryBatch batch, int keyspace, long id) {
        Lease lease = leases.get(new LeaseId(keyspace, id));
        if (lease != null && !keys.mayHaveKeys(lease.id())) {
            drop(batch, lease);
        }
    }

    /// Starts the TTL of all imported leases of a keyspace at a time of the lease clock.
    public void startImported(EntryBatch batch, int keyspace, long fromMs) {
        for (Lease lease : of(keyspace)) {
            replace(
                    batch,
                    lease.id(),
                    lease.ttlSeconds(),
                    fromMs + TimeUnit.SECONDS.toMillis(lease.ttlSeconds()));
        }
    }

    /// Gives a lease the times that it has in the former etcd, unless it was granted or renewed since the switch.
    ///
    /// @param leftSeconds the remaining time, rounded down
    public void inheritTimes(
            EntryBatch batch, int keyspace, long id, long ttlSeconds, long leftSeconds) {
        Lease lease = leases.get(new LeaseId(keyspace, id));
        if (lease == null || !isInherited(batch.keyspace(keyspace), lease)) {
            return;
        }
        long deadlineMs = deadlineMs(batch, leftSeconds + 1) + MOVE_GRACE_MS;
        if (deadlineMs < lease.deadlineMs() || ttlSeconds != lease.ttlSeconds()) {
            replace(batch, lease.id(), ttlSeconds, deadlineMs);
        }
    }

    /// Returns whether a lease still has the deadline that the switch from an etcd has given it.
    private static boolean isInherited(Keyspace keyspace, Lease lease) {
        return keyspace.hasSwitched()
                && lease.deadlineMs() - TimeUnit.SECONDS.toMillis(lease.ttlSeconds())
                        == keyspace.residence().getAdoption().getAttempt().getLeasesFromMs();
    }

    /// Sets a lease of a keyspace that is moving in, with the time that it has left in the source.
    ///
    /// @param ttlSeconds 0 removes the lease and leaves its keys alone
    public void moveIn(EntryBatch batch, int keyspace, long id, long ttlSeconds, long leftMs) {
        LeaseId leaseId = new LeaseId(keyspace, id);
        Lease known = leases.get(leaseId);
        if (ttlSeconds > 0) {
            replace(
                    batch,
                    leaseId,
                    ttlSeconds,
                    batch.leaseClock().deadlineMs(leftMs + MOVE_GRACE_MS));
        } else if (known != null) {
            drop(batch, known);
        }
    }

    /// Postpones the deadlines of a keyspace's leases, which could not be renewed for a while.
    public void postpone(EntryBatch batch, int keyspace, long millis) {
        for (Lease lease : of(keyspace)) {
            lease.extendTo(lease.deadlineMs() + millis);
            store(batch, lease);
        }
    }

    /// Removes all leases of a keyspace and leaves their keys alone.
    public void dropAll(EntryBatch batch, int keyspace) {
        List<Lease> dropped = of(keyspace);
        for (Lease lease : dropped) {
            keys.writers().forget(lease.id());
            remove(lease);
        }
        if (!dropped.isEmpty()) {
            batch.dropLeases(keyspace);
        }
    }

    private List<Lease> of(int keyspace) {
        return count(keyspace) == 0
                ? List.of()
                : leases.values().stream()
                        .filter(lease -> lease.id().keyspace() == keyspace)
                        .toList();
    }

    private void replace(EntryBatch batch, LeaseId id, long ttlSeconds, long deadlineMs) {
        Lease known = leases.get(id);
        if (known != null) {
            remove(known);
        }
        Lease lease = new Lease(id, new LeaseRecord(ttlSeconds, deadlineMs));
        add(lease);
        store(batch, lease);
    }

    /// Renews a lease by restarting its TTL. Revokes the lease instead if it has expired.
    ///
    /// @return the TTL in seconds, or 0 if the lease does not exist or had expired
    public long renew(EntryBatch batch, int keyspace, long id) {
        Lease lease = leases.get(new LeaseId(keyspace, id));
        if (lease == null || batch.keyspace(keyspace).isArriving()) {
            return 0;
        }
        if (lease.deadlineMs() <= batch.leaseClock().nowMs()) {
            // Revoke at once: the client assumes that the keys are deleted when it gets the
            // response.
            Count.LEASES_EXPIRED.increment();
            revoke(batch, lease);
            return 0;
        }
        lease.extendTo(deadlineMs(batch, lease.ttlSeconds()));
        if (isInherited(batch.keyspace(keyspace), lease)) {
            // Otherwise the lease would still look as if nobody had renewed it.
            lease.extendTo(lease.deadlineMs() + 1);
        }
        store(batch, lease);
        return lease.ttlSeconds();
    }

    private static long deadlineMs(EntryBatch batch, long ttlSeconds) {
        return batch.leaseClock().deadlineMs(TimeUnit.SECONDS.toMillis(ttlSeconds));
    }

    private void store(EntryBatch batch, Lease lease) {
        calmTick = -1;
        batch.putLease(lease.id().keyspace(), lease.id().id(), lease.record().encode());
        noteChange(batch, lease);
    }

    private void noteChange(EntryBatch batch, Lease lease) {
        for (LeaseChanges follower : followers) {
            follower.add(lease.id(), batch.indexBefore());
        }
    }

    /// Revokes a lease and deletes its keys, in key order and in one revision. Returns false if the
    /// lease does not exist.
    public boolean revoke(EntryBatch batch, int keyspace, long id) {
        Lease lease = leases.get(new LeaseId(keyspace, id));
        if (lease == null) {
            return false;
        }
        revoke(batch, lease);
        return true;
    }

    /// Revokes a lease and returns the number of deleted keys.
    private int revoke(EntryBatch batch, Lease lease) {
        int deleted = deleteKeys(batch, lease.id());
        drop(batch, lease);
        Count.LEASES_REVOKED.increment();
        return deleted;
    }

    private void drop(EntryBatch batch, Lease lease) {
        batch.dropLease(lease.id().keyspace(), lease.id().id());
        noteChange(batch, lease);
        keys.writers().forget(lease.id());
        remove(lease);
    }

    private void remove(Lease lease) {
        leases.remove(lease.id());
        lease.markRevoked();
        queue.noteRevoked();
        count = leases.size();
        countByKeyspace.merge(lease.id().keyspace(), -1, Integer::sum);
    }

    /// Handles a lease whose deadline has passed, and returns the number of deleted keys.
    private int expire(EntryBatch batch, Lease lease) {
        Keyspace keyspace = batch.keyspace(lease.id().keyspace());
        boolean kept =
                keyspace.isArriving()
                        ? keyspace.isAdopting() || keys.mayHaveKeys(lease.id())
                        : !keyspace.isServing();
        if (kept) {
            // Deleting the keys would add a revision that the keyspace does not have elsewhere.
            lease.extendTo(
                    keyspace.isArriving()
                            ? deadlineMs(batch, IMPORTED_SECONDS)
                            : batch.leaseClock().deadlineMs(MOVE_GRACE_MS));
            store(batch, lease);
            return 0;
        }
        Count.LEASES_EXPIRED.increment();
        return revoke(batch, lease);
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

    /// Advances the lease clock and revokes expired leases, up to the limit that the tick carries.
    ///
    /// @param term the term of the log entry that contains the tick
    /// @return false if the tick was ignored, because it is from another term or out of sequence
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
            left -= 1 + expire(batch, expired);
            expired = left > 0 ? nextWithin(batch, left, after) : null;
        }
        if (queue.firstExpired(after.nowMs() + LeaseClock.CALM_MS) == null) {
            calmTick = after.ticks();
        }
        return true;
    }

    /// Returns the next expired lease if it fits the remaining budget `left`, or else null. The
    /// lease costs one, plus one for each key that it had before the log entry.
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

    /// Returns whether any lease has expired.
    public boolean hasExpired(LeaseClock clock) {
        return queue.firstExpired(clock.nowMs()) != null;
    }

    /// Returns whether a clock's last tick has left every lease more than [LeaseClock#CALM_MS], and no
    /// deadline was set since. After a restart, that is unknown until the next tick. Any thread may call this.
    public boolean isCalm(LeaseClock clock) {
        return count > 0 && calmTick == clock.ticks();
    }

    /// Releases per-entry state. Call it once the entry has been written to the store or has failed
    /// permanently.
    public void entryEnded() {
        keys.entryEnded();
    }
}
