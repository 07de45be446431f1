package io.lattice.raft.metrics;

import org.jspecify.annotations.Nullable;

/// Shows how long the latest fsync of one file took, and how long the current one has been in
/// flight. One thread at a time fsyncs, and any thread may read. Times are those of `System.nanoTime`.
public final class FsyncTimer {
    private final BusyTime busy = new BusyTime();
    private volatile long beganNanos;
    private volatile boolean inFlight;
    private volatile @Nullable Completed latest;

    /// An fsync that has ended.
    public record Completed(long endedNanos, long tookNanos) {}

    public void begin(long nowNanos) {
        beganNanos = nowNanos;
        inFlight = true;
        busy.begin(nowNanos);
    }

    public void end(long nowNanos) {
        latest = new Completed(nowNanos, nowNanos - beganNanos);
        inFlight = false;
        busy.end(nowNanos);
    }

    /// Returns the age of the fsync in flight, or -1 if there is none.
    public long inFlightNanos(long nowNanos) {
        return inFlight ? Math.max(0, nowNanos - beganNanos) : -1;
    }

    public @Nullable Completed latest() {
        return latest;
    }

    public BusyTime busy() {
        return busy;
    }
}
