package io.lattice.server.adoption;

import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// The temporary files for etcd's snapshots and waiting events, below the node's data directory.
public record ScratchFiles(Path dataDirectory) {

    /// The room that remains for the Raft log and the other tenants.
    private static final long SPARE_BYTES = 256L << 20;

    private Path folder() {
        return dataDirectory.resolve("adoption.tmp");
    }

    /// Deletes the files that a killed process has left. The data directory must be locked.
    public void deleteLeftovers() throws IOException {
        FileTrees.delete(folder());
    }

    Path create() throws IOException {
        FileTrees.createPrivateDirectory(folder());
        return Files.createTempFile(folder(), "etcd-", "");
    }

    void requireFreeBytes(long bytes) throws SourceException {
        long free = dataDirectory.toFile().getUsableSpace();
        if (free < bytes + SPARE_BYTES) {
            throw new SourceException(
                    "the disk of paths.data_dir has %d bytes free, but copying etcd needs %d. Free some space, or enlarge the disk."
                            .formatted(free, bytes + SPARE_BYTES));
        }
    }
}
