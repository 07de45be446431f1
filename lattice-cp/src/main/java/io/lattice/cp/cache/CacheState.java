package io.lattice.cp.cache;

/// The freshness of a node's cached manifest (the cluster's tenants and Raft groups), which
/// determines the operations that the node may serve. Plain writes and serializable reads are
/// allowed in every state. Freshness depends on the time since the control plane last confirmed the
/// manifest ([CacheLimits]). A stale manifest rules out linearizable reads, compares and watches
/// from the current revision. An expired one also rules out lease grants and cluster
/// administration.
public enum CacheState {
    /// The control plane confirmed the manifest within the TTL.
    FRESH(0, "Fresh"),
    /// The age exceeds the TTL but not the TTL plus the grace period.
    CACHED(1, "Cached"),
    /// The age exceeds the TTL plus the grace period, but not twice that sum.
    STALE(2, "Stale"),
    /// The manifest is too old to be stale, or was never confirmed.
    EXPIRED(3, "Expired");

    private final int value;
    private final String title;

    CacheState(int value, String title) {
        this.value = value;
        this.title = title;
    }

    /// Returns the number that represents this state in metrics.
    public int value() {
        return value;
    }

    /// Returns whether linearizable reads, compares, and watches from the current revision may be
    /// served.
    public boolean allowsLinearizable() {
        return this == FRESH || this == CACHED;
    }

    /// Returns whether lease grants and cluster administration are allowed.
    public boolean allowsAdministration() {
        return this != EXPIRED;
    }

    /// Returns the state's display name, such as `Fresh`.
    @Override
    public String toString() {
        return title;
    }
}
