package io.lattice.raft.write;

/// Provides a monotonic clock and a timer that runs callbacks after a delay. Thread-safe.
public interface Pauses {
    /// Returns the current time in nanoseconds, like System.nanoTime.
    long nanos();

    /// Runs `callback` once after `nanos` nanoseconds, on another thread. The callback must not
    /// block.
    void later(long nanos, Runnable callback);
}
