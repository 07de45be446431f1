package io.lattice.gateway.admission;

import com.google.common.collect.MapMaker;
import io.grpc.Status;
import io.lattice.raft.connections.FairReserve;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Tracks one tenant's usage of a node-wide resource limit (a [Pool]) and decides whether the
/// tenant may take more.
///
/// [#of] returns the same share as one client uses it. What is taken through it also counts for that
/// client. When the tenant has reached its limit, a client that holds little is still served
/// ([FairReserve]).
///
/// Thread-safe. Taking and releasing are lock-free.
public final class Share {
    private final Pool pool;
    private final Usage tenant;

    /// What the client holds, or null if this object stands for no client.
    private final @Nullable AtomicLong client;

    /// The state that all clients of the tenant have in common.
    private static final class Usage {
        private final int keyspace;
        private final Share whole;
        private final AtomicLong held = new AtomicLong();

        /// Whoever holds an amount refers to its share, so idle clients take no memory.
        private final Map<ClientId, Share> clients = new MapMaker().weakValues().makeMap();

        private volatile Capacity.@Nullable Bound own;

        /// The amount of the client that held the most when it last used [#add].
        private volatile AtomicLong heaviest = new AtomicLong();

        Usage(int keyspace, Share whole) {
            this.keyspace = keyspace;
            this.whole = whole;
        }
    }

    Share(Pool pool, int keyspace) {
        this.pool = pool;
        this.tenant = new Usage(keyspace, this);
        this.client = null;
    }

    private Share(Share whole) {
        this.pool = whole.pool;
        this.tenant = whole.tenant;
        this.client = new AtomicLong();
    }

    /// Returns this share as a client uses it. An amount must be released through the object with
    /// which it was taken.
    public Share of(ClientId id) {
        Share known = tenant.clients.get(id);
        return known != null ? known : tenant.clients.computeIfAbsent(id, _ -> new Share(this));
    }

    /// Returns the share of the tenant, without a client.
    public Share ofTenant() {
        return tenant.whole;
    }

    void boundBy(Capacity.@Nullable Bound bound) {
        tenant.own = bound;
    }

    /// Takes an amount if the tenant may have it. The caller has to [#release] it exactly once.
    public boolean tryTake(long amount) {
        return keepIfAllowed(amount, count(amount) + pool.stored(tenant.keyspace));
    }

    /// Takes an amount as [#tryTake] does.
    ///
    /// @return null, or the status to refuse the request with
    public @Nullable Status takeOrRefuse(long amount) {
        long total = count(amount) + pool.stored(tenant.keyspace);
        return keepIfAllowed(amount, total) ? null : refusalOf(total);
    }

    /// Returns what the tenant holds afterwards.
    private long count(long amount) {
        if (client != null) {
            client.addAndGet(amount);
        }
        return tenant.held.addAndGet(amount);
    }

    /// Returns by how much the tenant or the pool exceeds its limit after an amount was counted.
    private long excess(long amount, long total) {
        long excess = total - max();
        return total - amount >= pool.reserve()
                ? Math.max(excess, pool.borrowed() - pool.shared())
                : excess;
    }

    /// Takes one unit of a stored resource, of which only the caller knows how much a client holds.
    ///
    /// @param reserve by how much the limit may be exceeded
    /// @param isLight tests whether the client may use that reserve
    /// @throws StatusRuntimeException with the refusal if the client may not have the unit
    public void takeOrUseReserve(long reserve, BooleanSupplier isLight) {
        long total = count(1) + pool.stored(tenant.keyspace);
        boolean allowed = false;
        try {
            long excess = excess(1, total);
            allowed = excess <= 0 || (excess <= reserve && isLight.getAsBoolean());
        } finally {
            if (!allowed) {
                release(1);
            }
        }
        if (!allowed) {
            throw refusalOf(total).asRuntimeException();
        }
    }

    private boolean keepIfAllowed(long amount, long total) {
        long excess = excess(amount, total);
        if (excess <= 0 || isLight(excess, 0)) {
            return true;
        }
        release(amount);
        return false;
    }

    /// Returns whether the client holds so little that it is served although the tenant exceeds a limit.
    ///
    /// @param further an amount that the client wants, and that is not counted yet
    public boolean isLight(long excess, long further) {
        if (client == null) {
            return false;
        }
        // What one client has added beyond all bounds must not use up the reserve.
        long ofOthers = used() + further - tenant.heaviest.get();
        boolean overdrawn = tenant.heaviest.get() > max();
        return FairReserve.admits(
                Math.min(max(), 2 * pool.reserve()),
                overdrawn ? Math.min(excess, ofOthers) : excess,
                client.get() + further);
    }

    /// Takes an amount as [#tryTake] does.
    ///
    /// @throws StatusRuntimeException with the refusal if the tenant may not have it
    public void take(long amount) {
        Status refusal = takeOrRefuse(amount);
        if (refusal != null) {
            throw refusal.asRuntimeException();
        }
    }

    /// Counts an amount that exists already, whatever the bounds are.
    public void add(long amount) {
        count(amount);
        if (client != null && client.get() > tenant.heaviest.get()) {
            tenant.heaviest = client;
        }
    }

    /// Releases an amount that was taken or added.
    public void release(long amount) {
        count(-amount);
    }

    /// Returns how much the tenant holds.
    public long used() {
        return tenant.held.get() + pool.stored(tenant.keyspace);
    }

    /// Returns how much the client holds, or 0 if this object stands for no client.
    public long usedByClient() {
        return client == null ? 0 : client.get();
    }

    /// Returns the most that the tenant can hold while the others stay within their reserves.
    public long max() {
        Capacity.Bound bound = tenant.own;
        long share = Math.min(pool.bound().value(), pool.reserve() + pool.shared());
        return bound == null ? share : Math.min(share, bound.value());
    }

    /// Returns whether the tenant holds more than its reserve, so that others may be waiting for it.
    public boolean isBorrowing() {
        return used() > pool.reserve();
    }

    /// Returns the status for a refused request. It names the limit and its key, and says nothing
    /// about what other tenants hold.
    ///
    /// @param wanted the total on which the decision was based. A later reading of [#used] may be
    ///     lower, and would name the wrong limit
    public Status refusalOf(long wanted) {
        Capacity.Bound bound = tenant.own;
        String limit =
                bound != null && wanted > bound.value()
                        ? "its limit of %d (set by %s)".formatted(bound.value(), bound.key())
                        : "its share of the node's limit of %d (set by %s)"
                                .formatted(pool.bound().value(), pool.bound().key());
        return Status.RESOURCE_EXHAUSTED.withDescription(
                "lattice: too many requests: the tenant would have %d %s, which exceeds %s. Try again when the tenant uses fewer, or raise that limit."
                        .formatted(wanted, pool.limit().unit(), limit));
    }
}
