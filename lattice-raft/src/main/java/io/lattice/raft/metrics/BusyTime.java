package io.lattice.raft.metrics;

import io.lattice.proto.inspect.WorkTimes;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// A clock that runs only while one thread does a kind of work. The difference between two readings says how much of a wait
/// overlapped that work. One thread at a time works, and any thread may read. Times are those of `System.nanoTime`.
public final class BusyTime {
    private static final long ORIGIN_NANOS = System.nanoTime();

    /// The lowest bit says whether work is in progress. The others hold the clock's value, minus the time since the origin
    /// while it runs. A reader therefore needs only one read.
    private volatile long state;

    private volatile long beganNanos;
    private final AtomicLong runs = new AtomicLong();
    private final AtomicLong longestNanos = new AtomicLong();

    /// Guarded by this.
    private long takenNanos;

    public void begin(long nowNanos) {
        beganNanos = nowNanos;
        state = ((nanosAt(nowNanos) - (nowNanos - ORIGIN_NANOS)) << 1) | 1;
    }

    /// Stops the clock. Does nothing unless it runs.
    public void end(long nowNanos) {
        if (isRunning()) {
            state = nanosAt(nowNanos) << 1;
            runs.incrementAndGet();
            longestNanos.accumulateAndGet(nowNanos - beganNanos, Math::max);
        }
    }

    public boolean isRunning() {
        return (state & 1) != 0;
    }

    /// Returns the time of all work so far.
    public long nanosAt(long nowNanos) {
        long read = state;
        return (read >> 1) + ((read & 1) == 0 ? 0 : nowNanos - ORIGIN_NANOS);
    }

    /// Returns the work since the previous call.
    public synchronized WorkTimes take(long nowNanos) {
        long earlier = takenNanos;
        takenNanos = Math.max(earlier, nanosAt(nowNanos));
        long longest = Math.max(longestNanos.getAndSet(0), isRunning() ? nowNanos - beganNanos : 0);
        return WorkTimes.newBuilder()
                .setCount(runs.getAndSet(0))
                .setMicros(TimeUnit.NANOSECONDS.toMicros(takenNanos - earlier))
                .setLongestMicros(TimeUnit.NANOSECONDS.toMicros(longest))
                .build();
    }
}
