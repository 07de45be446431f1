package org.apache.ratis.server.raftlog.segmented;

import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogCache.LogSegmentList;
import org.apache.ratis.util.AutoCloseableLock;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/// Replaces Ratis' own policy, which keeps a segment on the heap for each follower that is behind,
/// and otherwise evicts only one segment at a time.
///
/// This policy evicts every segment that is completely on disk, except the one that is applied
/// next. Followers that are behind are served from the files by [LogReader]. Thread-safe.
@NullMarked
public interface CacheInvalidationPolicy {
    /// Returns the closed segments whose entries are to leave the heap.
    ///
    /// @param onDisk the last entry whose segment file is closed
    /// @param applied the last entry that is applied
    List<LogSegment> evict(
            long @Nullable [] followers,
            long onDisk,
            long applied,
            LogSegmentList segments,
            int cachedMax);

    /// The implementation, under the name by which Ratis creates it.
    class CacheInvalidationPolicyDefault implements CacheInvalidationPolicy {
        @Override
        public List<LogSegment> evict(
                long @Nullable [] followers,
                long onDisk,
                long applied,
                LogSegmentList segments,
                int cachedMax) {
            List<LogSegment> evicted = new ArrayList<>();
            try (AutoCloseableLock _ = segments.readLock()) {
                for (int i = 0; i < segments.size(); i++) {
                    LogSegment segment = segments.get(i);
                    if (segment.hasCache()
                            && isOnDisk(segment, onDisk, applied)
                            && !segment.containsIndex(applied + 1)) {
                        evicted.add(segment);
                    }
                }
            }
            return evicted;
        }

        /// After a start, Ratis counts only the segments before the snapshot as closed on disk.
        private static boolean isOnDisk(LogSegment segment, long onDisk, long applied) {
            return segment.getEndIndex() <= onDisk
                    || (segment.getEndIndex() <= applied && segment.getFile().exists());
        }
    }
}
