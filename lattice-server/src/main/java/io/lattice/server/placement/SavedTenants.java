package io.lattice.server.placement;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/// What the catalog needs from the backup. The methods block, and all but [#catalog] for a few seconds at most.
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

    /// Returns the keys of the newest saved catalog, or none.
    ///
    /// @param scratch the path for a temporary file
    default Map<String, ByteString> catalog(Path scratch) throws IOException {
        return Map.of();
    }
}
