package io.lattice.raft.write;

/// The durability mode, which determines when a write is acknowledged to the client. The mode of
/// the node that received the request applies. The log entry tells the other nodes whether they may
/// acknowledge it before they fsync it.
public enum Durability {
    /// Acknowledges a write when a majority of the voters have it on disk.
    QUORUM,
    /// Acknowledges a write when all voters have it on disk.
    SYNC,
    /// Acknowledges a write when a majority of the voters have it in memory. A voter that does not
    /// allow this mode itself counts only once it has the write on disk.
    ASYNC
}
