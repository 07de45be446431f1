package io.lattice.gateway.admission;

import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.policy.LeaseTtlPolicy;
import io.lattice.cp.policy.QuotaPolicy;
import io.lattice.raft.RefusalCause;
import org.jspecify.annotations.Nullable;

/// A tenant as seen by the code that handles its calls: its routing, policies and usage. A tenant
/// is an isolated user of the cluster, with its own keys, revisions, leases and users. Immutable
/// except for the meter.
///
/// @param name the tenant's name, unique in the cluster
/// @param route the keyspace and routing epoch for its commands
/// @param leaseTtl the TTLs that its leases may have
/// @param quota its usage limits
/// @param service its service settings, such as whether it is active
/// @param group the Raft group that holds it
/// @param meter its rate limiter on this node
public record Tenant(
        String name,
        Route route,
        LeaseTtlPolicy leaseTtl,
        QuotaPolicy quota,
        Manifest.Service service,
        String group,
        TenantMeter meter) {
    private static final Context.Key<Tenant> KEY = Context.key("lattice-tenant");

    /// Returns the tenant of the call that this thread is handling. The tenant is only available
    /// while the service method runs, so asynchronous work must capture what it needs.
    public static Tenant current() {
        Tenant tenant = KEY.get();
        if (tenant == null) {
            throw new IllegalStateException("a call without a tenant reached a service");
        }
        return tenant;
    }

    /// Returns the status that refuses calls of an inactive tenant, or null if the tenant is
    /// active.
    @Nullable Status refusal() {
        return service.active()
                ? null
                : Status.PERMISSION_DENIED.withDescription(
                        "lattice: the tenant \""
                                + name
                                + "\" is not active. If it was suspended, an administrator can run"
                                + " `lattice tenant resume NAME`.");
    }

    /// Returns the failure of a call that no member of the tenant's Raft group has served. It is
    /// UNAVAILABLE, so etcd clients retry on another endpoint.
    public StatusRuntimeException elsewhere() {
        RefusalCause cause = RefusalCause.UNREACHED_GROUP;
        return Status.UNAVAILABLE
                .withDescription(
                        "lattice: the tenant \"%s\" is in group %s%s"
                                .formatted(name, group, cause.releasedText()))
                .asRuntimeException(cause.trailers());
    }

    /// Returns this tenant as another node has routed it.
    public Tenant routedTo(String otherGroup, long epoch, long since) {
        return new Tenant(
                name,
                new Route(keyspace(), epoch, since, route.tenantId()),
                leaseTtl,
                quota,
                service,
                otherGroup,
                meter);
    }

    /// Returns the tenant's keyspace: the number that prefixes its keys in the store.
    public int keyspace() {
        return route.keyspace();
    }

    /// Returns `context` with this tenant as the current one.
    public Context in(Context context) {
        return context.withValue(KEY, this);
    }
}
