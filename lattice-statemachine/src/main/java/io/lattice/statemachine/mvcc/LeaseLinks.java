package io.lattice.statemachine.mvcc;

/// Receives callbacks when a log entry attaches keys to leases or detaches them. They let the
/// `lease` package track which keys each lease has, so that revoking the lease can delete them. The
/// callbacks run on the apply thread.
public interface LeaseLinks {
    /// Reports that a command attached a key to a lease. The command may still be rolled back, and
    /// a later command of the same entry may change the lease again.
    ///
    /// @param key the key as stored in the `current` column family
    void attached(long lease, byte[] key);

    /// Reports the net effect of the whole log entry on a key whose lease it changed.
    ///
    /// @param before the key's lease before the entry, or 0 if it had none or did not exist
    /// @param after the key's lease after the entry, or 0 if it has none or does not exist
    void moved(byte[] key, long before, long after);
}
