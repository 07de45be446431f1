package io.lattice.statemachine.storage;

/// Signals corruption in the store: data that a stored record depends on is missing or has changed.
public final class DamagedStoreException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    /// Creates the exception.
    ///
    /// @param what a description of the damage
    public DamagedStoreException(String what) {
        super("the store is damaged: " + what);
    }
}
