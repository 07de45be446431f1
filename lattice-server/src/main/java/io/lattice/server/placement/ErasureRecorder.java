package io.lattice.server.placement;

import java.io.IOException;

/// Records in the backup that a tenant is erased, so that a restore does not bring it back.
@FunctionalInterface
public interface ErasureRecorder {
    /// Writes the record. This blocks for a few seconds at most.
    ///
    /// @param timeline the timeline of the tenant's backup, or empty if it has none
    /// @throws IOException if the record could not be written; the message names the cause
    void record(String tenant, String timeline) throws IOException;
}
