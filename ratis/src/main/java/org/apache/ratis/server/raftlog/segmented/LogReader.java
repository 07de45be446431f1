package org.apache.ratis.server.raftlog.segmented;

import java.io.IOException;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.LogEntryHeader;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.LogSegment.LogRecord;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/// Reads log entries for a follower, without changing what the log caches.
///
/// This class makes methods of [LogSegment] accessible outside Ratis' package. Thread-safe.
@NullMarked
public final class LogReader {

    private LogReader() {}

    /// Reads entries of one segment until one of the limits is reached.
    ///
    /// @param bytesMin no further entry is read once the entries have this size
    /// @return no entries if the log doesn't contain `first`
    /// @throws java.io.FileNotFoundException if the file cannot be opened, for example after a purge
    /// @throws IOException if the file is damaged, or is being truncated
    public static List<LogEntryProto> read(RaftLog log, long first, int entriesMax, int bytesMin)
            throws IOException {
        LogSegment segment = ((SegmentedRaftLog) log).getRaftLogCache().getSegment(first);
        return segment == null ? List.of() : segment.read(first, entriesMax, bytesMin);
    }

    /// Returns an entry if it is in the cache, and otherwise null.
    public static @Nullable LogEntryProto cached(RaftLog log, long index) {
        LogSegment segment = ((SegmentedRaftLog) log).getRaftLogCache().getSegment(index);
        return segment == null ? null : segment.cached(index);
    }

    /// Returns the term and kind of an entry, or null if the log doesn't contain it.
    public static @Nullable LogEntryHeader header(RaftLog log, long index) {
        LogSegment segment = ((SegmentedRaftLog) log).getRaftLogCache().getSegment(index);
        LogRecord record = segment == null ? null : segment.getLogRecord(index);
        return record == null ? null : record.getLogEntryHeader();
    }
}
