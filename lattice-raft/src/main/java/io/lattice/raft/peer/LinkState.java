package io.lattice.raft.peer;

/// The last thing that the peer channel has learnt about its connection to another node.
public enum LinkState {
    /// The node has responded, and the connection has not broken since.
    OPEN,

    /// The connection is open, but responses may be waiting behind a large request.
    TRANSFERRING,

    /// The connection has broken, or was never made.
    CLOSED,

    /// The node's host has refused the last attempt to connect.
    REFUSED
}
