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

/// Reads leases from a view, as of the log entry that it shows. The caller keeps the view open. Any thread.
public final class LeaseReader {
    private final ReadView view;
    private final int keyspace;

    /// Reads the leases of one keyspace.
    public LeaseReader(ReadView view, int keyspace) {
        this.view = view;
        this.keyspace = keyspace;
    }

    /// A lease as it stands.
    ///
    /// @param grantedSeconds its TTL
    /// @param remainingSeconds what is left of that, rounded down; 0 for one that has ended and is about to be revoked
    public record Status(long grantedSeconds, long remainingSeconds) {}

    /// A lease, or null if it doesn't exist.
    public @Nullable Status find(long lease) {
        byte[] stored = view.stored().get(Family.LEASES, KeyCodec.lease(keyspace, lease));
        if (stored == null) {
            return null;
        }
        LeaseRecord record = LeaseRecord.decode(stored);
        long remainingMs = Math.max(0, record.deadlineMs() - view.leaseClock().nowMs());
        // The deadline holds an allowance beyond the TTL.
        long remaining =
                Math.min(record.ttlSeconds(), TimeUnit.MILLISECONDS.toSeconds(remainingMs));
        return new Status(record.ttlSeconds(), remaining);
    }

    /// The keys that go with a lease, in order; none if it doesn't exist. For leases with few of them: see [#allKeys].
    public List<ByteString> keys(long lease) {
        List<ByteString> keys = new ArrayList<>();
        var _ = allKeys(lease, keys::add);
        return keys;
    }

    /// Whether all keys that go with a lease are so; true if it doesn't exist. Ends with the first one that isn't.
    public boolean allKeys(long lease, Predicate<ByteString> test) {
        byte[] lower = KeyCodec.lease(keyspace, lease);
        if (view.stored().get(Family.LEASES, lower) == null) {
            // Its keys may still be there.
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

    /// A key that a sweep has yet to delete is still stored, but no longer exists.
    private boolean exists(KeyReader reader, byte[] key) {
        return !view.isSweeping() || reader.get(key, reader.revision()) != null;
    }

    /// The ids of all leases, those that end first in front.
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
