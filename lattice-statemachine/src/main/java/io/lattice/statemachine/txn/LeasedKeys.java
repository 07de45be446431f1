package io.lattice.statemachine.txn;

import io.lattice.statemachine.auth.KeySpans;

/// Gives permission checks access to the keys of leases. A user may use a lease only if it has
/// permission for all of the lease's keys.
@FunctionalInterface
public interface LeasedKeys {
    /// Returns whether the spans cover all keys of a lease, or true if the lease does not exist.
    boolean allWithin(long lease, KeySpans permitted);
}
