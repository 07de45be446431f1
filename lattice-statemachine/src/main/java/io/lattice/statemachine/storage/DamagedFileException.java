package io.lattice.statemachine.storage;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Signals that a file of a RocksDB database has failed its checksum or is missing. That proves
/// which copy is damaged, whereas a [DamagedStoreException] may also come from a defect that all
/// replicas share. The message names the file and the repair.
public final class DamagedFileException extends StorageException {
    private static final long serialVersionUID = 1L;

    private final transient Path file;

    /// Creates the exception.
    ///
    /// @param finding what is wrong with the file
    public DamagedFileException(Path file, String finding, @Nullable Throwable cause) {
        super(
                "%s is damaged (%s). Replace this node's data as docs/replace-a-disk.md describes, or restore a backup if no other member has the data"
                        .formatted(file, finding),
                cause);
        this.file = file;
    }

    /// Returns the damaged file, or the database's directory if RocksDB does not name a file.
    public Path file() {
        return file;
    }
}
