package io.lattice.server.etcdflags;

import io.lattice.gateway.security.CertificateAuthority;
import io.lattice.gateway.security.TlsFiles;
import io.lattice.gateway.security.TlsMaterial;
import io.lattice.gateway.wire.HostPort;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A self-signed certificate for `--auto-tls` or `--peer-auto-tls`. It encrypts connections but does
/// not authenticate the member. As in etcd, it is stored in the data directory as `cert.pem` and
/// `key.pem`, and reused on later starts. It is generated again if the stored files are unusable,
/// for example because the certificate has expired.
///
/// @param made the outermost directory created for the certificate; null if it already existed
/// @param folder the directory that holds the certificate
record OwnCertificate(TlsFiles files, @Nullable Path made, Path folder) {
    /// Returns the certificate in a directory, and generates one if it is missing or invalid.
    ///
    /// @param urls the URLs whose hosts the certificate must name
    static OwnCertificate in(Path folder, Duration life, List<PortUrl> urls)
            throws OptionException {
        TlsFiles files = new TlsFiles(folder.resolve("cert.pem"), folder.resolve("key.pem"), null);
        if (TlsMaterial.problems(files).isEmpty()) {
            return new OwnCertificate(files, null, folder);
        }
        // Earlier versions of Lattice kept the files under these names.
        TlsFiles earlier =
                new TlsFiles(
                        folder.resolve("server/server.crt"),
                        folder.resolve("server/server.key"),
                        null);
        try {
            Path made = FileTrees.exists(folder) ? null : outermostMissing(folder);
            FileTrees.createPrivateDirectory(folder);
            Files.deleteIfExists(files.chain());
            Files.deleteIfExists(files.key());
            if (TlsMaterial.problems(earlier).isEmpty()) {
                Files.copy(earlier.key(), files.key(), StandardCopyOption.COPY_ATTRIBUTES);
                Files.copy(earlier.chain(), files.chain());
            } else {
                CertificateAuthority.selfSigned(hosts(urls), Instant.now(), life)
                        .write(files.chain(), files.key());
            }
            return new OwnCertificate(files, made, folder);
        } catch (IOException e) {
            throw OptionException.of(
                    "cannot create a self-signed certificate in %s: %s".formatted(folder, e));
        }
    }

    private static List<String> hosts(List<PortUrl> urls) {
        return urls.stream()
                .flatMap(url ->
                        url.address() instanceof HostPort port
                                ? Stream.of(port.fromElsewhere().host())
                                : Stream.<String>empty())
                .toList();
    }

    private static Path outermostMissing(Path folder) throws IOException {
        Path parent = folder.getParent();
        return parent == null || FileTrees.exists(parent) ? folder : outermostMissing(parent);
    }

    /// Deletes the generated files and directories. Called if the member cannot start after all.
    void undo() throws OptionException {
        if (made == null) {
            return;
        }
        try {
            FileTrees.delete(folder);
            Path above = folder;
            while (!above.equals(made)) {
                above = Objects.requireNonNull(above.getParent());
                Files.delete(above);
            }
        } catch (DirectoryNotEmptyException e) {
            // Something else has put files into the directory, so it stays.
        } catch (IOException e) {
            throw OptionException.of("cannot remove %s: %s".formatted(folder, e));
        }
    }
}
