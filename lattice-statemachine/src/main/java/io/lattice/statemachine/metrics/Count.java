package io.lattice.statemachine.metrics;

import java.util.concurrent.atomic.LongAdder;

/// The events that this process has counted since it started. Counting costs one addition on a
/// striped counter. Thread-safe.
@SuppressWarnings("ImmutableEnumChecker") // Each constant is a counter of the process.
public enum Count {
    LEASES_GRANTED,
    /// Leases that this node renewed, as the leader or as a distant follower.
    LEASES_RENEWED,
    /// Leases that ended, whether a client revoked them or they expired.
    LEASES_REVOKED,
    LEASES_EXPIRED,
    /// Requests for a lease whose TTL this node cut to the tenant's maximum.
    LEASES_CUT,
    /// Superseded records and tombstones that compactions deleted.
    RECORDS_COMPACTED,
    /// Events sent to watchers. An event counts once for each watcher.
    WATCH_EVENTS,
    /// Bytes of the committed entries that were appended to the Raft log.
    LOG_BYTES,
    /// Bytes of the keys and values of the applied puts.
    PUT_BYTES,
    STORE_SNAPSHOTS_OPENED,
    STORE_SNAPSHOTS_FREED,
    /// Damaged stores that were replaced.
    STORE_REPAIRS,

    SLOW_APPLIES,
    SLOW_READ_INDEXES,
    FAILED_READ_INDEXES,
    FAILED_HEARTBEATS;

    private final LongAdder sum = new LongAdder();

    public void increment() {
        sum.increment();
    }

    public void add(long amount) {
        sum.add(amount);
    }

    public long sum() {
        return sum.sum();
    }
}
