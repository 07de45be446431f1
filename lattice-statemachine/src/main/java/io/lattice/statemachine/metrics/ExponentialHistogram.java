package io.lattice.statemachine.metrics;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.DoubleAdder;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;

/// A histogram of durations whose bounds double, as most of etcd's do. Recording costs two
/// additions on striped counters. Thread-safe.
public final class ExponentialHistogram {
    /// The TTLs of the granted leases.
    public static final ExponentialHistogram LEASE_TTLS =
            new ExponentialHistogram(Duration.ofSeconds(1), 24);

    /// The times to write one entry to a Raft log, without the flush that may follow.
    public static final ExponentialHistogram LOG_WRITES =
            new ExponentialHistogram(Duration.ofMillis(1), 14);

    private final long firstBoundNanos;
    private final LongAdder[] counts;

    /// Two of the longest TTLs would overflow a long.
    private final DoubleAdder sumNanos = new DoubleAdder();

    ExponentialHistogram(Duration firstBound, int bounds) {
        this.firstBoundNanos = firstBound.toNanos();
        this.counts = new LongAdder[bounds + 1];
        Arrays.setAll(counts, _ -> new LongAdder());
    }

    /// Counts one duration.
    public void record(long nanos) {
        int bucket = 0;
        while (bucket < counts.length - 1 && nanos > (firstBoundNanos << bucket)) {
            bucket++;
        }
        counts[bucket].increment();
        sumNanos.add((double) nanos);
    }

    /// Returns the upper bounds of all buckets except the last, which is unbounded.
    public List<Double> boundsSeconds() {
        return IntStream.range(0, counts.length - 1)
                .mapToObj(bucket -> (firstBoundNanos << bucket) / 1e9)
                .toList();
    }

    /// Returns the number of durations up to each bound, followed by the number of all durations.
    public List<Long> cumulative() {
        List<Long> cumulative = new ArrayList<>();
        long total = 0;
        for (LongAdder count : counts) {
            total += count.sum();
            cumulative.add(total);
        }
        return cumulative;
    }

    public double sumSeconds() {
        return sumNanos.sum() / 1e9;
    }
}
