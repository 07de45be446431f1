package io.lattice.statemachine.lease;

import com.google.protobuf.ByteString;
import io.lattice.statemachine.auth.KeySpans;
import io.lattice.statemachine.mvcc.KeyReader;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.RecordCodec;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Reads the leases of one keyspace (one tenant's data) from a [ReadView], a snapshot of the store
/// at one applied log entry. The caller must keep the view open. Any thread may use a reader.
public final class LeaseReader {
    private final ReadView view;
    private final int keyspace;

    /// Creates a reader for the leases of one keyspace.
    public LeaseReader(ReadView view, int keyspace) {
        this.view = view;
        this.keyspace = keyspace;
    }

    /// The granted and the remaining TTL of a lease.
    ///
    /// @param grantedSeconds the granted TTL
    /// @param remainingSeconds the remaining TTL, rounded down; 0 for a lease that has expired and
    ///     is about to be revoked
    public record Status(long grantedSeconds, long remainingSeconds) {}

    /// Returns the status of a lease, or null if the lease does not exist.
    public @Nullable Status find(long lease) {
        return find(lease, 0);
    }

    /// Returns the status of a lease as it will be once the lease clock has caught up.
    ///
    /// @param restedMs the time for which the leader may have left out ticks
    public @Nullable Status find(long lease, long restedMs) {
        byte[] stored = view.stored().get(Family.LEASES, KeyCodec.lease(keyspace, lease));
        if (stored == null) {
            return null;
        }
        LeaseRecord record = LeaseRecord.decode(stored);
        long remainingMs = Math.max(0, record.deadlineMs() - view.leaseClock().nowMs() - restedMs);
        // The deadline includes an allowance for late clock ticks on top of the TTL.
        long remaining =
                Math.min(record.ttlSeconds(), TimeUnit.MILLISECONDS.toSeconds(remainingMs));
        return new Status(record.ttlSeconds(), remaining);
    }

    /// Returns the keys attached to a lease in key order, or an empty list if the lease does not
    /// exist. Use [#allKeys] for leases that may have many keys.
    public List<ByteString> keys(long lease) {
        List<ByteString> keys = new ArrayList<>();
        var _ = allKeys(lease, keys::add);
        return keys;
    }

    /// Returns whether all keys attached to a lease pass the test, or true if the lease does not
    /// exist. Stops at the first key that fails.
    public boolean allKeys(long lease, Predicate<ByteString> test) {
        byte[] lower = KeyCodec.lease(keyspace, lease);
        if (view.stored().get(Family.LEASES, lower) == null) {
            // The keys of a revoked lease may still be in the store.
            return true;
        }
        byte[] upper = KeyCodec.leaseKeysEnd(keyspace, lease);
        KeyReader reader = view.keyspace(keyspace);
        try (Cursor stored = view.stored().cursor(Family.LEASE_KEYS, lower, upper)) {
            while (stored.valid()) {
                byte[] key = KeyCodec.currentOfLeaseKey(stored.key());
                if (exists(reader, key) && !test.test(RecordCodec.userKey(key))) {
                    return false;
                }
                stored.next();
            }
        }
        return true;
    }

    /// Returns whether the spans cover all keys of a lease, or true if the lease does not exist.
    public boolean allWithin(long lease, KeySpans permitted) {
        KeyReader reader = view.keyspace(keyspace);
        return find(lease) == null
                || LeaseCoverage.isComplete(
                        view.stored(),
                        new LeaseId(keyspace, lease),
                        permitted,
                        key -> exists(reader, key));
    }

    /// Returns whether a stored key exists. It does not if a sweep (a large deletion that is
    /// written in steps) has yet to remove it.
    private boolean exists(KeyReader reader, byte[] key) {
        return !view.isSweeping() || reader.get(key, reader.revision()) != null;
    }

    /// Returns the ids of all leases, earliest deadline first.
    public List<Long> ids() {
        List<Listed> leases = new ArrayList<>();
        byte[] lower = KeyCodec.keyspaceStart(keyspace);
        byte[] upper = KeyCodec.keyspaceEnd(keyspace);
        try (Cursor stored = view.stored().cursor(Family.LEASES, lower, upper)) {
            while (stored.valid()) {
                LeaseRecord record = LeaseRecord.decode(stored.value());
                leases.add(new Listed(KeyCodec.leaseOf(stored.key()), record.deadlineMs()));
                stored.next();
            }
        }
        leases.sort(Comparator.comparingLong(Listed::deadlineMs).thenComparingLong(Listed::id));
        return leases.stream().map(Listed::id).toList();
    }

    private record Listed(long id, long deadlineMs) {}
}
