package io.lattice.cp.agent;

import io.lattice.cp.cache.CacheLimits;
import io.lattice.cp.cache.CacheState;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.manifest.Manifest;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Holds a node's current manifest (the cluster's tenants and Raft groups) and the time when the
/// control plane last confirmed it. The time since then determines the manifest's [CacheState]. One
/// thread writes, and any thread may read.
final class ManifestCache {
    private final CacheLimits limits;
    private final LongSupplier nanos;
    private final long startNanos;
    private volatile Held held;

    /// A snapshot of the cache.
    ///
    /// @param documents the manifest's source documents, or null if there is no manifest yet
    /// @param confirmedNanos the confirmation time on the cache's clock; meaningless without a
    ///     manifest
    record Held(Manifest manifest, @Nullable ManifestDocuments documents, long confirmedNanos) {}

    /// Creates an empty cache.
    ///
    /// @param nanos a monotonic clock, such as System.nanoTime
    ManifestCache(CacheLimits limits, LongSupplier nanos) {
        this.limits = limits;
        this.nanos = nanos;
        this.startNanos = nanos.getAsLong();
        this.held = new Held(Manifest.EMPTY, null, startNanos);
    }

    /// Installs a manifest or confirms the current one. The confirmation time never moves
    /// backwards.
    void confirm(Manifest manifest, ManifestDocuments documents, long confirmedNanos) {
        Held before = held;
        boolean later = before.documents() == null || confirmedNanos - before.confirmedNanos() > 0;
        held = new Held(manifest, documents, later ? confirmedNanos : before.confirmedNanos());
    }

    Held held() {
        return held;
    }

    CacheState state() {
        Held now = held;
        return now.documents() == null
                ? CacheState.EXPIRED
                : limits.state(nanos.getAsLong() - now.confirmedNanos());
    }

    /// Returns the time since the last confirmation, or since the node started if there is no
    /// manifest.
    Duration age() {
        return Duration.ofNanos(Math.max(0, nanos.getAsLong() - held.confirmedNanos()));
    }
}
