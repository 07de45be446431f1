package io.lattice.server.etcdflags;

import io.lattice.gateway.security.DevCertificates;
import io.lattice.gateway.security.TlsFiles;
import io.lattice.gateway.security.TlsMaterial;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A self-generated certificate for `--auto-tls` or `--peer-auto-tls`. No trusted CA signs it, so
/// it encrypts connections but does not authenticate the member. As in etcd, it is stored in the
/// data directory and reused on later starts. It is generated again if the stored files are
/// unusable.
///
/// @param made the outermost directory created for the certificate; null if it already existed
/// @param folder the directory that holds the certificate
record OwnCertificate(TlsFiles files, @Nullable Path made, Path folder) {
    private static final String SUBFOLDER = "server";

    /// Returns the certificate in a directory, and generates one if it is missing or invalid.
    ///
    /// @param hosts the URLs whose hosts the certificate must name
    static OwnCertificate in(Path folder, String member, List<MemberUrl> hosts)
            throws OptionException {
        Path leaf = folder.resolve(SUBFOLDER);
        TlsFiles files = new TlsFiles(leaf.resolve("server.crt"), leaf.resolve("server.key"), null);
        if (Files.exists(folder) && TlsMaterial.problems(files).isEmpty()) {
            return new OwnCertificate(files, null, folder);
        }
        try {
            FileTrees.delete(folder);
            Path outermost = outermostMissing(folder);
            FileTrees.createPrivateDirectory(folder);
            DevCertificates made = DevCertificates.createCa(folder, Instant.now());
            var _ =
                    made.createServer(
                            SUBFOLDER,
                            member,
                            hosts.stream().map(url -> url.address().host()).toArray(String[]::new));
            return new OwnCertificate(files, outermost, folder);
        } catch (IOException e) {
            throw OptionException.of("no certificate can be made in %s: %s".formatted(folder, e));
        }
    }

    private static Path outermostMissing(Path folder) {
        Path parent = folder.getParent();
        return parent == null || Files.exists(parent) ? folder : outermostMissing(parent);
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
            throw OptionException.of("%s can't be removed: %s".formatted(folder, e));
        }
    }
}
