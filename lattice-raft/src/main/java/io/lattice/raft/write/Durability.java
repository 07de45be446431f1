package io.lattice.raft.write;

/// When callers are told that a write is done. The node that they have asked decides it, and its entry says what the others have to do.
public enum Durability {
    /// When a majority of the voters have it on disk.
    QUORUM,
    /// When all voters have it on disk.
    SYNC,
    /// When a majority of the voters have it in memory, if they may go by that mode too; else on disk.
    ASYNC
}
