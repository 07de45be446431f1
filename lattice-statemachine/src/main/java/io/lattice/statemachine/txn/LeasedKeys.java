package io.lattice.statemachine.txn;

import io.lattice.statemachine.auth.KeySpans;

/// Gives permission checks access to the keys of leases. With authentication enabled, a user needs
/// write permission for all of a lease's keys to revoke or renew the lease or to attach a key to
/// it. Listing the keys needs read permission for all of them. Users with the root role are exempt.
@FunctionalInterface
public interface LeasedKeys {
    /// Returns whether the spans cover all keys of a lease, or true if the lease does not exist.
    boolean allWithin(long lease, KeySpans permitted);
}
