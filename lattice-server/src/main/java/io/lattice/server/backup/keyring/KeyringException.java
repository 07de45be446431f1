package io.lattice.server.backup.keyring;

import java.io.IOException;

/// Thrown when a text is not a valid keyring, or when an edit would not leave one.
public final class KeyringException extends IOException {

    private static final long serialVersionUID = 1L;

    private final String found;
    private final String allowed;

    KeyringException(KeyringSource source, String found, String allowed) {
        super("%s: found %s; allowed %s".formatted(source, found, allowed));
        this.found = found;
        this.allowed = allowed;
    }

    /// Describes what is wrong, without quoting the keyring.
    public String found() {
        return found;
    }

    /// Describes what would be valid.
    public String allowed() {
        return allowed;
    }
}
