package io.lattice.server.placement;

import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.manifest.Manifest;

/// Where the documents of a cluster's tenants, groups and nodes are stored: in the control plane, or
/// in the cluster's first group. The methods block, and throw [StatusRuntimeException].
public interface CatalogStore {
    /// Reads the documents linearizably.
    Version read() throws InterruptedException;

    /// The documents at one revision.
    interface Version {
        long revision();

        /// Returns a copy of the documents that can be edited.
        DocumentDraft draft();

        /// Returns the manifest that the documents amount to.
        Manifest manifest();

        /// Returns whether the draft's tenants are not stored, but come from the nodes' configuration.
        default boolean hasConfiguredTenants() {
            return false;
        }

        /// Stores edited documents. Returns false if somebody else has changed any since this version.
        boolean replaceBy(ManifestDocuments edited) throws InterruptedException;
    }
}
