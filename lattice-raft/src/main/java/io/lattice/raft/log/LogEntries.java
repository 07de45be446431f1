package io.lattice.raft.log;

import io.lattice.statemachine.raft.LogExtent;
import io.lattice.statemachine.raft.OfflineState;
import io.lattice.statemachine.storage.DamagedFile;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.raftlog.segmented.DamagedSegmentException;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.util.SizeInBytes;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reads the entries of a Raft group's log from disk while Ratis is not running.
///
/// @param current the group's folder with the segments; it need not exist
/// @param damage what is wrong with the log, or null. Of a damaged log, all entries are read that can be
public record LogEntries(Path current, LogExtent extent, @Nullable String damage)
        implements OfflineState.LogReader {
    private static final Logger LOG = LoggerFactory.getLogger(LogEntries.class);

    private static final SizeInBytes ENTRY_BYTES_MAX = SizeInBytes.valueOf(64 << 20);

    /// [Repairs][LogRepair] a log, and verifies it.
    ///
    /// @param covered the index up to which a checkpoint covers all entries, or -1
    /// @param made whether the node is known to have had the log
    public static LogEntries of(Path current, long covered, boolean made) throws IOException {
        String damage = "the Raft log in %s is gone. %s".formatted(current, DamagedFile.PROCEDURE);
        try {
            LogExtent extent = LogRepair.run(current, covered);
            read(current, _ -> {});
            if (!made || FileTrees.exists(current.resolve(TermFile.NAME))) {
                return new LogEntries(current, extent, null);
            }
            if (!extent.isEmpty()) {
                // A member deletes that file when it loses segments that it has acknowledged.
                return new LogEntries(
                        current,
                        extent,
                        "the file raft-meta is gone from the Raft log in " + current);
            }
        } catch (DamagedSegmentException | DirectoryException e) {
            damage = e.getMessage();
        }
        return new LogEntries(current, new LogExtent(-1, -1, KnownIndex.read(current)), damage);
    }

    @Override
    public long first() {
        return extent.first();
    }

    @Override
    public boolean isDamaged() {
        return damage != null;
    }

    @Override
    public void read(Consumer<LogEntryProto> sink) throws IOException {
        for (LogSegmentPath segment : segments(current)) {
            try {
                read(segment, sink);
            } catch (DamagedSegmentException e) {
                if (damage == null) {
                    throw e;
                }
                LOG.debug("the rest of a damaged segment is skipped", e);
            }
        }
    }

    /// Passes all entries to `sink`, in log order.
    ///
    /// @param current the group's folder with the segments; it need not exist
    /// @throws IOException if a segment is damaged
    public static void read(Path current, Consumer<LogEntryProto> sink) throws IOException {
        for (LogSegmentPath segment : segments(current)) {
            read(segment, sink);
        }
    }

    private static List<LogSegmentPath> segments(Path current) throws IOException {
        return FileTrees.list(current).stream()
                .map(LogSegmentPath::matchLogSegment)
                .filter(Objects::nonNull)
                .sorted(Comparator.comparing(LogSegmentPath::getStartEnd))
                .toList();
    }

    private static void read(LogSegmentPath segment, Consumer<LogEntryProto> sink)
            throws IOException {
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
