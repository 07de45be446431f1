package org.apache.ratis.server.raftlog.segmented;

import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogCache.LogSegmentList;
import org.apache.ratis.util.AutoCloseableLock;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/// Decides which Raft log segments are evicted from the in-memory cache. Replaces Ratis' own
/// policy, which keeps a segment on the heap for each lagging follower, and otherwise evicts only
/// one segment at a time.
///
/// This policy evicts every segment that is completely on disk, except the one with the next entry
/// to apply. [LogReader] serves lagging followers from the files. Thread-safe.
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

    /// The implementation of the eviction policy. It has the class name that Ratis instantiates.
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
