package io.lattice.gateway.admission;

import io.grpc.Attributes;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.lattice.raft.connections.FairReserve;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Limits the memory that requests hold across all connections of a port. It counts request
/// headers, bodies that are still arriving, and large requests that have no response yet.
///
/// Each tenant may use only a fraction of the memory that the other tenants do not hold, so some is
/// always left for the next tenant, however many there are. The fraction is two thirds when a large
/// request (over 64 KiB) needs memory, and three quarters when a small one does. Clients that
/// belong to no tenant count as one tenant, with a fraction of one fifth. A request that does not
/// fit is refused, unless its client holds little ([FairReserve]).
///
/// Thread-safe.
public final class RequestMemory extends ServerTransportFilter {
    private static final Attributes.Key<RequestMemory> OF_PORT =
            Attributes.Key.create("lattice-request-memory");

    private static final long SMALL_BYTES_MAX = 64 << 10;

    // What an account may hold, as a multiple of the memory that stays free.
    private static final double LARGE_FACTOR = 2;
    private static final double SMALL_FACTOR = 3;
    private static final double NO_TENANT_FACTOR = 0.25;

    // Accounts that are not a tenant's name.
    private static final String NO_TENANT = "";
    private static final String PORT_WITHOUT_TENANTS = "*";

    private final long bytesMax;

    // Guarded by this.
    private final Map<String, Long> heldByAccount = new HashMap<>();
    private final Map<Holder, Long> heldByClient = new HashMap<>();
    private long held;

    /// Whom a claim counts against.
    private record Holder(String account, ClientId client) {}

    /// Creates the memory budget of a port.
    ///
    /// @param bytesMax the limit for all tenants together
    public RequestMemory(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    @Override
    public Attributes transportReady(Attributes transport) {
        return transport.toBuilder().set(OF_PORT, this).build();
    }

    /// Returns an empty claim, which costs nothing until it grows.
    ///
    /// @param connection attributes that have passed this filter
    /// @param namedTenant the value of [TenantAdmission#TENANT], null if there is none
    public static Claim claim(Attributes connection, @Nullable String namedTenant) {
        RequestMemory memory =
                Objects.requireNonNull(connection.get(OF_PORT), "a port without request memory");
        return memory.new Claim(() -> holder(connection, namedTenant));
    }

    /// Returns an empty claim for a request that another node has relayed.
    public Claim claim(Tenant tenant, ClientId client) {
        return new Claim(() -> new Holder(tenant.name(), client));
    }

    private static Holder holder(Attributes connection, @Nullable String namedTenant) {
        Supplier<ClientId> clients = connection.get(TenantAdmission.CLIENT_OF);
        ClientId client = clients == null ? ClientId.NODE : clients.get();
        Function<@Nullable String, @Nullable Tenant> tenants =
                connection.get(TenantAdmission.TENANT_OF);
        if (tenants == null) {
            return new Holder(PORT_WITHOUT_TENANTS, client);
        }
        Tenant tenant = tenants.apply(namedTenant);
        return new Holder(tenant == null ? NO_TENANT : tenant.name(), client);
    }

    /// Returns the bytes that all claims hold.
    public synchronized long heldBytes() {
        return held;
    }

    /// Returns the most that an account may hold while the others hold what they do now.
    private synchronized long allowed(String account, long claimBytes) {
        double factor = claimBytes > SMALL_BYTES_MAX ? LARGE_FACTOR : SMALL_FACTOR;
        if (account.equals(NO_TENANT)) {
            factor = NO_TENANT_FACTOR;
        }
        long others = held - heldByAccount.getOrDefault(account, 0L);
        return (long) ((bytesMax - others) * factor / (factor + 1));
    }

    /// The memory reserved for one request. Used by one thread at a time.
    public final class Claim {
        /// Is dropped after its use, so that a claim does not keep its call on the heap.
        private @Nullable Supplier<Holder> finder;

        private @Nullable Holder holder;
        private long bytes;

        private Claim(Supplier<Holder> finder) {
            this.finder = finder;
        }

        /// Sets how much the request holds. Shrinking always succeeds.
        ///
        /// @return null, or the status to refuse the request with; the claim is unchanged then
        public @Nullable Status resize(long wanted) {
            if (wanted == bytes) {
                return null;
            }
            if (holder == null) {
                holder = Objects.requireNonNull(finder).get();
                finder = null;
            }
            String name = holder.account();
            synchronized (RequestMemory.this) {
                long after = heldByAccount.getOrDefault(name, 0L) + wanted - bytes;
                long ofClient = heldByClient.getOrDefault(holder, 0L) + wanted - bytes;
                long allowed = allowed(name, wanted);
                if (wanted > bytes
                        && after > allowed
                        && !FairReserve.admits(allowed, after - allowed, ofClient)) {
                    return refusal(after, allowed);
                }
                heldByAccount.compute(name, (_, _) -> after == 0 ? null : after);
                heldByClient.compute(holder, (_, _) -> ofClient == 0 ? null : ofClient);
                held += wanted - bytes;
            }
            bytes = wanted;
            return null;
        }

        /// Releases all memory of this claim. The claim may grow again afterwards.
        public void release() {
            var _ = resize(0);
        }
    }

    private static Status refusal(long bytes, long limit) {
        return Status.RESOURCE_EXHAUSTED.withDescription(
                String.format(
                        Locale.ROOT,
                        "lattice: too many requests in flight: this tenant's requests would take %d bytes of memory, but its limit is %d (its share of a quarter of the heap). Try again with fewer or smaller requests at a time.",
                        bytes,
                        limit));
    }
}
