package io.lattice.raft.write;

import io.lattice.raft.peer.RecentMinimum;
import java.util.concurrent.TimeUnit;

/// Decides whether a busy node's batch may start while earlier ones are in flight. A batch is a log entry, a forwarded
/// proposal or a round of reads. A further batch costs CPU
/// time, so batches overlap only where they spend their time waiting for the network or a disk.
///
/// A follower stores one request with entries at a time. Entries that start faster than it stores
/// them would only queue up there. The leader therefore spaces its entries by the time that an
/// entry takes apart from the round trip, and does not overlap them for near followers.
///
/// A follower's proposals are merged by the leader, so they need no such spacing. They overlap if
/// even the fastest recent proposal was slow, which busy processors alone rarely cause.
///
/// Not thread-safe: the owner must synchronize access.
public final class Overlap {
    /// The wait of a batch that must not start before an earlier one has ended.
    public static final long NEVER = Long.MAX_VALUE;

    /// The most batches in flight that are spaced.
    static final int BATCHES_MAX = 8;

    /// The most batches in flight that were sent at once.
    static final int PROMPT_BATCHES_MAX = 24;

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

    /// Returns whether members at this round-trip time are far enough for batches to overlap.
    public static boolean isFar(long roundTripNanos) {
        return roundTripNanos >= FAR_NANOS;
    }

    /// Returns whether another batch may join those in flight.
    ///
    /// @param spacing the least time between the starts of two batches, or [#NEVER]
    static boolean hasRoom(long spacing, int batches, long bytes) {
        return spacing != NEVER
                && batches < (spacing == 0 ? PROMPT_BATCHES_MAX : BATCHES_MAX)
                && bytes < BYTES_MAX;
    }

    /// Records how long a batch took from its start until it was done.
    public void ended(long nanos) {
        averageNanos =
                averageNanos == 0 ? nanos : averageNanos + (nanos - averageNanos) / SMOOTHING;
        fastest.add(nanos);
    }

    long averageNanos() {
        return averageNanos;
    }

    /// Returns how many of the requests in flight occupy a processor or a disk, on average. The others are travelling.
    int notTravelling(int inFlight, long roundTripNanos) {
        return isFar(roundTripNanos) && averageNanos > 0
                ? (int) (inFlight * Math.max(0, averageNanos - roundTripNanos) / averageNanos)
                : inFlight;
    }

    /// Returns how many further batches may be in flight because they travel. That is three times the number that the network
    /// holds if each batch follows the last as soon as the members can take it. It falls while the members are slow.
    long roomToTravel(long roundTripNanos) {
        return isFar(roundTripNanos)
                ? 3 * roundTripNanos / Math.max(1, averageNanos - roundTripNanos)
                : 0;
    }

    /// Returns the least time between the starts of two entries or two rounds of reads, or [#NEVER].
    public long spacing(long roundTripNanos) {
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
    public static long nanosToWait(long spacing, long beganNanos, long nowNanos) {
        return spacing == NEVER ? NEVER : Math.max(0, beganNanos + spacing - nowNanos);
    }
}
