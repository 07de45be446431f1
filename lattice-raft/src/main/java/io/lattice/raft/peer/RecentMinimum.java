package io.lattice.raft.peer;

/// The least of the recent measurements of a duration. Delays only add to a measurement, so the
/// least one shows what the network and the disks need.
///
/// One thread at a time may add measurements. Any thread may read the result.
public final class RecentMinimum {
    private final int window;
    private int count;
    private long current = Long.MAX_VALUE;
    private volatile long result;

    /// Creates a minimum that covers at least one window of measurements, and at most two.
    public RecentMinimum(int window) {
        this.window = window;
    }

    public void add(long nanos) {
        current = Math.min(current, nanos);
        if (++count == window) {
            result = current;
            current = Long.MAX_VALUE;
            count = 0;
        } else if (nanos < result) {
            result = nanos;
        }
    }

    /// Returns the minimum, or 0 until the first window is complete.
    public long get() {
        return result;
    }
}
