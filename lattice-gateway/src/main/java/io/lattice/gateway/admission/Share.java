package io.lattice.gateway.admission;

import io.grpc.Status;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Tracks one tenant's usage of a node-wide resource limit (a [Pool]) and decides whether the
/// tenant may take more. Thread-safe and lock-free.
public final class Share {
    private final Pool pool;
    private final int keyspace;
    private final AtomicLong held = new AtomicLong();
    private volatile Capacity.@Nullable Bound own;

    Share(Pool pool, int keyspace) {
        this.pool = pool;
        this.keyspace = keyspace;
    }

    void boundBy(Capacity.@Nullable Bound bound) {
        own = bound;
    }

    /// Takes an amount if the tenant may have it. The caller has to [#release] it exactly once.
    public boolean tryTake(long amount) {
        return keepIfAllowed(amount, held.addAndGet(amount) + pool.stored(keyspace));
    }

    /// Takes an amount as [#tryTake] does.
    ///
    /// @return null, or the status to refuse the request with
    public @Nullable Status takeOrRefuse(long amount) {
        long total = held.addAndGet(amount) + pool.stored(keyspace);
        return keepIfAllowed(amount, total) ? null : refusalOf(total);
    }

    private boolean keepIfAllowed(long amount, long total) {
        if (total <= max()
                && (total - amount < pool.reserve() || pool.borrowed() <= pool.shared())) {
            return true;
        }
        release(amount);
        return false;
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
        held.addAndGet(amount);
    }

    /// Releases an amount that was taken or added.
    public void release(long amount) {
        held.addAndGet(-amount);
    }

    /// Returns how much the tenant holds.
    public long used() {
        return held.get() + pool.stored(keyspace);
    }

    /// Returns the most that the tenant can hold while the others stay within their reserves.
    public long max() {
        Capacity.Bound bound = own;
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
        Capacity.Bound bound = own;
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
