package io.lattice.server.recovery;

import com.google.common.collect.Maps;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.Revocations;
import io.lattice.proto.history.TimeMark;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.TimeMarks;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/// Deals with the tenants that a point in time lacks. They are neither damaged nor revoked.
///
/// The certificates of a tenant that a catalog lacks are *reserved* for it. They get nothing, because they would
/// otherwise meet in the default tenant, but they return with their tenant.
public final class Absence {
    private Absence() {}

    /// Returns the identities that the documents reserve for a tenant.
    static List<String> reservedFor(
            String name, TenantDocument tenant, Map<String, String> reservations) {
        return List.copyOf(Maps.filterValues(reservations, holder(name, tenant)::equals).keySet());
    }

    private static String holder(String name, TenantDocument tenant) {
        return tenant.getId().isEmpty() ? name : tenant.getId();
    }

    /// Reserves the identities of later documents that a draft does not list. Those of a suspended tenant are revoked,
    /// because no document would remember the suspension.
    ///
    /// @param revoked the identities that the draft's own administrators have revoked
    static void reserve(DocumentDraft draft, DocumentDraft later, Set<String> revoked) {
        Map<String, String> holders = Revocations.reservations(later.access());
        Set<String> refused = new TreeSet<>(holders.keySet());
        later.tenants()
                .forEach((name, tenant) -> {
                    for (String identity : tenant.getIdentities().getCertificatesList()) {
                        refused.add(identity);
                        if (LaterAccess.isActive(tenant)) {
                            holders.put(identity, holder(name, tenant));
                        }
                    }
                });
        holders.keySet().removeAll(revoked);
        Revocations.refuse(draft, refused, holders);
    }

    /// Takes erasures back in the documents of a future that older disks have abandoned. Each tenant that those disks
    /// still have gets its last certificates.
    static void undoErasures(
            DocumentDraft draft, DocumentDraft later, Map<String, TenantDocument> erased) {
        erased.forEach((name, last) -> {
            TenantDocument own = draft.tenants().get(name);
            if (own != null && own.getId().equals(last.getId())) {
                later.tenants().put(name, last.toBuilder().clearActive().build());
            }
        });
        Revocations.record(later, later);
    }

    /// Returns the second up to whose beginning a keyspace has had no key, or 0 if that is not known.
    public static long emptyUntil(ReadView view, int keyspace, long nowSecond) {
        if (view.revision(keyspace) == Revision.EMPTY) {
            return nowSecond;
        }
        try (TimeMarks marks = new TimeMarks(view.stored(), keyspace)) {
            TimeMark first = marks.of(Revision.EMPTY + 1);
            return first == null ? 0 : first.getSecond();
        }
    }
}
