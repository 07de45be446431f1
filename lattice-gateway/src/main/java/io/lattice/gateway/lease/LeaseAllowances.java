package io.lattice.gateway.lease;

import com.google.common.cache.CacheBuilder;
import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.Share;
import io.lattice.raft.connections.FairReserve;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.function.LongPredicate;

/// Keeps a client that leaks leases from taking them away from the other clients of its tenant.
///
/// The store does not record whose a lease is. So the node remembers the last few leases that it has granted to each client,
/// which is the client's *allowance*. When the tenant has reached its limit, a client gets a further lease from the reserve
/// ([FairReserve]) only if its allowance has room, or one of those leases has ended.
///
/// Thread-safe.
final class LeaseAllowances {
    private static final int ALLOWANCE_MAX = 256;
    private static final int ALLOWANCES_IN_RESERVE = 8;

    /// A client that is forgotten has its whole allowance again.
    private static final int CLIENTS_MAX = 256;

    /// The leases that one request looks up, so that a refusal stays cheap.
    private static final int LOOKUPS_MAX = 8;

    private record Key(int keyspace, ClientId client) {}

    /// A lease that a client has asked for.
    static final class Grant {
        private final long id;
        private volatile boolean decided;

        private Grant(long id) {
            this.id = id;
        }

        /// Records that the store now says whether the lease exists.
        void decide() {
            decided = true;
        }
    }

    private final Map<Key, ArrayDeque<Grant>> recent =
            CacheBuilder.newBuilder()
                    .maximumSize(CLIENTS_MAX)
                    .<Key, ArrayDeque<Grant>>build()
                    .asMap();

    /// Takes one lease from a tenant's share. The caller releases it, and decides the grant, when its command has ended.
    ///
    /// @param exists tests whether one of the tenant's leases exists
    /// @throws io.grpc.StatusRuntimeException if the client may not have the lease
    Grant take(Share share, int keyspace, ClientId client, long id, LongPredicate exists) {
        long reserve = FairReserve.above(share.max());
        int allowance = Math.clamp(reserve / ALLOWANCES_IN_RESERVE, 1, ALLOWANCE_MAX);
        ArrayDeque<Grant> own =
                recent.computeIfAbsent(new Key(keyspace, client), _ -> new ArrayDeque<>(1));
        Grant grant = new Grant(id);
        synchronized (own) {
            share.takeOrUseReserve(
                    reserve, () -> own.size() < allowance || forgetEnded(own, exists));
            own.addLast(grant);
            while (own.size() > allowance) {
                own.removeFirst();
            }
        }
        return grant;
    }

    private static boolean forgetEnded(ArrayDeque<Grant> own, LongPredicate exists) {
        for (int left = Math.min(own.size(), LOOKUPS_MAX); left > 0; left--) {
            Grant oldest = own.removeFirst();
            if (oldest.decided && !exists.test(oldest.id)) {
                return true;
            }
            own.addLast(oldest);
        }
        return false;
    }
}
