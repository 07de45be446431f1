package io.lattice.statemachine.bbolt;

import java.io.IOException;
import java.nio.file.Path;

/// Signals that a file is not a bbolt database, or is a damaged one. The message says what was
/// found and where.
public final class BoltException extends IOException {
    private static final long serialVersionUID = 1L;

    public BoltException(String message) {
        super(message);
    }

    static BoltException damaged(Path file, String what) {
        return new BoltException(file + " is damaged: " + what);
    }
}
