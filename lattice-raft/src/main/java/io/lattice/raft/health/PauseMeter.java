package io.lattice.raft.health;

/// Estimates the share of time in which this process does not run, from how late a sleeping thread
/// wakes up. Not thread-safe.
final class PauseMeter {
    /// No delay counts for more, so that a single long pause proves nothing about anybody's health.
    private static final long DELAY_MS_MAX = 250;

    /// Any busy machine wakes a thread this late.
    private static final long USUAL_DELAY_MS = 20;

    private static final double AVERAGING_MS = 1_000;

    private double share;

    /// Records a sleep, and returns how much of it counts as elapsed time.
    long observe(long plannedMs, long sleptMs) {
        long elapsedMs = Math.clamp(sleptMs, 1, plannedMs + DELAY_MS_MAX);
        long delayMs = elapsedMs - plannedMs;
        double paused = delayMs < USUAL_DELAY_MS ? 0 : (double) delayMs / (double) elapsedMs;
        share += (paused - share) * (1 - Math.exp((double) -elapsedMs / AVERAGING_MS));
        return elapsedMs;
    }

    int percent() {
        return (int) (100 * share);
    }
}
