package io.lattice.gateway.inspect;

import java.util.concurrent.TimeUnit;

/// Times the reading of one page, and offers the processor to other threads meanwhile. The kernel
/// may otherwise let a thread that serves a client wait for the next timer tick, which is often 4 ms
/// away. One thread owns an instance.
final class PageClock {
    private static final long READ_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long TURN_NANOS_MIN = TimeUnit.MICROSECONDS.toNanos(100);

    private final long began = System.nanoTime();
    private long turnEnds = began + TURN_NANOS_MIN;

    /// Returns whether the time for reading is over. The scan calls this before each step.
    @SuppressWarnings("ThreadPriorityCheck") // Only latency depends on the yield.
    boolean isLate() {
        long now = System.nanoTime();
        if (now - turnEnds >= 0) {
            Thread.yield();
            long back = System.nanoTime();
            // A turn is as long as the pause before it, so that a busy node cannot starve the scan.
            turnEnds = back + Math.max(TURN_NANOS_MIN, back - now);
        }
        return now - began >= READ_NANOS_MAX;
    }
}
