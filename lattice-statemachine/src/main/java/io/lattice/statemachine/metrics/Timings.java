package io.lattice.statemachine.metrics;

import java.time.Duration;

/// The durations of one kind of operation, kept apart for successes and failures. Thread-safe.
public final class Timings {
    /// The time that range requests spent reading the store.
    public static final Timings RANGES = ofStore();

    private final ExponentialHistogram successes;
    private final ExponentialHistogram failures;

    private Timings(Duration firstBound, int bounds) {
        this.successes = new ExponentialHistogram(firstBound, bounds);
        this.failures = new ExponentialHistogram(firstBound, bounds);
    }

    /// Creates timings with etcd's buckets for whole requests.
    public static Timings ofRequests() {
        return new Timings(Duration.ofMillis(1), 14);
    }

    /// Creates timings with etcd's buckets for operations on the store.
    static Timings ofStore() {
        return new Timings(Duration.ofNanos(100_000), 20);
    }

    /// Returns the histogram of the successes or of the failures.
    public ExponentialHistogram of(boolean success) {
        return success ? successes : failures;
    }
}
