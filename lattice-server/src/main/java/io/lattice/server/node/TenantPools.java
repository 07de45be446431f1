package io.lattice.server.node;

import io.lattice.gateway.admission.Limit;
import io.lattice.gateway.admission.LiveTenants;
import io.lattice.gateway.admission.Pools;
import io.lattice.gateway.admission.Tenant;
import io.lattice.raft.GroupHandle;
import io.lattice.statemachine.apply.StoreUnavailableException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps a node's resource [Pools] (its budgets for watchers, leases, response memory and so on)
/// divided among the cluster's tenants. It also reports to the pools how
/// many leases and how much authentication data each tenant has stored. Thread-safe.
final class TenantPools {
    /// The heap size divided by this number is the budget for the recent watch events of all
    /// tenants.
    private static final int RECENT_EVENTS_DIVISOR = 16;

    private static final Logger LOG = LoggerFactory.getLogger(TenantPools.class);

    private final Pools pools;
    private final LiveTenants tenants;
    private final Map<String, GroupHandle> groups = new ConcurrentHashMap<>();

    TenantPools(Pools pools, LiveTenants tenants) {
        this.pools = pools;
        this.tenants = tenants;
        pools.of(Limit.LEASES)
                .countStored(
                        keyspace -> stored(keyspace, group -> group.store().leaseCount(keyspace)));
        pools.of(Limit.AUTH_BYTES)
                .countStored(keyspace -> stored(keyspace, group -> group.auth(keyspace).bytes()));
    }

    Pools pools() {
        return pools;
    }

    private long stored(int keyspace, ToLongFunction<GroupHandle> amount) {
        Tenant tenant = tenants.get().ofKeyspace(keyspace);
        GroupHandle group = tenant == null ? null : groups.get(tenant.group());
        try {
            return group == null ? 0 : amount.applyAsLong(group);
        } catch (StoreUnavailableException e) {
            LOG.debug("a snapshot is being installed", e);
            return 0;
        }
    }

    void add(String name, GroupHandle group) {
        groups.put(name, group);
        divide();
    }

    void remove(String name, GroupHandle group) {
        groups.remove(name, group);
        divide();
    }

    /// Divides the pools again. Must be called after the tenants have changed.
    synchronized void divide() {
        int served = groups.keySet().stream().mapToInt(name -> tenants.get().of(name).size()).sum();
        // The node relays the calls of the other tenants, so they need shares too.
        pools.divide(tenants.get().all());
        long recentBytes =
                pools.capacity().heapBytes() / RECENT_EVENTS_DIVISOR / Math.max(1, served);
        groups.values().forEach(group -> group.watches().limitRecent(recentBytes));
    }
}
