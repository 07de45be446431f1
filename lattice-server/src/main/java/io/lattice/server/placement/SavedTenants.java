package io.lattice.server.placement;

import io.lattice.server.recovery.SavedCatalog;
import io.lattice.server.recovery.SavedData;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// What the catalog needs from the backup. The methods block, and all but [#readCatalog] for a few seconds at most.
@FunctionalInterface
public interface SavedTenants {
    /// Records that a tenant is erased, so that a restore does not bring it back.
    ///
    /// @param timeline the timeline of the tenant's backup, or empty if it has none
    /// @throws IOException if the record could not be written; the message names the cause
    void markErased(String tenant, String timeline) throws IOException;

    /// Returns the newest timeline under a name if no erasure has ended it, or else an empty string.
    ///
    /// @throws IOException if the location cannot be read, or belongs to another cluster
    default String unmarkedTimeline(String tenant) throws IOException {
        return "";
    }

    /// Returns whether the backup has data of the tenant with this name and id. A node without a backup has none.
    default boolean hasData(String tenant, String tenantId) throws IOException {
        return false;
    }

    /// Returns the end of the newest saved catalog, or null if there is none.
    ///
    /// @param skipped the id of a timeline that does not count, or empty
    default @Nullable SavedData newestCatalog(String skipped) throws IOException {
        return null;
    }

    /// Reads that catalog; see [SavedCatalog#read].
    default SavedCatalog readCatalog(SavedData newest, long since, Path scratch)
            throws IOException {
        throw new IOException("this node has no backup.to");
    }
}
