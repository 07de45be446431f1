package io.lattice.gateway.admin;

import com.google.common.base.Ascii;
import io.grpc.Status;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.admission.Tenants;
import io.lattice.raft.GroupHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Finds the tenants that this node hosts, in whichever of its Raft groups. Thread-safe.
///
/// @param groups returns this node's member of a group, or null if it does not serve that group
public record TenantDirectory(
        Supplier<Tenants> tenants, Function<String, @Nullable GroupHandle> groups) {

    private static final int NAME_CHARS_MAX = 80;

    /// Returns the tenants that this node hosts, sorted by name.
    public List<HostedTenant> hosted() {
        List<HostedTenant> hosted = new ArrayList<>();
        for (Tenant tenant : tenants.get().all()) {
            GroupHandle group = groups.apply(tenant.group());
            if (group != null) {
                hosted.add(new HostedTenant(tenant, group));
            }
        }
        return hosted;
    }

    /// Returns a tenant that this node hosts.
    ///
    /// @throws io.grpc.StatusRuntimeException if there is no such tenant, or it is on other nodes
    HostedTenant named(String name) {
        Tenant tenant = tenants.get().named(name);
        if (tenant == null) {
            throw Status.NOT_FOUND
                    .withDescription(
                            "lattice: found the tenant \"%s\"; allowed one that the configuration or the manifest has"
                                    .formatted(Ascii.truncate(name, NAME_CHARS_MAX, "...")))
                    .asRuntimeException();
        }
        GroupHandle group = groups.apply(tenant.group());
        if (group == null) {
            throw tenant.elsewhere().asRuntimeException();
        }
        return new HostedTenant(tenant, group);
    }
}
