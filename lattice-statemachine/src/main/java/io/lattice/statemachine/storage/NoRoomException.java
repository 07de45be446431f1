package io.lattice.statemachine.storage;

import java.io.IOException;
import java.nio.file.Path;

/// Signals that optional work was not begun, because the disk lacks the space for it. Work that
/// filled the disk would make the next write of the log or the store end the process.
public final class NoRoomException extends IOException {
    private static final long serialVersionUID = 1L;
    private static final long MIB = 1 << 20;

    /// The space that optional work leaves to the log and to flushes.
    private static final long SPARE_BYTES = 32 * MIB;

    private NoRoomException(String message) {
        super(message);
    }

    /// Returns how many bytes optional work may write into a folder.
    static long room(Path folder) {
        return folder.toFile().getUsableSpace() - SPARE_BYTES;
    }

    /// Throws unless a folder's disk has room for some work.
    ///
    /// @param work the subject of the message, such as "the defragmentation"
    public static void require(Path folder, long bytes, String work) throws NoRoomException {
        long room = room(folder);
        if (bytes > room) {
            throw new NoRoomException(
                    "%s needs %d MiB of free space, but the disk of %s has only %d MiB. Free some space, or enlarge the disk"
                            .formatted(
                                    work,
                                    Math.ceilDiv(bytes + SPARE_BYTES, MIB),
                                    folder,
                                    (room + SPARE_BYTES) / MIB));
        }
    }
}
