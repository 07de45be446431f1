package io.lattice.gateway.admission;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/// Holds a node's resource pools: one [Pool] for each [Limit], which divides that limit among the
/// tenants. All Raft groups on the node use the same pools. Thread-safe.
public final class Pools {
    private final Map<Limit, Pool> pools = new EnumMap<>(Limit.class);
    private final Capacity capacity;

    /// Creates pools that are undivided until [#divide] names the tenants.
    public Pools(Capacity capacity) {
        this.capacity = capacity;
        for (Limit limit : Limit.values()) {
            pools.put(limit, new Pool(limit, capacity));
        }
    }

    /// Returns the configured limits.
    public Capacity capacity() {
        return capacity;
    }

    /// Returns the pool of a limit.
    public Pool of(Limit limit) {
        return Objects.requireNonNull(pools.get(limit));
    }

    /// Divides all pools among the tenants that the node serves.
    public synchronized void divide(List<Tenant> tenants) {
        Map<Integer, String> names =
                tenants.stream().collect(Collectors.toMap(Tenant::keyspace, Tenant::name));
        pools.values().forEach(pool -> pool.divide(names));
    }
}
