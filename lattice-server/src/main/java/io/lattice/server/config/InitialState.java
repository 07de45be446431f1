package io.lattice.server.config;

/// What a node that has no data yet is to do.
public enum InitialState {
    /// Found a cluster with its peers, unless there is one.
    NEW,
    /// Join the cluster that its peers have.
    EXISTING
}
