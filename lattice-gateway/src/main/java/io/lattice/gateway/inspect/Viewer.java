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
        return rank == Administration.Rank.LISTED || tenant.name().equals(name);
    }
}
