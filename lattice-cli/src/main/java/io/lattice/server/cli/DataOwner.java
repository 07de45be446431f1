package io.lattice.server.cli;

import io.lattice.server.config.LatticeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Checks that `lattice start` runs as the user who owns the node's data.
final class DataOwner {
    private static final String ROOT = "root";

    private DataOwner() {}

    /// Refuses a user who cannot enter the data directory. It also refuses root on another user's data, because that user
    /// could not open the files that root would create.
    static void require(LatticeConfig config) throws IOException {
        Path data = config.paths().dataDir();
        String user = System.getProperty("user.name");
        if (Files.isDirectory(data) && !Files.isExecutable(data)) {
            throw new IOException(
                    "cannot use paths.data_dir %1$s: permission denied. If another user has created or restored it, run `chown -R %2$s: %1$s` as root."
                            .formatted(data, user));
        }
        Path identity = data.resolve("IDENTITY");
        String owner = Files.exists(identity) ? Files.getOwner(identity).getName() : ROOT;
        if (ROOT.equals(user) && !owner.equals(ROOT)) {
            throw new IOException(
                    "cannot start as root, because the data in %s belongs to the user %s, who could not open the new files afterwards. Start the service, or run this command as that user."
                            .formatted(data, owner));
        }
    }
}
