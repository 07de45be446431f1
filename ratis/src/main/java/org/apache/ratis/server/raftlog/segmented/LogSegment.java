package org.apache.ratis.server.raftlog.segmented;

import java.io.File;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.metrics.SegmentedRaftLogMetrics;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogEntryHeader;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.FileUtils;
import org.apache.ratis.util.Preconditions;
import org.apache.ratis.util.SizeInBytes;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/// One segment of a Raft log. Replaces Ratis' class, which keeps about 250 bytes on the heap for
/// each entry, and loads all entries of a segment at a start or when one of them is needed.
///
/// This class caches only entries that this process has appended. They are evicted oldest first,
/// and only after they have been written. Every entry before the first cached one can therefore be
/// read from the [SegmentFile].
///
/// Ratis appends, closes and truncates under the log's write lock. Any thread may read and evict.
/// Entries have no separate state machine data, because Lattice uses none.
@NullMarked
public final class LogSegment {
    /// The heap that a cached entry takes beyond its serialized size.
    static final int CACHE_OVERHEAD_BYTES = 512;

    private static final int READ_AHEAD_ENTRIES = 512;
    private static final int READ_AHEAD_BYTES = 256 << 10;

    /// Compares a segment with an index, for a binary search.
    static final Comparator<Object> SEGMENT_TO_INDEX_COMPARATOR =
            (segment, index) -> ((LogSegment) segment).compareWith((Long) index);

    /// Ratis passes these to say whether separate state machine data counts.
    enum Op {
        CHECK_SEGMENT_FILE_FULL,
        WRITE_CACHE_WITH_STATE_MACHINE_CACHE,
        WRITE_CACHE_WITHOUT_STATE_MACHINE_CACHE
    }

    /// An entry's header, in the form that Ratis asks for.
    record LogRecord(LogEntryHeader header) {
        LogEntryHeader getLogEntryHeader() {
            return header;
        }

        TermIndex getTermIndex() {
            return header.getTermIndex();
        }
    }

    private record Cached(LogRecord record, long offset, LogEntryProto entry) {
        long heapBytes() {
            return (long) entry.getSerializedSize() + CACHE_OVERHEAD_BYTES;
        }
    }

    private final RaftStorage storage;
    private final long startIndex;
    private final SegmentFile file;
    private final NavigableMap<Long, Cached> cache = new ConcurrentSkipListMap<>();
    private final AtomicLong cacheBytes = new AtomicLong();
    private volatile boolean open;

    /// The last entry, or null if there is none. Setting it publishes an append or a truncation.
    private volatile @Nullable TermIndex last;

    /// The entries after the one that [#loadCache] has read, until the last of them is asked for.
    private volatile List<LogEntryProto> readAhead = List.of();

    /// Guarded by this.
    private boolean fileMissed;

    private LogSegment(RaftStorage storage, LogSegmentStartEnd name, SizeInBytes entryMax) {
        this.storage = storage;
        this.startIndex = name.getStartIndex();
        this.open = name.isOpen();
        this.file = new SegmentFile(name.getFile(storage), entryMax.getSizeInt());
    }

    static LogSegment newOpenSegment(
            RaftStorage storage,
            long start,
            SizeInBytes entryMax,
            @Nullable SegmentedRaftLogMetrics metrics) {
        return new LogSegment(storage, LogSegmentStartEnd.valueOf(start), entryMax);
    }

    /// Verifies and indexes a file, and cuts off its padding. Nothing is cached, whatever Ratis asks.
    ///
    /// @return null if the file had no entries, in which case it is deleted
    static @Nullable LogSegment loadSegment(
            RaftStorage storage,
            File path,
            LogSegmentStartEnd name,
            SizeInBytes entryMax,
            boolean keepInCache,
            Consumer<LogEntryProto> sink,
            @Nullable SegmentedRaftLogMetrics metrics)
            throws IOException {
        LogSegment segment = new LogSegment(storage, name, entryMax);
        int count =
                readSegmentFile(
                        path,
                        name,
                        entryMax,
                        CorruptionPolicy.EXCEPTION,
                        metrics,
                        sink.andThen(segment.file::add));
        if (count == 0) {
            FileUtils.deleteFile(path);
            return null;
        }
        if (path.length() > segment.file.bytes()) {
            FileUtils.truncateFile(path, segment.file.bytes());
        }
        segment.endAt(segment.startIndex + count - 1);
        if (!name.isOpen() && segment.getEndIndex() != name.getEndIndex()) {
            // A truncation was interrupted before its rename. A purge will look for the new name.
            FileUtils.move(path, segment.getFile());
            segment.file.expectName(segment.getFile());
        }
        return segment;
    }

