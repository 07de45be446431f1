package io.lattice.statemachine.txn;

/// Lets a put check that its lease exists. Called only on the apply thread. The result must depend
/// on replicated state alone.
@FunctionalInterface
public interface LeaseLookup {
    /// Returns whether a lease with this non-zero id exists in the keyspace (one tenant's key-value
    /// store).
    boolean exists(int keyspace, long lease);
}
