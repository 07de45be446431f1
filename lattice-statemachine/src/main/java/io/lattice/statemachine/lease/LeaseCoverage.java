package io.lattice.statemachine.lease;

import com.google.protobuf.ByteString;
import io.lattice.statemachine.auth.KeySpans;
import io.lattice.statemachine.mvcc.RecordCodec;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.StoreReader;
import java.util.function.Predicate;

/// Checks whether a user's permissions cover the stored keys of a lease. A user needs that to
/// revoke the lease or to attach a key to it, for example.
///
/// The permissions are given as spans, that is, merged key ranges. The check skips to the end of
/// each span, so it does not visit every permitted key. It does visit each stored key outside the
/// spans, until it finds one that is still attached to the lease.
final class LeaseCoverage {
    private LeaseCoverage() {}

    /// Returns whether every key of the lease lies within the spans.
    ///
    /// @param isAttached tests whether a stored `current` key still belongs to the lease
    static boolean isComplete(
            StoreReader store, LeaseId lease, KeySpans permitted, Predicate<byte[]> isAttached) {
        int keyspace = lease.keyspace();
        try (Cursor stored =
                store.cursor(
                        Family.LEASE_KEYS,
                        KeyCodec.lease(keyspace, lease.id()),
                        KeyCodec.leaseKeysEnd(keyspace, lease.id()))) {
            while (stored.valid()) {
                byte[] key = KeyCodec.currentOfLeaseKey(stored.key());
                ByteString end = permitted.endOfSpanWith(RecordCodec.userKey(key));
                if (end == null) {
                    if (isAttached.test(key)) {
                        return false;
                    }
                    stored.next();
                } else if (end.equals(KeySpans.NO_END)) {
                    return true;
                } else {
                    stored.seek(KeyCodec.leaseKey(lease.id(), KeyCodec.current(keyspace, end)));
                }
            }
        }
        return true;
    }
}