    /// Passes the entries of a file to `sink`, and returns their number.
    ///
    /// @param policy must be `EXCEPTION`
    /// @throws IOException if the file is damaged
    public static int readSegmentFile(
            File path,
            LogSegmentStartEnd name,
            SizeInBytes entryMax,
            CorruptionPolicy policy,
            @Nullable SegmentedRaftLogMetrics metrics,
            Consumer<LogEntryProto> sink)
            throws IOException {
        Preconditions.assertSame(CorruptionPolicy.EXCEPTION, policy, "corruption policy");
        int count = 0;
        long end = SegmentedRaftLogFormat.getHeaderLength();
        try (var in = new SegmentedRaftLogInputStream(path, name, entryMax, metrics)) {
            for (LogEntryProto entry = in.nextEntry(); entry != null; entry = in.nextEntry()) {
                long expected = name.getStartIndex() + count;
                if (entry.getIndex() != expected) {
                    throw new IOException("entry %d is in its place".formatted(entry.getIndex()));
                }
                sink.accept(entry);
                count++;
                end += SegmentFile.storedBytes(entry.getSerializedSize());
            }
            if (!name.isOpen() && name.getStartIndex() + count <= name.getEndIndex()) {
                requireNoRecordAt(path, end);
            }
        } catch (IOException e) {
            throw SegmentFile.unreadable(path, name.getStartIndex() + count, e);
        }
        return count;
    }

