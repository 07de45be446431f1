package io.lattice.raft.write;

/// The clock, and a way to be called back after a pause. Thread-safe.
public interface Pauses {
    /// As System.nanoTime.
    long nanos();

    /// Runs `callback` once, on another thread, where it must not block.
    void later(long nanos, Runnable callback);
}
