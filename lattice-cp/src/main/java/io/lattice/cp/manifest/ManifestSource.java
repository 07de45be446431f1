package io.lattice.cp.manifest;

import io.lattice.cp.cache.CacheState;
import java.time.Duration;

/// Supplies a node's current manifest (the cluster's tenants and Raft groups) and reports its
/// freshness.
@FunctionalInterface
public interface ManifestSource {
    /// Returns the latest known manifest, or [Manifest#EMPTY] if there is none yet. Never blocks,
    /// and any thread may call it.
    Manifest current();

    /// Returns the manifest's freshness. Never blocks, and any thread may call it, even for every
    /// request. A source without a control plane is always fresh.
    default CacheState state() {
        return CacheState.FRESH;
    }

    /// Returns the time since the control plane last confirmed the manifest.
    default Duration age() {
        return Duration.ZERO;
    }
}
