package io.lattice.raft.log;

/// Thrown when a node's data or log directory can't be used in its current state. The message names
/// the directory and says what to do.
public final class DirectoryException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public DirectoryException(String message) {
        super(message);
    }
}
