package io.lattice.it.failover;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Records the writes and reads that clients performed in one round of a failover test.
/// Thread-safe.
final class History {
    private final List<Write> writes = new ArrayList<>();
    private final List<RegisterRead> reads = new ArrayList<>();
    private final Map<String, Long> acknowledgedByNode = new HashMap<>();
    private long acknowledged;
    private long failedReads;
    private long end = Long.MAX_VALUE;

    /// Records a write.
    ///
    /// @param node the node that the write went to
    synchronized void add(String node, Write write) {
        writes.add(write);
        if (write.isAcknowledged()) {
            acknowledged++;
            acknowledgedByNode.merge(node, 1L, Long::sum);
        }
    }

    synchronized void add(RegisterRead read) {
        reads.add(read);
    }

    synchronized void readFailed() {
        failedReads++;
    }

    synchronized List<Write> writes() {
        return List.copyOf(writes);
    }

    synchronized List<RegisterRead> reads() {
        return List.copyOf(reads);
    }

    synchronized long failedReads() {
        return failedReads;
    }

    synchronized long acknowledged() {
        return acknowledged;
    }

    /// Returns the number of writes acknowledged through one node.
    synchronized long acknowledged(String node) {
        return acknowledgedByNode.getOrDefault(node, 0L);
    }

    synchronized long count(Write.Outcome outcome) {
        return writes.stream().filter(write -> write.outcome() == outcome).count();
    }

    /// Marks the time after which no client starts an operation.
    synchronized void end() {
        end = System.nanoTime();
    }

    /// Returns the longest time, in nanoseconds, between two successive acknowledgements to any
    /// client while the clients were writing.
    synchronized long longestGapNanos() {
        long[] times =
                writes.stream()
                        .filter(Write::isAcknowledged)
                        .mapToLong(Write::end)
                        .filter(time -> time <= end)
                        .sorted()
                        .toArray();
        long longest = 0;
        for (int i = 1; i < times.length; i++) {
            longest = Math.max(longest, times[i] - times[i - 1]);
        }
        return longest;
    }
}
