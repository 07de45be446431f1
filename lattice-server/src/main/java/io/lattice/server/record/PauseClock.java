package io.lattice.server.record;

import io.lattice.proto.inspect.WorkTimes;
import io.lattice.raft.metrics.BusyTime;
import io.lattice.raft.polls.PeriodicTask;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Measures the times in which this process does not run, by how late a sleeping thread wakes up. That thread does nothing
/// else, so that no disk can delay it. It misses the part of a pause that falls into its sleep. Thread-safe.
final class PauseClock implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PauseClock.class);

    /// A busy machine wakes a thread late by less than this.
    private static final long PAUSE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(50);

    private static final Duration BUSY_SLEEP = Duration.ofMillis(100);

    /// It is no multiple of half a second, which a [PeriodicTask] would round.
    private static final Duration IDLE_SLEEP = Duration.ofMillis(1_990);

    private final BusyTime pauses = new BusyTime();
    private final PeriodicTask ticks =
            PeriodicTask.onThread(
                    Thread.ofPlatform().name("lattice-pauses").daemon(),
                    this::sleep,
                    () -> observe(System.nanoTime()),
                    e -> LOG.debug("a pause was not measured", e));

    // Guarded by this.
    private long dueNanos = System.nanoTime();
    private boolean idle;

    void start() {
        ticks.start();
    }

    private synchronized Duration sleep() {
        Duration sleep = idle ? IDLE_SLEEP : BUSY_SLEEP;
        dueNanos = System.nanoTime() + sleep.toNanos();
        return sleep;
    }

    private synchronized void observe(long nowNanos) {
        if (nowNanos - dueNanos >= PAUSE_NANOS_MIN) {
            pauses.begin(dueNanos);
            pauses.end(nowNanos);
            dueNanos = nowNanos;
            idle = false;
        }
    }

    /// Returns the pauses since the previous call.
    ///
    /// @param isIdle whether the node has no work, so that it should wake less often
    synchronized WorkTimes take(long nowNanos, boolean isIdle) {
        // After a pause, the caller may run before the clock's own thread does.
        observe(nowNanos);
        WorkTimes taken = pauses.take(nowNanos);
        idle = isIdle && taken.getCount() == 0;
        return taken;
    }

    @Override
    public void close() {
        ticks.stop();
    }
}
