package io.lattice.gateway.admission;

import io.grpc.Status;
import io.lattice.cp.manifest.AccessRules;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// A node's configured rules for the methods that affect all tenants: membership changes, MoveLeader,
/// Downgrade, and Lattice's calls for backups, tenants and nodes. The access document adds to them.
/// Immutable.
///
/// @param identities the certificate identities in `admin.identities`. If the access document names
///     none either, the administrators are the clients of the default tenant, or of a cluster's only
///     tenant. Once the cluster has customers, only the clients that this tenant lists count
/// @param defaultTenantOpen whether clients that were never listed may use the default tenant,
///     until the access document closes the cluster; administrators always may
public record Administration(Set<String> identities, boolean defaultTenantOpen) {
    /// The rules that apply when the configuration does not set any.
    public static final Administration DEFAULT = new Administration(Set.of(), true);

    /// Tells an operator whose certificate is not listed how to close a cluster that has customers.
    public static final String HOW_TO_CLOSE =
            "Add your certificate's identity to admin.identities on one node, and restart that node. Through that node, list the default tenant's clients with `lattice tenant set default --identity`, and then run `lattice cluster close --admin IDENTITY`.";

    /// The standing of a client.
    public enum Rank {
        /// It is concerned only with its own tenant.
        CLIENT,
        /// It administers the cluster, because no administrators are named.
        ADMINISTRATOR,
        /// Its certificate is in `admin.identities` or in the access document.
        LISTED
    }

    public Administration {
        identities = Set.copyOf(identities);
    }

    /// Returns whether clients that were never listed may use the default tenant.
    public boolean isOpen(AccessRules access) {
        return defaultTenantOpen && access.administrators().isEmpty();
    }

    /// Returns the status that refuses an administrative call of a client that is not listed as an
    /// administrator, or null if it may make the call.
    @Nullable Status refusal(Client client, Tenant tenant, Tenants tenants) {
        Tenant usual = tenants.defaultTenant();
        String advice;
        if (!identities.isEmpty()) {
            advice = "Use a client certificate that admin.identities lists.";
        } else if (client.kind() != Client.Kind.INSECURE
                && !tenants.access().administrators().isEmpty()) {
            advice =
                    "Use the certificate of an administrator that was named with `lattice cluster close --admin`.";
        } else if (client.kind() != Client.Kind.INSECURE
                && tenants.hasCustomers()
                && client.identities().stream().allMatch(it -> tenants.listing(it).isEmpty())) {
            advice =
                    "A certificate that no tenant lists cannot administer a cluster whose tenants have identities or server names. "
                            + HOW_TO_CLOSE;
        } else if (tenants.count() == 1 || (usual != null && usual.name().equals(tenant.name()))) {
            return null;
        } else {
            advice =
                    "Connect as a client of the default tenant, or list your certificate in admin.identities.";
        }
        return Status.PERMISSION_DENIED.withDescription(
                "lattice: this call concerns all tenants, and this client of tenant \"%s\" is not an administrator. %s"
                        .formatted(tenant.name(), advice));
    }
}
