package io.lattice.server.admin;

import io.lattice.gateway.groups.GroupClient;
import io.lattice.server.placement.AccessChanges;
import io.lattice.server.placement.Balancer;
import io.lattice.server.placement.ClusterCatalog;
import io.lattice.server.placement.MoveRequests;
import io.lattice.server.placement.NodeChanges;
import io.lattice.server.placement.RestrictionChanges;
import io.lattice.server.placement.SavedTenants;
import io.lattice.server.placement.TenantCreation;
import io.lattice.server.placement.TenantLifecycle;
import io.lattice.server.placement.TenantListing;

/// The parts of a node that do the work of [AdminService]. All groups of the node share them.
public record AdminParts(
        TenantDirectory directory,
        GroupClient groups,
        BackupHandlers backups,
        TenantListing listing,
        TenantCreation creation,
        TenantLifecycle tenants,
        MoveRequests moves,
        Balancer balancer,
        AccessChanges access,
        RestrictionChanges restrictions,
        NodeChanges nodes) {
    /// Creates the parts that work on a catalog.
    public static AdminParts of(
            TenantDirectory directory,
            GroupClient groups,
            BackupHandlers backups,
            ClusterCatalog catalog,
            SavedTenants savedTenants,
            String defaultTenant) {
        TenantListing listing = new TenantListing(catalog);
        MoveRequests moves = new MoveRequests(catalog, groups);
        return new AdminParts(
                directory,
                groups,
                backups,
                listing,
                new TenantCreation(catalog, groups, savedTenants),
                new TenantLifecycle(catalog, groups, savedTenants, defaultTenant),
                moves,
                new Balancer(listing, moves, defaultTenant),
                new AccessChanges(catalog, groups, defaultTenant),
                new RestrictionChanges(catalog, groups),
                new NodeChanges(catalog, groups));
    }
}
