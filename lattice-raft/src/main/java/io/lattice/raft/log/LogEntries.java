package io.lattice.raft.log;

import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.util.SizeInBytes;

/// Reads the entries of a Raft group's log from disk while Ratis is not running. The log must have
/// been [repaired][LogRepair] first.
public final class LogEntries {
    private static final SizeInBytes ENTRY_BYTES_MAX = SizeInBytes.valueOf(64 << 20);

    private LogEntries() {}

    /// Passes all entries to `sink`, in log order.
    ///
    /// @param current the group's folder with the segments; it need not exist
    /// @throws IOException if a segment is damaged
    public static void read(Path current, Consumer<LogEntryProto> sink) throws IOException {
        if (!FileTrees.exists(current)) {
            return;
        }
        List<LogSegmentPath> segments;
        try (Stream<Path> files = Files.list(current)) {
            segments =
                    files.map(LogSegmentPath::matchLogSegment)
                            .filter(Objects::nonNull)
                            .sorted(Comparator.comparing(LogSegmentPath::getStartEnd))
                            .toList();
        }
        for (LogSegmentPath segment : segments) {
            var _ =
                    LogSegment.readSegmentFile(
                            segment.getPath().toFile(),
                            segment.getStartEnd(),
                            ENTRY_BYTES_MAX,
                            CorruptionPolicy.EXCEPTION,
                            null,
                            sink);
        }
    }
}
