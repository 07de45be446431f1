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

/// How much of the Raft log is kept, for followers that were away for a short time and for the next start.
///
/// Entries may be a million times as large as others, so the log is bounded in bytes too: it may take as much as the state, since a
/// follower that misses more is served sooner by a snapshot, but never less or more than the bounds here.
///
/// More is kept for a follower that is catching up ([FollowerHold]): up to twice the size of the
/// state or [#HELD_BYTES_MIN], whichever is more, but no more than remains free on the log's disk and
/// no more than one entry for each [#HEAP_BYTES_PER_HELD_ENTRY] of the heap, divided among the groups
/// that the process leads. A follower that needs more than that gets a newer snapshot.
///
/// @param checkpointEntries log entries between two checkpoints
/// @param retainedEntries newest entries that are kept, if their bytes allow it
/// @param leaderships returns how many groups this process leads
public record LogBounds(long checkpointEntries, long retainedEntries, IntSupplier leaderships) {
    /// Log bytes between two checkpoints.
    static final long CHECKPOINT_BYTES = 128L << 20;

    static final long RETAINED_BYTES_MIN = 128L << 20;
    static final long RETAINED_BYTES_MAX = 512L << 20;
    static final long HELD_BYTES_MIN = 1L << 30;

    /// Ratis keeps a record of each entry on the heap, and these must leave most of it free.
    static final long HEAP_BYTES_PER_HELD_ENTRY = 512;

    private static final Pattern SEGMENT = Pattern.compile("log_(?:(\\d+)-(\\d+)|inprogress_\\d+)");

    /// A file of the log that is written no more.
    private record Closed(long last, long bytes) {}

    /// The last entry that needn't be kept, which is the last one of a segment; -1 if all are to be.
    ///
    /// @param segments the folder with the log, which may change meanwhile
    /// @param lastIndex of the log
    /// @param stateBytes what the state takes on disk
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
        return usual >= held && mayHold(segments, lastIndex - held, heldBytes, stateBytes)
                ? beforeHeld
                : usual;
    }

    private boolean mayHold(Path segments, long entries, long bytes, long stateBytes) {
        long heapBytes = Runtime.getRuntime().maxMemory() / Math.max(1, leaderships.getAsInt());
        return entries <= heapBytes / HEAP_BYTES_PER_HELD_ENTRY
                && bytes <= Math.max(HELD_BYTES_MIN, 2 * stateBytes)
                && bytes <= segments.toFile().getUsableSpace();
    }

    private static long sizeOf(Path file) throws IOException {
        try {
            return Files.size(file);
        } catch (NoSuchFileException e) {
            // Closed, and so renamed, or purged since it was listed: the next look counts it.
            return 0;
        }
    }
}
