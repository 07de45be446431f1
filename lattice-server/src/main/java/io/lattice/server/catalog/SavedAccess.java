package io.lattice.server.catalog;

import io.lattice.cp.document.CatalogDocuments;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.proto.peer.CatalogCopy;
import java.util.Objects;

/// The access of the backup's newest catalog, as it binds a cluster that has begun empty or was forced. It applies on top
/// of that cluster's catalog until the next change has stored it.
///
/// @param known the number of that life's changes when the backup was read
record SavedAccess(
        CatalogCopy saved,
        CatalogDocuments documents,
        String life,
        long known,
        boolean beganEmpty) {

    /// Returns whether a catalog has yet to take this access.
    boolean binds(CatalogCopy catalog) {
        return CatalogHistories.changesOf(life, catalog) == known
                && !CatalogHistories.contains(catalog, saved);
    }

    /// Takes out of a catalog's draft what the saved one refuses.
    ///
    /// @param later a draft of the saved documents, which this method changes
    void restrict(
            CatalogCopy catalog, DocumentDraft draft, DocumentDraft later, String defaultTenant) {
        boolean closed = later.access().getAdministratorsCount() > 0;
        if (!CatalogHistories.supersedes(saved, catalog)) {
            if (draft.access().getAdministratorsCount() == 0) {
                draft.setAccess(
                        draft.access().toBuilder()
                                .addAllAdministrators(later.access().getAdministratorsList())
                                .build());
            }
            LaterAccess.revoke(draft, later);
            return;
        }
        TenantDocument usual = later.tenants().get(defaultTenant);
        if (beganEmpty && closed) {
            // The clients would take their tenants for empty.
            draft.tenants().replaceAll((_, own) -> own.toBuilder().clearIdentities().build());
        } else if (usual != null
                && usual.hasIdentities()
                && draft.tenants().containsKey(defaultTenant)) {
            // This name never changes its owner, and an open cluster's administrators may be listed
            // there.
            TenantDocument kept =
                    Objects.requireNonNull(draft.tenants().get(defaultTenant)).toBuilder()
                            .setIdentities(usual.getIdentities())
                            .build();
            draft.tenants().put(defaultTenant, kept);
            later.tenants().put(defaultTenant, kept);
        }
        LaterAccess.restrict(draft, later);
        var _ = LaterAccess.keepSuspensions(draft, later);
    }
}
