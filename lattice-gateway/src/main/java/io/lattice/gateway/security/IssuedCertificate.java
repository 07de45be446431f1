package io.lattice.gateway.security;

import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.PrivateKey;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.Base64;

/// A certificate with its private key. It is stored as two PEM files. The key is unencrypted PKCS#8,
/// and only its owner can read it.
public record IssuedCertificate(X509Certificate certificate, PrivateKey key) {
    /// Writes the two files, and creates their folders.
    ///
    /// @throws IOException if a file can't be written, or one of that name exists
    public void write(Path certificateFile, Path keyFile) throws IOException {
        try {
            write(certificateFile, "CERTIFICATE", certificate.getEncoded());
        } catch (CertificateEncodingException e) {
            throw new IllegalStateException("internal error: a certificate has no encoding", e);
        }
        Files.setPosixFilePermissions(
                certificateFile, PosixFilePermissions.fromString("rw-r--r--"));
        write(keyFile, "PRIVATE KEY", key.getEncoded());
    }

    /// Replaces the two files, once both replacements are complete.
    public void replace(Path certificateFile, Path keyFile) throws IOException {
        Path newCertificate = Path.of(certificateFile + ".new");
        Path newKey = Path.of(keyFile + ".new");
        Files.deleteIfExists(newCertificate);
        Files.deleteIfExists(newKey);
        write(newCertificate, newKey);
        FileTrees.moveOver(newKey, keyFile);
        FileTrees.moveOver(newCertificate, certificateFile);
    }

    private static void write(Path file, String type, byte[] der) throws IOException {
        FileTrees.createDirectories(file.toAbsolutePath().resolveSibling(""));
        FileTrees.createPrivateFile(file);
        String text = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
        Files.writeString(
                file,
                "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n".formatted(type, text),
                StandardCharsets.US_ASCII);
        FileTrees.sync(file);
    }
}
