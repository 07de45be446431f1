package io.lattice.server.backup.keyring;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/// The committed keyring and object. They keep the formats readable, so they must never be renewed.
final class Samples {
    static final String OLD_ID = "681b451ae5681138";
    static final String ACTIVE_ID = "2607d4bf9043cf48";
    static final String OLD_SECRET =
            "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f";
    static final String ACTIVE_SECRET =
            "a0a1a2a3a4a5a6a7a8a9aaabacadaeafb0b1b2b3b4b5b6b7b8b9babbbcbdbebf";

    static final KeyringSource SOURCE = new KeyringSource.File(Path.of("sample"));

    private Samples() {}

    static byte[] bytes(String name) throws IOException {
        try (InputStream in = Samples.class.getResourceAsStream(name)) {
            return in.readAllBytes();
        }
    }

    static String keyring() throws IOException {
        return new String(bytes("format-1.keyring"), StandardCharsets.UTF_8);
    }
}
