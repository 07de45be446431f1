package io.lattice.gateway.inspect;

import io.lattice.gateway.admission.Administration;
import io.lattice.gateway.admission.Tenant;

/// A client that asks a node to describe itself.
///
/// @param rank what the client may see of other tenants
public record Viewer(Tenant tenant, Administration.Rank rank) {
    public boolean isAdministrator() {
        return rank != Administration.Rank.CLIENT;
    }

    /// Returns whether the client may see a tenant's figures.
    public boolean sees(String name) {
        return isAdministrator() || tenant.name().equals(name);
    }

    /// Returns whether the client may see who uses a tenant.
    public boolean seesClientsOf(String name) {
        return seesAllClients() || tenant.name().equals(name);
    }

    /// Returns the same for a tenant that may be an earlier one with the name of the client's own.
    boolean seesClientsOf(String name, String tenantId) {
        return seesAllClients()
                || (tenant.name().equals(name) && tenant.route().tenantId().equals(tenantId));
    }

    /// Returns whether the client may see who uses any tenant.
    public boolean seesAllClients() {
        return rank == Administration.Rank.LISTED;
    }
}
