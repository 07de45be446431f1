package io.lattice.raft.log;

import io.lattice.statemachine.raft.LogExtent;
import io.lattice.statemachine.storage.DamagedFile;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Repairs a Raft log after a crash or a power loss, before Ratis opens it.
///
/// - Data that was written but never fsynced may be partly present, and is truncated
///   ([SegmentScan]). Either it was never acknowledged, or the [UnsyncedMark] records that
///   acknowledged entries may be missing.
/// - Ratis renames a segment when it starts the next one, and deletes segments that a checkpoint (a
///   local snapshot of the state) covers. It does not fsync their folder, so a power loss may undo
///   any of these steps. The repair repeats them.
/// - Any other data that is missing or invalid may have been acknowledged, so the node refuses to
///   start.
/// - Intact data that was not fsynced yet is fsynced, because Ratis treats everything that it reads
///   back as durable. The latest segment is rewritten for that purpose: after a failed fsync, Linux
///   still returns the data but marks its pages as clean, so another fsync would do nothing.
public final class LogRepair {
    private static final Logger LOG = LoggerFactory.getLogger(LogRepair.class);

    private static final String OPEN = "log_inprogress_";
    private static final Pattern SEGMENT = Pattern.compile("log_(\\d+)-(\\d+)|" + OPEN + "(\\d+)");

    private LogRepair() {}

    /// A log segment file with the entries from `first` to `last`. For an open segment, `last` is
    /// unknown until the file has been read.
    private record Segment(Path path, long first, long last, boolean open) {
        static Segment of(Path path, Matcher name) {
            String open = name.group(3);
            return open == null
                    ? new Segment(
                            path,
                            Long.parseLong(name.group(1)),
                            Long.parseLong(name.group(2)),
                            false)
                    : new Segment(path, Long.parseLong(open), -1, true);
        }

        /// Renames the file to the name of a closed segment that ends at `end`.
        Segment closedAt(long end) throws IOException {
            Path closed = path.resolveSibling("log_%d-%d".formatted(first, end));
            Files.move(path, closed);
            return new Segment(closed, first, end, false);
        }
    }

    /// Repairs and fsyncs the log.
    ///
    /// @param current the group's folder with the log segments; nothing is done if it doesn't exist
    /// @param covered the index up to which a checkpoint covers all entries, or -1
    /// @return the range of entries that the log holds
    /// @throws DirectoryException if the log is damaged
    public static LogExtent run(Path current, long covered) throws IOException {
        if (!FileTrees.exists(current)) {
            return LogExtent.NONE;
        }
        long known = KnownIndex.read(current);
        List<Segment> segments = withoutGaps(mended(segments(current), known), covered);
        LogExtent extent = new LogExtent(-1, -1, known);
        for (Segment segment : segments) {
            extent = extent.and(segment.first(), segment.last());
        }
        if (Math.max(extent.last(), covered) < known) {
            throw damaged(
                    "the log in %s %s, although it once reached entry %d"
                            .formatted(
                                    current,
                                    extent.isEmpty()
                                            ? "has no entries"
                                            : "ends at entry " + extent.last(),
                                    known));
        }
        if (!segments.isEmpty() && segments.getLast().open() && extent.last() > known) {
            rewrite(segments.getLast().path());
        }
        for (Path file : FileTrees.list(current)) {
            if (Files.readAttributes(file, BasicFileAttributes.class).isRegularFile()) {
                FileTrees.sync(file);
            }
        }
        FileTrees.sync(current);
        return extent;
    }

    /// Closes the open segment of a repaired log, so that Ratis begins a new one. Ratis would delete
    /// an open segment whose size it fails to read, because it takes that failure for an empty file.
    ///
    /// @param extent the result of [#run]
    public static void closeOpenSegment(Path current, LogExtent extent) throws IOException {
        if (extent.isEmpty()) {
            return;
        }
        for (Segment segment : segments(current)) {
            if (segment.open() && segment.first() <= extent.last()) {
                var _ = segment.closedAt(extent.last());
                FileTrees.sync(current);
            }
        }
    }

    /// Returns whether the files of an open log lack some entries, by their names and by the open segment's header.
    ///
    /// @param first supplies the first entry to look for. It is asked after the listing, because the log may be purged
    static boolean lacks(Path current, LongSupplier first, long last) throws IOException {
        List<Segment> segments = FileTrees.exists(current) ? segments(current) : List.of();
        long next = first.getAsLong();
        for (Segment segment : segments) {
            if (next <= last && segment.first() <= next) {
                if (segment.open()) {
                    return !SegmentScan.hasHeader(segment.path());
                }
                next = Math.max(next, segment.last() + 1);
            }
        }
        return next <= last;
    }