    /// A closed segment ends before its name says if the process died during a truncation. Ratis' reader also ends,
    /// without an error, at a record whose damaged length reaches beyond the file.
    private static void requireNoRecordAt(File path, long offset) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(path, "r")) {
            file.seek(offset);
            if (file.read() > 0) {
                throw new IOException("its length reaches beyond the file");
            }
        }
    }

    static long getEntrySize(LogEntryProto entry, Op op) {
        return SegmentFile.storedBytes(entry.getSerializedSize());
    }

    void verifyEntryIndex(long index) {
        Preconditions.assertSame(getEndIndex() + 1, index, "index of the appended entry");
    }

    void appendToOpenSegment(LogEntryProto entry, Op op, boolean verify) {
        Preconditions.assertTrue(open, "the segment is closed");
        verifyEntryIndex(entry.getIndex());
        Cached cached =
                new Cached(new LogRecord(LogEntryHeader.valueOf(entry)), file.add(entry), entry);
        cacheBytes.addAndGet(cached.heapBytes());
        cache.put(entry.getIndex(), cached);
        last = cached.record().getTermIndex();
    }

    void close() {
        open = false;
        if (hasEntries()) {
            file.expectName(getFile());
        }
    }

    /// Removes the entries from `index` on, and closes the segment.
    synchronized void truncate(long index) {
        Preconditions.assertTrue(containsIndex(index), "%s lacks entry %s", this, index);
        Cached cached = cache.get(index);
        long offset;
        try {
            offset = cached != null ? cached.offset() : file.offsetOf(index);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        endAt(index - 1);
        file.truncate(index, offset);
        close();
    }

    synchronized void clear() {
        endAt(startIndex - 1);
    }

    private void endAt(long index) {
        LogEntryHeader header = file.header(index);
        last = header == null ? null : header.getTermIndex();
        cache.tailMap(index, false).keySet().forEach(this::evict);
        readAhead = List.of();
    }

    @Nullable LogRecord getLogRecord(long index) {
        if (!containsIndex(index)) {
            return null;
        }
        Cached cached = cache.get(index);
        if (cached != null) {
            return cached.record();
        }
        LogEntryHeader header = file.header(index);
        // After a concurrent truncation, the header may be that of an earlier entry.
        return header != null && containsIndex(index) ? new LogRecord(header) : null;
    }

    /// Returns an entry that was appended and not yet evicted, and otherwise null.
    @Nullable LogEntryProto cached(long index) {
        Cached cached = containsIndex(index) ? cache.get(index) : null;
        return cached == null ? null : cached.entry();
    }

    @Nullable LogEntryProto getEntryFromCache(TermIndex position) {
        List<LogEntryProto> ahead = readAhead;
        long at = ahead.isEmpty() ? -1 : position.getIndex() - ahead.getFirst().getIndex();
        if (at < 0 || at >= ahead.size()) {
            return cached(position.getIndex());
        }
        if (at == ahead.size() - 1) {
            readAhead = List.of();
        }
        return ahead.get((int) at);
    }

    /// Reads an entry and a few after it. The monitor keeps a truncation from cutting those off.
    ///
    /// @return null if the entry has just left the log
    synchronized @Nullable LogEntryProto loadCache(LogRecord record) throws RaftLogIOException {
        try {
            List<LogEntryProto> entries =
                    read(record.getTermIndex().getIndex(), READ_AHEAD_ENTRIES, READ_AHEAD_BYTES);
            fileMissed = false;
            readAhead = entries.stream().skip(1).toList();
            return entries.isEmpty() ? null : entries.getFirst();
        } catch (IOException e) {
            // A snapshot may purge the segment while the apply thread is here. Ratis does not
            // notify
            // the segment of that, but it asks again only if the segment is still in the log.
            if (e instanceof FileNotFoundException && !fileMissed) {
                fileMissed = true;
                return null;
            }
            throw new RaftLogIOException("entry " + record.getTermIndex() + " cannot be read", e);
        }
    }

    /// Implements [LogReader#read].
    List<LogEntryProto> read(long first, int entriesMax, int bytesMin) throws IOException {
        long end = Math.min(getEndIndex(), first + entriesMax - 1);
        List<LogEntryProto> entries = new ArrayList<>();
        long bytes = 0;
        for (long index = first; index <= end && bytes < bytesMin; index++) {
            LogEntryProto entry = cached(index);
            if (entry == null) {
                return index == first ? file.read(first, lastWritten(end), bytesMin) : entries;
            }
            entries.add(entry);
            bytes += entry.getSerializedSize();
        }
        return entries;
    }

    /// Returns the last entry up to `end` that is certain to be in the file.
    private long lastWritten(long end) {
        Map.Entry<Long, Cached> oldest = cache.firstEntry();
        return oldest == null ? end : Math.min(end, oldest.getKey() - 1);
    }

    /// Evicts the oldest entries until the others take no more than `keptBytes` of heap.
    ///
    /// @param written the last entry that may be evicted, which must be in the file
    void evictUpTo(long written, long keptBytes) {
        while (cacheBytes.get() > keptBytes) {
            Map.Entry<Long, Cached> oldest = cache.firstEntry();
            if (oldest == null || oldest.getKey() > written) {
                return;
            }
            evict(oldest.getKey());
        }
    }

    private void evict(Long index) {
        Cached evicted = cache.remove(index);
        if (evicted != null) {
            cacheBytes.addAndGet(-evicted.heapBytes());
        }
    }

    /// Evicts all entries. Ratis calls this only once the file is complete.
    void evictCache() {
        evictUpTo(getEndIndex(), 0);
    }

    boolean hasCache() {
        return !cache.isEmpty();
    }

    long getTotalCacheSize() {
        return cacheBytes.get();
    }

    long getTotalFileSize() {
        return file.bytes();
    }

    File getFile() {
        return LogSegmentStartEnd.valueOf(startIndex, getEndIndex(), open).getFile(storage);
    }

    boolean isOpen() {
        return open;
    }

    long getStartIndex() {
        return startIndex;
    }

    long getEndIndex() {
        TermIndex end = last;
        return end == null ? startIndex - 1 : end.getIndex();
    }

    @Nullable TermIndex getLastTermIndex() {
        return last;
    }

    int numOfEntries() {
        return Math.toIntExact(getEndIndex() - startIndex + 1);
    }

    boolean hasEntries() {
        return last != null;
    }

    boolean containsIndex(long index) {
        return compareWith(index) == 0;
    }

    private int compareWith(long index) {
        if (getEndIndex() < index) {
            return -1;
        }
        return startIndex > index ? 1 : 0;
    }

    @Override
    public String toString() {
        return open ? "log_inprogress_" + startIndex : "log_" + startIndex + "-" + getEndIndex();
    }
}
