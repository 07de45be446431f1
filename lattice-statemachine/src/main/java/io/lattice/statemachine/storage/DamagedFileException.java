package io.lattice.statemachine.storage;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Signals that a file of a RocksDB database has failed its checksum, is missing, or has a part that
/// the disk repeatedly fails to read. That proves which copy is damaged, whereas a
/// [DamagedStoreException] may also come from a defect that all replicas share. The message names the
/// file, and what an operator does if the member cannot repair itself.
public final class DamagedFileException extends StorageException {
    private static final long serialVersionUID = 1L;

    private final transient Path file;
    private final String finding;

    /// Creates the exception.
    ///
    /// @param finding what is wrong with the file
    public DamagedFileException(Path file, String finding, @Nullable Throwable cause) {
        super(
                "%s is damaged (%s). If other members have the data, replace this node's as docs/replace-a-disk.md describes. Otherwise keep its directories, and run `lattice recover`"
                        .formatted(file, finding),
                cause);
        this.file = file;
        this.finding = finding;
    }

    /// Returns what is wrong with the file.
    public String finding() {
        return finding;
    }

    /// Returns the damaged file, or the database's directory if RocksDB does not name a file.
    public Path file() {
        return file;
    }
}
