package io.lattice.statemachine.storage;

/// Signals that the on-disk store has failed or is unusable: an I/O error, a lock held by another
/// process, or a directory that is damaged or not a Lattice store.
///
/// It is never the outcome of a request. If it occurs while a log entry is applied, the process
/// terminates, because continuing would let this replica diverge.
public final class StorageException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /// Creates an exception for an unexpected state of the directory or its content.
    public StorageException(String message) {
        super(message);
    }

    /// Creates an exception for a failure of the storage library. The message names the operation.
    public StorageException(String message, Throwable cause) {
        super(message, cause);
    }
}
