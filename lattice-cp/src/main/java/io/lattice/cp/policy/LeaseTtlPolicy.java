package io.lattice.cp.policy;

import java.time.Duration;

/// The minimum, default and maximum TTL of a tenant's leases.
///
/// @param minimum the TTL granted when a client requests less
/// @param defaultTtl the TTL granted when a client requests none; at least the minimum
/// @param maximum the longest TTL granted; at least the default
public record LeaseTtlPolicy(Duration minimum, Duration defaultTtl, Duration maximum) {
    /// The maximum if none is configured. It cuts no lease, because etcd's API refuses longer ones.
    @SuppressWarnings("CanonicalDuration") // etcd states this bound in seconds.
    public static final Duration LONGEST = Duration.ofSeconds(9_000_000_000L);

    public LeaseTtlPolicy {
        if (minimum.isNegative() || minimum.isZero()) {
            throw new IllegalArgumentException(
                    "invalid minimum TTL " + minimum + ": expected more than zero");
        }
        if (defaultTtl.compareTo(minimum) < 0) {
            throw new IllegalArgumentException(
                    "invalid default TTL " + defaultTtl + ": expected " + minimum + " or more");
        }
        if (maximum.compareTo(defaultTtl) < 0) {
            throw new IllegalArgumentException(
                    "invalid maximum TTL " + maximum + ": expected " + defaultTtl + " or more");
        }
    }

    /// Returns the TTL to grant for a request.
    ///
    /// @param seconds the requested TTL; zero or less selects the default
    /// @return the TTL in seconds
    public long grant(long seconds) {
        return seconds <= 0
                ? defaultTtl.toSeconds()
                : Math.clamp(seconds, minimum.toSeconds(), maximum.toSeconds());
    }
}
