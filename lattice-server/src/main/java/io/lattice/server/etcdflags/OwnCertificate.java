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

/// The certificates of `--auto-tls` and `--peer-auto-tls`, which nobody else has signed: who connects can't know whom it talks to, but
/// nobody else can listen. As etcd's, they lie in the data directory, and are kept.
///
/// @param made the outermost folder that was made for them; null: they were there
/// @param folder in which they are
record OwnCertificate(TlsFiles files, @Nullable Path made, Path folder) {
    private static final String SUBFOLDER = "server";

    /// The one in a folder, made anew if there is none, or none that is valid.
    ///
    /// @param hosts by which the port is reached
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

    /// Leaves no trace if the member can't be started after all.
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
            // Somebody else has begun to use it.
        } catch (IOException e) {
            throw OptionException.of("%s can't be removed: %s".formatted(folder, e));
        }
    }
}
