package io.lattice.server.backup.keyring;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.HexFormat;
import javax.crypto.KDF;
import javax.crypto.spec.HKDFParameterSpec;

/// One key of a keyring. It encrypts nothing itself: each purpose has its own subkey. Immutable.
final class Key {

    static final int BYTES = 32;
    static final int ID_BYTES = 8;

    private final byte[] secret;
    private final String id;

    private Key(byte[] secret) {
        this.secret = secret;
        this.id = HexFormat.of().formatHex(derive(secret, "lattice key id", ID_BYTES));
    }

    static Key random() {
        byte[] secret = new byte[BYTES];
        new SecureRandom().nextBytes(secret);
        return new Key(secret);
    }

    static Key ofHex(String secret) {
        return new Key(HexFormat.of().parseHex(secret));
    }

    /// Returns the public name of the key. It is derived from the secret, so two keyrings cannot
    /// mean different keys by one id.
    String id() {
        return id;
    }

    String secretHex() {
        return HexFormat.of().formatHex(secret);
    }

    /// Returns the subkey for a purpose. Stored data depends on the spelling of the purpose.
    byte[] subkey(String purpose) {
        return derive(secret, purpose, BYTES);
    }

    private static byte[] derive(byte[] secret, String purpose, int length) {
        try {
            return KDF.getInstance("HKDF-SHA256")
                    .deriveData(
                            HKDFParameterSpec.ofExtract()
                                    .addIKM(secret)
                                    .thenExpand(purpose.getBytes(StandardCharsets.UTF_8), length));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("the JDK has no HKDF with SHA-256", e);
        }
    }
}