    static void deleteSegments(Path current) throws IOException {
        for (Segment segment : segments(current)) {
            Files.delete(segment.path());
        }
        FileTrees.sync(current);
    }

    /// Replaces a segment by a synced copy.
    private static void rewrite(Path segment) throws IOException {
        try (InputStream in = Files.newInputStream(segment)) {
            FileTrees.replace(segment, in, segment.resolveSibling("segment.tmp"));
        }
    }

    /// Lists the segments in log order. If two start at the same index, the open one comes last.
    private static List<Segment> segments(Path current) throws IOException {
        List<Segment> found = new ArrayList<>();
        try (Stream<Path> files = Files.list(current)) {
            for (Path file : files.toList()) {
                Matcher name = SEGMENT.matcher(file.getFileName().toString());
                if (name.matches()
                        && Files.readAttributes(file, BasicFileAttributes.class).isRegularFile()) {
                    found.add(Segment.of(file, name));
                }
            }
        }
        found.sort(Comparator.comparingLong(Segment::first).thenComparing(Segment::open));
        return found;
    }

    /// Cuts off what was never synced, and closes segments after which others were begun.
    private static List<Segment> mended(List<Segment> found, long known) throws IOException {
        List<Segment> mended = new ArrayList<>();
        for (int i = 0; i < found.size(); i++) {
            Segment segment = found.get(i);
            boolean newest = i == found.size() - 1;
            if (!segment.open()) {
                // Ratis would delete such a file.
                if (Files.size(segment.path()) <= SegmentScan.HEADER_BYTES) {
                    throw damaged(segment.path() + " is damaged: it has no entries");
                }
                mended.add(segment);
                continue;
            }
            // A segment is fully fsynced before the next one is started.
            long count =
                    cutTornTail(segment.path(), segment.first(), newest ? known : Long.MAX_VALUE);
            long last = segment.first() + count - 1;
            if (count > 0 && newest) {
                mended.add(new Segment(segment.path(), segment.first(), last, true));
            } else if (count > 0) {
                LOG.warn(
                        "the log segment {} was left open by a crash, and is now closed at entry {}. No action is needed.",
                        segment.path(),
                        last);
                mended.add(segment.closedAt(last));
            } else if (!newest) {
                Files.delete(segment.path());
            }
        }
        return mended;
    }

    /// Deletes what is left of segments that a checkpoint covers, if others after them are gone
    /// already.
    private static List<Segment> withoutGaps(List<Segment> segments, long covered)
            throws IOException {
        List<Segment> joined = new ArrayList<>();
        for (Segment segment : segments) {
            long next = joined.isEmpty() ? segment.first() : joined.getLast().last() + 1;
            if (segment.first() > next) {
                if (segment.first() - 1 > covered) {
                    throw damaged(
                            "the log in %s lacks the entries from %d to %d"
                                    .formatted(
                                            segment.path().getParent(), next, segment.first() - 1));
                }
                for (Segment obsolete : joined) {
                    Files.delete(obsolete.path());
                }
                joined.clear();
            }
            joined.add(segment);
        }
        return joined;
    }

    /// Cuts off what was never synced; returns how many whole records there are.
    private static long cutTornTail(Path segment, long first, long known) throws IOException {
        SegmentScan scan;
        try (SegmentBytes bytes = new SegmentBytes(segment)) {
            if (bytes.length() < SegmentScan.HEADER_BYTES) {
                return 0;
            }
            scan = SegmentScan.of(segment, bytes, first, known);
            if (scan.records() > 0) {
                SegmentScan.requireHeader(segment, bytes);
            }
        }
        if (scan.torn()) {
            LOG.warn(
                    "{}: cutting off an incomplete write at byte {}, which a crash can leave behind. After a crash, no action is needed. If this directory is a copy, check that the copy is complete.",
                    segment,
                    scan.end());
            try (FileChannel channel = FileChannel.open(segment, StandardOpenOption.WRITE)) {
                channel.truncate(scan.end());
                channel.force(true);
            }
        }
        return scan.records();
    }

    static DirectoryException damaged(String what) {
        return DirectoryException.ofDamagedLog(
                what + ". This node may have lost acknowledged writes. " + DamagedFile.PROCEDURE);
    }
}
