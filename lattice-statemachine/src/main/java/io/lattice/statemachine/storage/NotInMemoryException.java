package io.lattice.statemachine.storage;

import java.io.Serial;

/// Signals that a read that was restricted to memory would need disk I/O. A thread that must not
/// block tries a read in this way first. After this exception, the read can be repeated on a thread
/// that may block. The exception does not indicate a problem with the store. It has no stack trace,
/// so it is cheap to throw.
public final class NotInMemoryException extends RuntimeException {
    @Serial private static final long serialVersionUID = 1;

    /// Creates the exception, at the point where the read is abandoned.
    public NotInMemoryException() {
        super("a disk would have to be read", null, false, false);
    }
}
