package io.lattice.cp.manifest;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/// Computes SHA-256 digests of manifests and names.
public final class Sha256 {
    private Sha256() {}

    /// Returns the 32-byte digest.
    public static byte[] digest(byte[] content) {
        try {
            return MessageDigest.getInstance("SHA-256").digest(content);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this Java runtime lacks SHA-256", e);
        }
    }

    /// Returns the digest as `sha256:` followed by 64 hexadecimal digits.
    public static String tagged(byte[] content) {
        return "sha256:" + HexFormat.of().formatHex(digest(content));
    }
}
