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
}
