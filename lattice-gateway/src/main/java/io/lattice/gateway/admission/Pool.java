package io.lattice.gateway.admission;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntToLongFunction;

/// Divides one of a node's resource limits (a [Limit], such as the number of watchers) among the
/// node's tenants.
///
/// Half of the limit is reserved for the tenants in equal parts, and they share the other half. A
/// tenant can therefore always use its reserve, whatever the others hold, and a node's only tenant
/// can use the whole limit. The exception is a tenant for which a lower limit of its own is
/// configured, which the tenant's [Share] enforces too. A tenant below its reserve is admitted even
/// if the requested amount takes it past the reserve. Otherwise a reserve smaller than one request
/// would be useless.
///
/// Thread-safe and lock-free. Two callers that race for the last unit may both be refused.
public final class Pool {
    private final Limit limit;
    private final Capacity capacity;
    private final Capacity.Bound bound;

    /// The shares that count: those of the tenants, and others until they are unused.
    private final Map<Integer, Share> shares = new ConcurrentHashMap<>();

    /// Lets a tenant that returns get the share to which its earlier calls still refer.
    private final PerKeyspace<Share> referred =
            new PerKeyspace<>(keyspace -> new Share(this, keyspace));

    private volatile long reserve;
    private volatile long shared;
    private volatile IntToLongFunction stored = _ -> 0;

    /// Creates a pool that is undivided until [#divide] names the tenants.
    public Pool(Limit limit, Capacity capacity) {
        this.limit = limit;
        this.capacity = capacity;
        this.bound = capacity.ofNode(limit);
        divide(Map.of());
    }

    /// Divides the pool among these tenants. Amounts that they already hold stay counted.
    ///
    /// @param tenants the tenants' names by keyspace (a tenant's numeric key prefix)
    public void divide(Map<Integer, String> tenants) {
        int count = Math.max(1, tenants.size());
        long each = Math.max(1, bound.value() / 2 / count);
        reserve = each;
        shared = Math.max(bound.value() / 2, bound.value() - each * count);
        shares.entrySet()
                .removeIf(entry ->
                        !tenants.containsKey(entry.getKey()) && entry.getValue().used() <= 0);
        tenants.forEach((keyspace, name) -> of(keyspace).boundBy(capacity.ofTenant(limit, name)));
    }

    /// Makes the pool also count resources in the replicated state, such as leases. Callers then
    /// take an amount only while the command that creates the resource is in flight.
    ///
    /// @param amounts returns the amount of a keyspace; must be quick and thread-safe
    public void countStored(IntToLongFunction amounts) {
        stored = amounts;
    }

    /// Returns the share of the tenant with this keyspace.
    public Share of(int keyspace) {
        Share share = shares.get(keyspace);
        return share != null ? share : shares.computeIfAbsent(keyspace, referred::of);
    }

    /// Returns the bound for all tenants together.
    public Capacity.Bound bound() {
        return bound;
    }

    Limit limit() {
        return limit;
    }

    long reserve() {
        return reserve;
    }

    long shared() {
        return shared;
    }

    long stored(int keyspace) {
        return stored.applyAsLong(keyspace);
    }

    /// Returns how much the tenants hold beyond their reserves.
    long borrowed() {
        long each = reserve;
        long sum = 0;
        for (Share share : shares.values()) {
            sum += Math.max(0, share.used() - each);
        }
        return sum;
    }
}
