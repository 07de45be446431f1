package io.lattice.server.admin;

import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.admission.Route;
import io.lattice.gateway.admission.Tenant;
import io.lattice.gateway.admission.Tenants;
import io.lattice.raft.GroupReplica;
import io.lattice.server.placement.ClusterCatalog;
import io.lattice.statemachine.keyspace.Keyspace;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds the tenants that this node hosts, in whichever of its Raft groups. Thread-safe.
///
/// @param groups returns this node's member of a group, or null if it does not serve that group
/// @param hasCatalog whether the cluster keeps a catalog of its own, which is backed up like a tenant
/// @param withheld tests whether a group's copy of a tenant may have been superseded
public record TenantDirectory(
        Supplier<Tenants> tenants,
        Function<String, @Nullable GroupReplica> groups,
        BooleanSupplier hasCatalog,
        BiPredicate<String, Keyspace> withheld) {

    /// Returns all that is backed up: the tenants by name, and then the catalog.
    List<Tenant> all() {
        Tenants now = tenants.get();
        Tenant model = now.defaultTenant();
        if (model == null || !hasCatalog.getAsBoolean()) {
            return now.all();
        }
        Tenant catalog =
                new Tenant(
                        StandaloneManifest.CATALOG,
                        new Route(StandaloneManifest.CATALOG_KEYSPACE, 1),
                        model.leaseTtl(),
                        model.quota(),
                        model.service(),
                        StandaloneManifest.GROUP,
                        model.meter());
        return Stream.concat(now.all().stream(), Stream.of(catalog)).toList();
    }

    /// Returns the tenants that this node hosts, sorted by name.
    public List<HostedTenant> hosted() {
        Tenants seen = tenants.get();
        List<HostedTenant> hosted = new ArrayList<>();
        for (Tenant tenant : all()) {
            GroupReplica group = groups.apply(tenant.group());
            if (group != null
                    && tenant.route().leadsTo(group.keyspace(tenant.keyspace()))
                    && !withheld.test(tenant.group(), group.keyspace(tenant.keyspace()))) {
                hosted.add(new HostedTenant(tenant, group));
            }
        }
        // A new catalog may have lifted the withholding of a copy that only the former one leads
        // to.
        return tenants.get().equals(seen) ? hosted : hosted();
    }

    /// Returns a tenant of the cluster. The error may name a similar tenant, so the caller must be an administrator.
    ///
    /// @throws io.grpc.StatusRuntimeException if there is no such tenant
    Tenant named(String name) {
        Tenant tenant =
                name.equals(StandaloneManifest.CATALOG) && all().getLast().name().equals(name)
                        ? all().getLast()
                        : tenants.get().named(name);
        if (tenant == null) {
            throw ClusterCatalog.unknownTenant(
                    name, tenants.get().all().stream().map(Tenant::name).toList());
        }
        return tenant;
    }

    /// Returns a tenant that this node hosts.
    ///
    /// @throws io.grpc.StatusRuntimeException if there is no such tenant, or it is on other nodes
    public HostedTenant hosted(String name) {
        Tenant tenant = named(name);
        GroupReplica group = groups.apply(tenant.group());
        if (group == null || !tenant.route().leadsTo(group.keyspace(tenant.keyspace()))) {
            throw tenant.elsewhere();
        }
        return new HostedTenant(tenant, group);
    }
}
