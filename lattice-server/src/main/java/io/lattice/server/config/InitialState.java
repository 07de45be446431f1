package io.lattice.server.config;

/// Determines whether a node without data bootstraps a cluster or joins one, like etcd's
/// `--initial-cluster-state`.
public enum InitialState {
    /// Bootstrap a cluster with the configured peers, once all of them have responded that they have no data.
    NEW,
    /// Join the cluster that the configured peers already form.
    EXISTING,
    /// Like [#NEW], for nodes that an orchestrator starts with one configuration as the cluster
    /// grows and shrinks. A removed node starts without its data.
    MANAGED,
    /// Like [#NEW], but a majority bootstraps without the peers that do not respond, as in etcd.
    MAJORITY
}
