package io.lattice.it.disks;

import io.lattice.it.cluster.DiskFaults.Mode;
import io.lattice.it.cluster.DiskFaults.Operation;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A way in which a file operation fails.
enum Failure {
    EIO("EIO", Mode.FAIL_ONCE, "Input/output error"),
    ENOSPC("ENOSPC", Mode.FILL, "No space left on device"),
    SHORT("short", Mode.SHORT, null),
    BAD_SECTOR("bad-sector", Mode.BAD_SECTOR, "Input/output error"),
    HANG("hang", Mode.HANG, null),

    /// The process is killed just before the operation.
    KILL("kill", Mode.HANG, null);

    private final String text;
    private final Mode mode;
    private final @Nullable String error;

    Failure(String text, Mode mode, @Nullable String error) {
        this.text = text;
        this.mode = mode;
        this.error = error;
    }

    /// Returns the ways in which an operation can fail.
    static List<Failure> of(Operation operation) {
        return switch (operation) {
            case OPEN, STAT, LIST, MMAP -> List.of(EIO, HANG);
            case CREATE, FSYNC, RENAME, LINK, UNLINK, TRUNCATE -> List.of(EIO, ENOSPC, HANG, KILL);
            case WRITE -> List.of(EIO, ENOSPC, SHORT, HANG, KILL);
            case READ -> List.of(EIO, ENOSPC, BAD_SECTOR, HANG);
            case ANY -> throw new IllegalArgumentException("a recording names each operation");
        };
    }

    Mode mode() {
        return mode;
    }

    /// Returns the system's text for the error, or null if the operation reports none.
    @Nullable String error() {
        return error;
    }

    @Override
    public String toString() {
        return text;
    }
}
