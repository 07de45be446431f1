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

/// For a lease the users that may write all its keys, as far as they are known. Replicas may know different ones: that spares a look at the
/// keys, and must never decide otherwise than the look would. Apply thread only.
final class LeaseWriters {
    /// Known for one lease; the one that was noted first gives way.
    private static final int USERS_MAX = 16;

    /// Leases whose users are known; the one that was noted first gives way.
    private static final int LEASES_MAX = 256;

    private final SequencedMap<LeaseId, List<Requester>> known = new LinkedHashMap<>();
    private AuthState auth = AuthState.EMPTY;
    private Requester attaching = Requester.NOBODY;

    /// See [Lessor#attachAs].
    void attachAs(Requester requester, AuthState state) {
        auth = state;
        // Many leases may remember the same one.
        if (!requester.equals(attaching)) {
            attaching = requester;
        }
    }

    /// Whether the one that attaches is known to be one of a lease's.
    boolean isKnown(LeaseId lease) {
        return known.getOrDefault(lease, List.of()).contains(attaching);
    }

    /// The one that attaches may write all keys of a lease.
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

    /// A lease has got a key, which not everybody may write.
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
