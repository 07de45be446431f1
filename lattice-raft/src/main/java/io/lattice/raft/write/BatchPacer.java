package io.lattice.raft.write;

/// Decides how long a batch of waiting requests should wait for more, so that it is worth the fixed
/// cost of sending a batch. Writes use it for log entries, and linearizable reads use it for read
/// index rounds. Under load, both have one batch in flight at a time, so a request that misses a batch
/// waits for the next.
///
/// It is designed for closed-loop clients, which send their next request when they receive a
/// response. Of a hundred such clients, the first returns immediately and the last a little later.
/// A batch sent for the first client alone makes the other ninety-nine wait for its whole round
/// trip, and costs as much CPU as a batch for all.
///
/// A batch therefore waits until it is about as large as the largest recent batch, but only for as
/// long as that many clients need to return: about 0.1 ms each, counted from the completion of the
/// previous batch. A single client does not wait, unless recent batches were larger, and no wait
/// exceeds a limit. Clients may split into two groups that take turns, each filling a batch while the
/// other's is in flight. To merge such groups, every ninth batch waits even if it has reached the
/// target size.
///
/// Not thread-safe: the owner must synchronize access.
public final class BatchPacer {
    /// The approximate cost of one request on all machines involved, including client and network.
    /// The next request cannot be expected sooner.
    private static final long NANOS_PER_ITEM = 100_000;

    /// The number of batches after which one batch waits for more than the target size.
    private static final int PROBE_INTERVAL = 8;

    /// The target size shrinks by one part in this many with each batch that does not reach it.
    private static final int DECAY = 16;

    private final long nanosMax;
    private int target;
    private int sinceProbe;
    private long endedNanos;

    /// Creates a pacer whose batches wait no longer than the given time.
    public BatchPacer(long nanosMax) {
        this.nanosMax = nanosMax;
        this.endedNanos = System.nanoTime() - nanosMax;
    }

    /// Returns the size at which a batch is sent immediately.
    int target() {
        return sinceProbe == PROBE_INTERVAL ? Integer.MAX_VALUE : target;
    }

    /// Returns how many more nanoseconds a batch of `waiting` requests should wait for further
    /// requests; 0 if it should be sent immediately.
    public long nanosToWait(int waiting, long nowNanos) {
        if (waiting >= target()) {
            return 0;
        }
        long patience = Math.min(nanosMax, (target - 1) * NANOS_PER_ITEM);
        return Math.max(0, endedNanos + patience - nowNanos);
    }

    /// Records that a batch was sent.
    public void began(int size) {
        sinceProbe = sinceProbe == PROBE_INTERVAL ? 0 : sinceProbe + 1;
        target = Math.max(size, target - Math.ceilDiv(target, DECAY));
    }

    /// Records that the batch has completed, so its clients may send their next requests.
    public void ended(long nowNanos) {
        endedNanos = nowNanos;
    }
}
