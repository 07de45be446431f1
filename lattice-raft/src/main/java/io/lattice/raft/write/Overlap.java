package io.lattice.raft.write;

import java.util.concurrent.TimeUnit;

/// Decides whether a busy node's batch may start while earlier ones are in flight. A further batch costs CPU
/// time, so batches overlap only where they spend their time waiting for the network or a disk.
///
/// A follower stores one request with entries at a time. Entries that start faster than it stores
/// them would only queue up there. The leader therefore spaces its entries by the time that an
/// entry takes apart from the round trip, and does not overlap them for near followers.
///
/// A follower's proposals are merged by the leader, so they need no such spacing. They overlap if
/// even the fastest recent proposal was slow, which busy processors alone rarely cause.
///
/// Not thread-safe: guarded by the proposer's lock.
final class Overlap {
    /// The wait of a batch that must not start before an earlier one has ended.
    static final long NEVER = Long.MAX_VALUE;

    static final int BATCHES_MAX = 8;

    /// How soon a batch asks again while another thread is still sending the previous one.
    static final long SENDING_NANOS = TimeUnit.MICROSECONDS.toNanos(200);

    /// With this much data in flight, the time is not spent waiting, and memory has to stay
    /// bounded.
    static final int BYTES_MAX = 256 << 10;

    private static final long FAR_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(4);

    /// The weight of the newest batch in the average is one in this many.
    private static final int SMOOTHING = 8;

    private final RecentMinimum fastest = new RecentMinimum(256);
    private long averageNanos;

    /// Returns whether followers at this round-trip time are far enough for entries to overlap.
    static boolean isFar(long roundTripNanos) {
        return roundTripNanos >= FAR_NANOS;
    }

    /// Returns whether another batch may join those in flight.
    static boolean hasRoom(int batches, long bytes) {
        return batches < BATCHES_MAX && bytes < BYTES_MAX;
    }

    /// Records how long a batch took from its start until it was applied.
    void ended(long nanos) {
        averageNanos =
                averageNanos == 0 ? nanos : averageNanos + (nanos - averageNanos) / SMOOTHING;
        fastest.add(nanos);
    }

    /// Returns the least time between the starts of two entries, or [#NEVER].
    long entrySpacing(long roundTripNanos) {
        return isFar(roundTripNanos) && averageNanos > 0
                ? Math.max(averageNanos - roundTripNanos, averageNanos / BATCHES_MAX)
                : NEVER;
    }

    /// Returns the least time between the starts of two forwarded proposals, or [#NEVER].
    long proposalSpacing() {
        return fastest.get() >= SLOW_NANOS ? averageNanos / BATCHES_MAX : NEVER;
    }

    /// Returns how much longer a batch has to wait, or [#NEVER].
    ///
    /// @param beganNanos the start of the newest batch in flight
    static long nanosToWait(long spacing, long beganNanos, long nowNanos) {
        return spacing == NEVER ? NEVER : Math.max(0, beganNanos + spacing - nowNanos);
    }
}
