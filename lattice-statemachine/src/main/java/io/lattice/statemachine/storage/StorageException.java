package io.lattice.statemachine.storage;

import org.jspecify.annotations.Nullable;

/// Signals that the on-disk store has failed or is unusable: an I/O error, a lock held by another
/// process, or a directory that is damaged or not a Lattice store.
///
/// It is never the outcome of a request. If it occurs while a log entry is applied, the process
/// terminates, because continuing would let this replica diverge.
public sealed class StorageException extends RuntimeException permits DamagedFileException {
    private static final long serialVersionUID = 1L;

    /// Creates an exception for an unexpected state of the directory or its content.
    public StorageException(String message) {
        super(message);
    }

    /// Creates an exception for a failure of the storage library. The message names the operation.
    public StorageException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
