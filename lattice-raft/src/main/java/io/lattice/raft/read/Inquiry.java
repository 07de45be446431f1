package io.lattice.raft.read;

/// The messages by which one [ReadRound] finds its read index. A response reaches only the inquiry that has requested it, so an
/// old response never confirms a later round. Thread-safe.
interface Inquiry {
    /// Sends the first requests.
    void begin();

    /// Asks further members if the first are slow. Called every few milliseconds.
    void tick(long nowNanos);

    /// Returns whether the inquiry can no longer succeed.
    boolean isOver();
}
