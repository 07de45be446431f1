package io.lattice.raft.health;

import io.lattice.raft.metrics.FsyncTimer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/// Derives the speed of this node's disk from the fsyncs of its logs. A node that has nothing to
/// store uses a probe instead, but only while it or a peer is in doubt. Not thread-safe.
final class DiskMeter {
    /// The age from which a completed fsync no longer describes the disk.
    private static final long CURRENT_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    private static final long PEAK_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long PROBE_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private record Reading(long atNanos, long ms) {}

    private final FsyncTimer probe;
    private final Runnable startProbe;
    private final ArrayDeque<Reading> recent = new ArrayDeque<>();
    private long currentMs = -1;

    DiskMeter(FsyncTimer probe, Runnable startProbe) {
        this.probe = probe;
        this.startProbe = startProbe;
    }

    /// Takes a reading.
    ///
    /// @param needed whether an idle disk has to be probed
    void observe(List<FsyncTimer> logs, boolean needed, long nowNanos) {
        List<FsyncTimer> timers = new ArrayList<>(logs);
        timers.add(probe);
        currentMs = fsyncMs(timers, nowNanos);
        recent.removeIf(reading -> nowNanos - reading.atNanos() > PEAK_NANOS);
        if (currentMs >= 0) {
            recent.add(new Reading(nowNanos, currentMs));
        }
        if (needed && timers.stream().allMatch(timer -> isIdle(timer, nowNanos))) {
            startProbe.run();
        }
    }

    private static boolean isIdle(FsyncTimer timer, long nowNanos) {
        FsyncTimer.Completed latest = timer.latest();
        return timer.inFlightNanos(nowNanos) < 0
                && (latest == null || nowNanos - latest.endedNanos() >= PROBE_PAUSE_NANOS);
    }

    /// Returns the duration of the latest fsync or the age of the oldest one in flight, whichever is
    /// longer. Returns -1 if there has been no fsync lately.
    static long fsyncMs(List<FsyncTimer> timers, long nowNanos) {
        long inFlight = -1;
        long took = -1;
        long age = CURRENT_NANOS;
        for (FsyncTimer timer : timers) {
            inFlight = Math.max(inFlight, timer.inFlightNanos(nowNanos));
            FsyncTimer.Completed latest = timer.latest();
            if (latest != null && nowNanos - latest.endedNanos() < age) {
                age = nowNanos - latest.endedNanos();
                took = latest.tookNanos();
            }
        }
        long nanos = Math.max(inFlight, took);
        return nanos < 0 ? -1 : TimeUnit.NANOSECONDS.toMillis(nanos);
    }

    /// Returns the last reading, or -1 if the disk was idle.
    long currentMs() {
        return currentMs;
    }

    /// Returns the highest reading of the last second.
    OptionalLong peakMs() {
        return recent.stream().mapToLong(Reading::ms).max();
    }
}
