package io.lattice.statemachine.raft;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The retention policy of the Raft log. Entries are kept for the next restart and for followers
/// that were briefly unavailable.
///
/// Entry sizes can differ by a factor of a million, so retention is limited in bytes as well as in
/// entries. The byte limit is the size of the state, clamped to between 128 MiB and 512 MiB. A
/// follower that has missed more than the size of the state catches up faster from a snapshot.
///
/// More log is kept for a follower that is catching up ([FollowerHold]), within three limits. The
/// held log may take twice the size of the state or [#HELD_BYTES_MIN], whichever is more. It may
/// not take more than the free space on the log's disk. It may have [#HELD_BYTES_PER_HEAP_BYTE]
/// bytes for each byte of heap, with the heap divided among the groups that the process leads. A
/// follower that needs more gets a newer snapshot.
///
/// @param checkpointEntries the number of log entries between two checkpoints (Raft snapshots)
/// @param retainedEntries the number of newest entries to keep, if they fit the byte limit
/// @param leaderships returns how many groups this process leads
public record LogBounds(long checkpointEntries, long retainedEntries, IntSupplier leaderships) {
    /// Log bytes between two checkpoints.
    static final long CHECKPOINT_BYTES = 128L << 20;

    static final long RETAINED_BYTES_MIN = 128L << 20;
    static final long RETAINED_BYTES_MAX = 512L << 20;
    static final long HELD_BYTES_MIN = 1L << 30;

    /// The index of a log takes about a thousandth of the log's size, and so an eighth of the heap.
    static final long HELD_BYTES_PER_HEAP_BYTE = 128;

    private static final Pattern SEGMENT = Pattern.compile("log_(?:(\\d+)-(\\d+)|inprogress_\\d+)");

    /// A log segment file that is no longer written to.
    private record Closed(long last, long bytes) {}

    /// Returns the index up to which the log may be purged, or -1 if all entries must be kept. The
    /// index is always the last one of a segment.
    ///
    /// @param segments the folder of the log, which may change concurrently
    /// @param lastIndex the last index of the log
    /// @param stateBytes the size of the state on disk
    /// @param held the oldest entry that a follower needs, or [FollowerHold#NONE]
    long expendable(Path segments, long lastIndex, long stateBytes, long held) throws IOException {
        long bytesMax = Math.clamp(stateBytes, RETAINED_BYTES_MIN, RETAINED_BYTES_MAX);
        List<Closed> closed = new ArrayList<>();
        long bytes = 0;
        try (Stream<Path> files = Files.list(segments)) {
            for (Path file : (Iterable<Path>) files::iterator) {
                Matcher segment = SEGMENT.matcher(file.getFileName().toString());
                if (!segment.matches()) {
                    continue;
                }
                long size = sizeOf(file);
                if (segment.group(2) == null) {
                    bytes += size;
                } else {
                    closed.add(new Closed(Long.parseLong(segment.group(2)), size));
                }
            }
        }
        closed.sort(Comparator.comparingLong(Closed::last).reversed());
        long usual = -1;
        long heldBytes = bytes;
        long beforeHeld = -1;
        for (Closed segment : closed) {
            bytes += segment.bytes();
            if (bytes > bytesMax || lastIndex - segment.last() >= retainedEntries) {
                usual = Math.max(usual, segment.last());
            }
            if (segment.last() >= held) {
                heldBytes = bytes;
            } else {
                beforeHeld = Math.max(beforeHeld, segment.last());
            }
        }
        return usual >= held && mayHold(segments, heldBytes, stateBytes) ? beforeHeld : usual;
    }

    private boolean mayHold(Path segments, long bytes, long stateBytes) {
        long heapBytes = Runtime.getRuntime().maxMemory() / Math.max(1, leaderships.getAsInt());
        return bytes / HELD_BYTES_PER_HEAP_BYTE <= heapBytes
                && bytes <= Math.max(HELD_BYTES_MIN, 2 * stateBytes)
                && bytes <= segments.toFile().getUsableSpace();
    }

    private static long sizeOf(Path file) throws IOException {
        try {
            return Files.size(file);
        } catch (NoSuchFileException e) {
            // The segment was closed (and so renamed) or purged since it was listed. The next check
            // counts it if it still exists.
            return 0;
        }
    }
}
