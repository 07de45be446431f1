package org.apache.ratis.server.raftlog.segmented;

import java.io.IOException;
import java.util.ArrayDeque;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.function.CheckedSupplier;
import org.jspecify.annotations.NullMarked;

/// Removes applied entries from the log's cache. Ratis keeps them until their segment is closed and
/// evicted. By then the garbage collector has copied them to the old generation, which makes the
/// heap grow. The newest ones stay for followers that are slightly behind. [LogReader] reads the
/// others from the file.
///
/// This class is an addition to Ratis. Only the apply thread may use it.
@NullMarked
public final class AppliedEntries {
    /// The heap for applied entries.
    private static final int KEPT_BYTES = 512 << 10;

    /// The heap for written entries of the open segment that wait to be applied. Ratis evicts those of
    /// closed segments itself.
    private static final int WAITING_BYTES = 16 << 20;

    /// A follower that is not needed for the majority is often this far behind, whatever the sizes.
    private static final int KEPT_ENTRIES_MIN = 2;

    private record Kept(long index, int bytes) {}

    private final ArrayDeque<Kept> kept = new ArrayDeque<>();
    private long bytes;

    /// Records an entry that was applied, and removes older ones from the cache.
    public void add(LogEntryProto applied, CheckedSupplier<RaftLog, IOException> log)
            throws IOException {
        kept.add(
                new Kept(
                        applied.getIndex(),
                        applied.getSerializedSize() + LogSegment.CACHE_OVERHEAD_BYTES));
        bytes += kept.getLast().bytes();
        while (bytes > KEPT_BYTES && kept.size() > KEPT_ENTRIES_MIN) {
            Kept oldest = kept.remove();
            bytes -= oldest.bytes();
            evict((SegmentedRaftLog) log.get(), oldest.index());
        }
    }

    private static void evict(SegmentedRaftLog log, long index) {
        LogSegment segment = log.getRaftLogCache().getSegment(index);
        if (segment != null) {
            segment.evictUpTo(index, 0);
        }
        LogSegment open = log.getRaftLogCache().getOpenSegment();
        if (open != null) {
            // Until a truncation is written, the flush index counts the replaced entries. The
            // segment then holds one request, which exceeds the bound only by its last entry.
            open.evictUpTo(Math.min(log.getFlushIndex(), open.getEndIndex() - 1), WAITING_BYTES);
        }
    }
}
