package io.lattice.statemachine.storage;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.rocksdb.LiveFileMetaData;

/// Estimates the disk space that a manual compaction of a key range needs. The compaction writes
/// all that it keeps a second time, and checkpoints retain the former tables until it has ended.
final class ReclaimEstimate {
    /// What a table adds to each record, generously: its sequence number, lengths, index and filter.
    private static final int RECORD_OVERHEAD_BYTES = 32;

    /// A tombstone is rewritten until it reaches the last level.
    private static final int TOMBSTONE_BYTES = 64;

    private ReclaimEstimate() {}

    /// Returns an upper bound of the bytes that are needed. If the size of the tables does not fit
    /// into `room`, it reads the records, because a full disk may hold mostly garbage.
    static long bytes(RocksStore store, byte[] lower, byte[] upper, long room) {
        List<LiveFileMetaData> tables =
                store.liveTables().stream()
                        .filter(table -> Arrays.compareUnsigned(table.smallestKey(), upper) <= 0)
                        .filter(table -> Arrays.compareUnsigned(table.largestKey(), lower) >= 0)
                        .toList();
        long all = tables.stream().mapToLong(LiveFileMetaData::size).sum();
        long passing = passingBytes(tables);
        if (all + passing <= room) {
            return all + passing;
        }
        long tombstones = tables.stream().mapToLong(LiveFileMetaData::numDeletions).sum();
        long kept = all + tombstones * TOMBSTONE_BYTES;
        for (Family family : Family.values()) {
            kept +=
                    recordBytes(store, family, lower, upper, room)
                            - store.tableBytes(family, lower, upper);
        }
        kept = Math.min(kept, all);
        return kept + Math.min(kept, passing);
    }

    /// Returns the most bytes above the last level of one family. They are written once more on their
    /// way down, while the result of the step before still exists.
    private static long passingBytes(List<LiveFileMetaData> tables) {
        long most = 0;
        for (Family family : Family.values()) {
            byte[] name = family.familyName().getBytes(StandardCharsets.UTF_8);
            List<LiveFileMetaData> own =
                    tables.stream()
                            .filter(table -> Arrays.equals(table.columnFamilyName(), name))
                            .toList();
            int last = own.stream().mapToInt(LiveFileMetaData::level).max().orElse(0);
            most =
                    Math.max(
                            most,
                            own.stream()
                                    .filter(table -> table.level() == 0 || table.level() < last)
                                    .mapToLong(LiveFileMetaData::size)
                                    .sum());
        }
        return most;
    }

    /// Returns the uncompressed size of a family's records. The size of their tables is returned
    /// if it is smaller, or as soon as the records exceed the limit.
    private static long recordBytes(
            RocksStore store, Family family, byte[] lower, byte[] upper, long limit) {
        long tableBytes = store.tableBytes(family, lower, upper);
        long bytes = 0;
        try (Cursor records = store.passingCursor(family, lower, upper)) {
            for (; records.valid(); records.next()) {
                bytes += records.key().length + records.valueLength() + RECORD_OVERHEAD_BYTES;
                if (bytes > limit) {
                    return tableBytes;
                }
            }
        }
        return Math.min(bytes, tableBytes);
    }
}
