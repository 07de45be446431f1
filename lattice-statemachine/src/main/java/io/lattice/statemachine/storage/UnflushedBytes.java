package io.lattice.statemachine.storage;

import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Counts the bytes that each keyspace has in the memtables. RocksDB's own estimate uses the average
/// size of all entries, and so would charge one tenant for another's large values.
///
/// All families switch to new memtables together, and each applied batch writes to [Family#META]. A
/// switch has therefore happened if that family's active memtable has fewer entries than were counted.
///
/// Thread-safe.
final class UnflushedBytes {
    /// The bytes by which a short entry shrinks in a table, where key prefixes are shared and the
    /// zeros of headers are compressed.
    private static final int SHRINKAGE_BYTES = 22;

    private static final int FAMILIES = Family.values().length;

    private final LongSupplier activeMetaEntries;
    private final BooleanSupplier flushing;

    /// The bytes of each family by keyspace, for the active memtables and for those before them.
    private Map<Integer, long[]> active = new HashMap<>();

    private Map<Integer, long[]> previous = Map.of();
    private long countedMetaEntries;

    UnflushedBytes(LongSupplier activeMetaEntries, BooleanSupplier flushing) {
        this.activeMetaEntries = activeMetaEntries;
        this.flushing = flushing;
    }

    /// Counts a batch that has just been written.
    synchronized void add(WriteBuffer batch) {
        int metaEntries = batch.count(Family.META);
        if (activeMetaEntries.getAsLong() < countedMetaEntries + metaEntries) {
            previous = active;
            active = new HashMap<>();
            countedMetaEntries = 0;
        }
        countedMetaEntries += metaEntries;
        batch.addSizes(
                keyspace -> active.computeIfAbsent(keyspace, _ -> new long[FAMILIES]),
                SHRINKAGE_BYTES);
    }

    /// Returns the bytes of each family, by its slot.
    ///
    /// @param keyspace null for all keyspaces together
    synchronized long[] of(@Nullable Integer keyspace) {
        long[] sum = new long[FAMILIES];
        boolean switched = activeMetaEntries.getAsLong() < countedMetaEntries;
        if (!switched) {
            addTo(sum, active, keyspace);
        }
        if (flushing.getAsBoolean()) {
            addTo(sum, switched ? active : previous, keyspace);
        }
        return sum;
    }

    private static void addTo(
            long[] sum, Map<Integer, long[]> counted, @Nullable Integer keyspace) {
        Collection<long[]> selected =
                keyspace == null
                        ? counted.values()
                        : List.of(counted.getOrDefault(keyspace, new long[FAMILIES]));
        for (long[] bytes : selected) {
            Arrays.setAll(sum, slot -> sum[slot] + Math.max(0, bytes[slot]));
        }
    }
}
