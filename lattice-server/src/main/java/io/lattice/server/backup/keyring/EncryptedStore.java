package io.lattice.server.backup.keyring;

import io.lattice.server.backup.objects.ObjectStore;

import org.jspecify.annotations.Nullable;

import java.io.IOException;

public final class EncryptedStore {
    private EncryptedStore() {}

    public static ObjectStore over(
            ObjectStore plain, @Nullable KeyringSource keyring, boolean allowsPlain)
            throws IOException {
        if (keyring != null) {
            throw new IOException("this build cannot encrypt");
        }
        return plain;
    }
}
