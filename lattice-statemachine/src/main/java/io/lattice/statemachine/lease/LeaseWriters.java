package io.lattice.statemachine.lease;

import com.google.protobuf.ByteString;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.auth.KeyAccess;
import io.lattice.statemachine.auth.Requester;
import io.lattice.statemachine.mvcc.RecordCodec;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/// Caches, per lease, the users who are known to have write permission for all keys attached to
/// that lease. With authentication enabled, a user needs that permission to revoke the lease or to
/// attach another key to it. A cache hit saves scanning the lease's keys in a permission check.
///
/// The cache may differ between replicas, so a hit must always give the same result as the scan
/// would. Only the apply thread uses this class.
final class LeaseWriters {
    /// The limit on cached users per lease. The oldest entry is evicted first.
    private static final int USERS_MAX = 16;

    /// The limit on cached leases. The oldest entry is evicted first.
    private static final int LEASES_MAX = 256;

    private final SequencedMap<LeaseId, List<Requester>> known = new LinkedHashMap<>();
    private AuthState auth = AuthState.EMPTY;
    private Requester attaching = Requester.NOBODY;

    /// Sets the current requester. See [Lessor#attachAs].
    void attachAs(Requester requester, AuthState state) {
        auth = state;
        // Keep an equal instance, so that many leases can share one object.
        if (!requester.equals(attaching)) {
            attaching = requester;
        }
    }

    /// Returns whether the current requester is known to be allowed to write all keys of the lease.
    boolean isKnown(LeaseId lease) {
        return known.getOrDefault(lease, List.of()).contains(attaching);
    }

    /// Records that the current requester may write all keys of the lease.
    void note(LeaseId lease) {
        if (attaching.isKnown()) {
            List<Requester> users = known.computeIfAbsent(lease, _ -> new ArrayList<>(1));
            if (users.size() == USERS_MAX) {
                users.removeFirst();
            }
            users.add(attaching);
            if (known.size() > LEASES_MAX) {
                known.pollFirstEntry();
            }
        }
    }

    /// Handles a key being attached to a lease: evicts the cached users who may not write that key.
    void attached(LeaseId lease, byte[] key) {
        List<Requester> users = known.isEmpty() ? null : known.get(lease);
        if (users != null) {
            ByteString name = RecordCodec.userKey(key);
            users.removeIf(user -> !user.equals(attaching) && !mayWrite(user, name));
            if (users.isEmpty()) {
                known.remove(lease);
            }
        }
    }

    private boolean mayWrite(Requester user, ByteString key) {
        if (!auth.enabled() || user.revision() != auth.revision()) {
            return false;
        }
        KeyAccess access = auth.access(user.name());
        return access != null && access.mayWrite(key, ByteString.EMPTY);
    }

    void forget(LeaseId lease) {
        known.remove(lease);
    }
}
