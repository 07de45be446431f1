package io.lattice.cp.cache;

import java.time.Duration;

/// The age limits that determine the [CacheState] of a node's cached manifest (the cluster's
/// tenants and Raft groups). The age is the time since the control plane last confirmed the
/// manifest.
///
/// @param ttl the age up to which the manifest is fresh; positive
/// @param grace how far the age may exceed the TTL before the manifest is stale
public record CacheLimits(Duration ttl, Duration grace) {
    public CacheLimits {
        if (ttl.isNegative() || ttl.isZero() || grace.isNegative()) {
            throw new IllegalArgumentException(
                    "invalid cache TTL "
                            + ttl
                            + " or grace period "
                            + grace
                            + ": expected a positive TTL and a grace period of 0 or more");
        }
    }

    /// Returns the state of a manifest of the given age. An age exactly at a limit gets the fresher
    /// state.
    ///
    /// @param ageNanos the time since the control plane last confirmed the manifest
    public CacheState state(long ageNanos) {
        // This is on the request path, so check the common case first and without allocating.
        if (ageNanos <= ttl.toNanos()) {
            return CacheState.FRESH;
        }
        long usable = ttl.plus(grace).toNanos();
        if (ageNanos <= usable) {
            return CacheState.CACHED;
        }
        return ageNanos <= 2 * usable ? CacheState.STALE : CacheState.EXPIRED;
    }

    /// Returns the greatest age at which a manifest is not expired.
    public Duration expiry() {
        return ttl.plus(grace).multipliedBy(2);
    }
}
