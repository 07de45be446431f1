package io.lattice.server.backup.keyring;

import io.lattice.server.backup.objects.BadObjectException;

/// Thrown when an object is encrypted with a key that the reader lacks. The object may be intact.
public final class MissingKeyException extends BadObjectException {

    private static final long serialVersionUID = 1L;

    private final String keyId;

    MissingKeyException(String path, String keyId, String problem) {
        super(path, problem);
        this.keyId = keyId;
    }

    public String keyId() {
        return keyId;
    }
}
