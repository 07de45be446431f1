package io.lattice.gateway.admission;

import io.grpc.Status;
import java.util.Collections;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Decides which clients may call the administrative methods that affect all tenants: membership
/// changes, MoveLeader, Defragment, Downgrade, and Lattice's calls for backups, tenants and
/// nodes. Immutable.
///
/// @param identities the certificate identities in `admin.identities`. If the set is empty, the
///     administrators are the clients of the default tenant, or of a cluster's only tenant. The
///     default tenant is the configured tenant for clients that no tenant lists
/// @param defaultTenantOpen whether clients that no tenant lists may use the default tenant;
///     administrators always may
public record Administration(Set<String> identities, boolean defaultTenantOpen) {
    /// The rules that apply when the configuration does not set any.
    public static final Administration DEFAULT = new Administration(Set.of(), true);

    private static final Set<String> METHODS =
            Set.of(
                    "etcdserverpb.Cluster/MemberAdd",
                    "etcdserverpb.Cluster/MemberRemove",
                    "etcdserverpb.Cluster/MemberUpdate",
                    "etcdserverpb.Cluster/MemberPromote",
                    "etcdserverpb.Maintenance/MoveLeader",
                    "etcdserverpb.Maintenance/Defragment",
                    "etcdserverpb.Maintenance/Downgrade");

    private static final String ADMIN_SERVICE = "lattice.admin.v1.Admin/";

    /// The only method of that service that concerns just the caller's tenant.
    private static final String DESCRIBE_HISTORY = ADMIN_SERVICE + "DescribeHistory";

    /// The standing of a client.
    public enum Rank {
        /// It is concerned only with its own tenant.
        CLIENT,
        /// It administers the cluster, because `admin.identities` is empty.
        ADMINISTRATOR,
        /// Its certificate is in `admin.identities`.
        LISTED
    }

    public Administration {
        identities = Set.copyOf(identities);
    }

    /// Returns whether a method concerns all tenants.
    static boolean covers(String method) {
        return METHODS.contains(method)
                || (method.startsWith(ADMIN_SERVICE) && !method.equals(DESCRIBE_HISTORY));
    }

    /// Returns whether a certificate with these identities is in `admin.identities`.
    boolean lists(Set<String> certificate) {
        return !Collections.disjoint(identities, certificate);
    }

    /// Returns the status that refuses a call to an administrative method, or null if the client
    /// may call it.
    ///
    /// @param listed whether the client's certificate is in `admin.identities`
    @Nullable Status refusal(boolean listed, Tenant tenant, Tenants tenants) {
        String allowed;
        if (!identities.isEmpty()) {
            if (listed) {
                return null;
            }
            allowed = "a certificate in admin.identities";
        } else if (tenants.count() == 1 || tenant.equals(tenants.defaultTenant())) {
            return null;
        } else {
            allowed = "a client of the default tenant, unless admin.identities is set";
        }
        return Status.PERMISSION_DENIED.withDescription(
                "lattice: this call concerns all tenants: found a client of the tenant \"%s\"; allowed %s"
                        .formatted(tenant.name(), allowed));
    }
}
