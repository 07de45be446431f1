package io.lattice.raft.leader;

/// Measures how long an activity with pending work has made no progress. The [Watchdog] uses it to
/// detect that fsyncs, the applying of entries or a follower are stuck. The duration returns to
/// zero when the activity progresses or has no work. Not thread-safe.
final class Stall {
    private long position = -1;
    private long nanos;

    /// Records one observation.
    ///
    /// @param now the activity's current position
    /// @param idle whether the activity has nothing to do
    /// @param elapsedNanos the time since the previous observation
    /// @return the nanoseconds without progress
    long observe(long now, boolean idle, long elapsedNanos) {
        if (idle || now != position) {
            position = now;
            nanos = 0;
        } else {
            nanos += elapsedNanos;
        }
        return nanos;
    }
}
