package io.lattice.server.backup.keyring;

import java.io.IOException;

/// Thrown when a text is not a valid keyring, or when an edit would not leave one.
public final class KeyringException extends IOException {

    private static final long serialVersionUID = 1L;

    private final String problem;

    KeyringException(KeyringSource source, String problem) {
        super(source + ": " + problem);
        this.problem = problem;
    }

    /// Describes what is wrong, without naming or quoting the keyring.
    public String problem() {
        return problem;
    }
}
