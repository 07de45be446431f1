package io.lattice.statemachine.storage;

import java.nio.file.Path;

/// Disk space that is set aside for optional work until [#close]. Work that filled the disk would make
/// the next write of the log or the store end the process.
///
/// All groups of a process share a disk, so their reservations add up. Thread-safe.
public final class DiskRoom implements AutoCloseable {
    private static final long MIB = 1 << 20;

    /// The space that optional work leaves to the log and to flushes.
    private static final long SPARE_BYTES = 32 * MIB;

    /// Guarded by the class, as is the field of each instance.
    private static long reservedBytes;

    private long bytes;

    private DiskRoom(long bytes) {
        this.bytes = bytes;
    }

    /// Returns how many bytes further optional work may write into a folder.
    static long available(Path folder) {
        // The disk may hang, so it is asked outside the lock.
        return available(folder.toFile().getUsableSpace());
    }

    private static synchronized long available(long freeBytes) {
        return freeBytes - SPARE_BYTES - reservedBytes;
    }

    /// Reserves room on a folder's disk.
    ///
    /// @param work the subject of the message, such as "the defragmentation"
    /// @throws NoRoomException if the disk lacks it
    public static DiskRoom reserve(Path folder, long bytes, String work) throws NoRoomException {
        long freeBytes = folder.toFile().getUsableSpace();
        synchronized (DiskRoom.class) {
            if (bytes <= available(freeBytes)) {
                reservedBytes += bytes;
                return new DiskRoom(bytes);
            }
            throw new NoRoomException(
                    "%s needs %d MiB of free space, but the disk of %s has only %d MiB%s. Free some space, or enlarge the disk"
                            .formatted(
                                    work,
                                    Math.ceilDiv(bytes + SPARE_BYTES, MIB),
                                    folder,
                                    freeBytes / MIB,
                                    reservedBytes < MIB
                                            ? ""
                                            : ", and other work in progress needs %d MiB"
                                                    .formatted(reservedBytes / MIB)));
        }
    }

    /// Releases the room. Further calls do nothing.
    @Override
    public void close() {
        synchronized (DiskRoom.class) {
            reservedBytes -= bytes;
            bytes = 0;
        }
    }
}
