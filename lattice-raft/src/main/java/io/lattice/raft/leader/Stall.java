package io.lattice.raft.leader;

/// Measures how long an activity with pending work has made no progress. Not thread-safe.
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
