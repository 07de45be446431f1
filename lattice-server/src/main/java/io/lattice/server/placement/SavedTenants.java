package io.lattice.server.placement;

import java.io.IOException;

/// What the creation and the erasure of tenants need from the backup. The methods block for a few seconds at most.
@FunctionalInterface
public interface SavedTenants {
    /// Records that a tenant is erased, so that a restore does not bring it back.
    ///
    /// @param timeline the timeline of the tenant's backup, or empty if it has none
    /// @throws IOException if the record could not be written; the message names the cause
    void markErased(String tenant, String timeline) throws IOException;

    /// Returns whether the backup has data of the tenant with this name and id. A node without a backup has none.
    default boolean hasData(String tenant, String tenantId) throws IOException {
        return false;
    }
}
