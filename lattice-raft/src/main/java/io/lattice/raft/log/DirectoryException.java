package io.lattice.raft.log;

/// A node's directories can't be used as they are; the message says which, and what to do.
public final class DirectoryException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public DirectoryException(String message) {
        super(message);
    }
}
