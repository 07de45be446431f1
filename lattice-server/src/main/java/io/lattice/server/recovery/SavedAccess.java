package io.lattice.server.recovery;

import io.lattice.cp.document.CatalogDocuments;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.Revocations;
import io.lattice.proto.manifest.TenantDocument;
import java.util.Map;
import java.util.Set;

/// The access of the backup's newest catalog, as it binds a cluster that lacks changes of that catalog.
///
/// @param erased the tenants whose erasure that cluster's disks have taken back
public record SavedAccess(
        CatalogDocuments documents, Relation relation, Map<String, TenantDocument> erased) {

    /// How a cluster's catalog relates to the saved one.
    public enum Relation {
        /// The cluster has no data at all.
        EMPTY,
        /// The saved catalog has all of its changes.
        EARLIER,
        /// Each has changes that the other lacks.
        DIVERGED
    }

    /// Takes out of a catalog's draft what the saved one refuses.
    ///
    /// @param later a draft of the saved documents, which this method changes
    public void restrict(DocumentDraft draft, DocumentDraft later, String defaultTenant) {
        Absence.undoErasures(draft, later, erased);
        if (relation == Relation.DIVERGED) {
            refuse(draft, later, defaultTenant);
        } else {
            follow(draft, later, defaultTenant);
        }
        var _ = LaterAccess.keepSuspensions(draft, later);
    }

    private static void refuse(DocumentDraft draft, DocumentDraft later, String defaultTenant) {
        Set<String> revoked = Revocations.outright(draft.access());
        if (draft.access().getAdministratorsCount() == 0) {
            draft.setAccess(
                    draft.access().toBuilder()
                            .addAllAdministrators(later.access().getAdministratorsList())
                            .build());
        }
        LaterAccess.revoke(draft, later);
        // An open cluster's administrators may be listed there.
        later.tenants().remove(defaultTenant);
        Absence.reserve(draft, later, revoked);
    }

    private void follow(DocumentDraft draft, DocumentDraft later, String defaultTenant) {
        TenantDocument own = draft.tenants().get(defaultTenant);
        TenantDocument saved = later.tenants().get(defaultTenant);
        if (relation == Relation.EMPTY && later.access().getAdministratorsCount() > 0) {
            // The clients would take their tenants for empty.
            draft.tenants().replaceAll((_, tenant) -> tenant.toBuilder().clearIdentities().build());
        } else if (own != null && saved != null && saved.hasIdentities()) {
            // This name never changes its owner.
            TenantDocument kept = own.toBuilder().setIdentities(saved.getIdentities()).build();
            draft.tenants().put(defaultTenant, kept);
            later.tenants().put(defaultTenant, kept);
        }
        LaterAccess.restrict(draft, later);
    }
}
