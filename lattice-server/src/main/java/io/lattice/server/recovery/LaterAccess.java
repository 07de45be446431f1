package io.lattice.server.recovery;

import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.Revocations;
import io.lattice.proto.manifest.Identities;
import io.lattice.proto.manifest.TenantDocument;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Keeps a catalog that has gone back in time from admitting clients that a later one refuses.
public final class LaterAccess {
    private LaterAccess() {}

    /// Takes each identity off a tenant that does not have it in the later documents, and revokes it.
    /// The later administrators and revocations hold too.
    public static void restrict(DocumentDraft draft, DocumentDraft later) {
        restrict(draft, later, Revocations.reservations(later.access()));
    }

    private static void restrict(
            DocumentDraft draft, DocumentDraft later, Map<String, String> reservations) {
        DocumentDraft before = new DocumentDraft(draft.impliedGroups());
        before.tenants().putAll(draft.tenants());
        before.setAccess(draft.access());

        draft.tenants()
                .replaceAll((name, own) ->
                        restricted(
                                own,
                                later.tenants().get(name),
                                Absence.reservedFor(name, own, reservations)));
        if (later.access().getAdministratorsCount() > 0) {
            draft.setAccess(later.access());
        } else {
            // The cluster may have been opened again after its administrators were replaced.
            List<String> kept =
                    without(
                            draft.access().getAdministratorsList(),
                            Set.copyOf(later.access().getRevokedList()));
            draft.setAccess(
                    draft.access().toBuilder()
                            .clearAdministrators()
                            .addAllAdministrators(kept)
                            .build());
        }
        Revocations.record(before, draft);
        Revocations.record(later, draft);
        Absence.reserve(draft, later, Revocations.outright(before.access()));
    }

    /// Applies only the revocations of documents that are neither earlier nor later. If they revoke every
    /// administrator, their own take over, because a cluster without any would be open.
    public static void revoke(DocumentDraft draft, DocumentDraft other) {
        Set<String> revoked = Revocations.outright(other.access());
        DocumentDraft later = new DocumentDraft(draft.impliedGroups());
        draft.tenants().forEach((name, own) -> later.tenants().put(name, without(own, revoked)));
        List<String> administrators = without(draft.access().getAdministratorsList(), revoked);
        later.setAccess(
                draft.access().toBuilder()
                        .clearAdministrators()
                        .addAllAdministrators(
                                (administrators.isEmpty()
                                                && draft.access().getAdministratorsCount() > 0)
                                        ? other.access().getAdministratorsList()
                                        : administrators)
                        .build());
        Map<String, String> reserved = Revocations.reservations(other.access());
        reserved.keySet().removeAll(Revocations.outright(draft.access()));
        Revocations.refuse(later, new LinkedHashSet<>(other.access().getRevokedList()), reserved);
        restrict(draft, later, Map.of());
    }

    /// Takes some identities off one tenant, and revokes those that nothing else lists.
    public static void revoke(DocumentDraft draft, String name, Set<String> revoked) {
        TenantDocument own = Objects.requireNonNull(draft.tenants().get(name));
        draft.tenants().put(name, restricted(own, without(own, revoked), List.of()));
        Revocations.refuse(draft, new TreeSet<>(revoked), Map.of());
    }

    /// Suspends the tenants that the later documents have suspended, and returns their names.
    public static List<String> keepSuspensions(DocumentDraft draft, DocumentDraft later) {
        List<String> suspended = new ArrayList<>();
        later.tenants()
                .forEach((name, tenant) -> {
                    TenantDocument own = draft.tenants().get(name);
                    if (own != null
                            && own.getId().equals(tenant.getId())
                            && isActive(own)
                            && !isActive(tenant)) {
                        draft.tenants().put(name, own.toBuilder().setActive(false).build());
                        suspended.add(name);
                    }
                });
        return suspended;
    }

    private static TenantDocument without(TenantDocument tenant, Set<String> revoked) {
        TenantDocument.Builder kept = tenant.toBuilder();
        kept.getIdentitiesBuilder()
                .clearCertificates()
                .addAllCertificates(without(tenant.getIdentities().getCertificatesList(), revoked));
        return kept.build();
    }

    private static List<String> without(List<String> identities, Set<String> revoked) {
        return identities.stream().filter(identity -> !revoked.contains(identity)).toList();
    }

    private static TenantDocument restricted(
            TenantDocument own, @Nullable TenantDocument later, List<String> reserved) {
        Identities.Builder allowed =
                later != null && later.getId().equals(own.getId())
                        ? later.getIdentities().toBuilder()
                        : Identities.newBuilder();
        allowed.addAllCertificates(reserved);
        Identities.Builder kept = Identities.newBuilder();
        // Without an id, the later tenant may be another owner of the name.
        allowed.getCertificatesList().stream()
                .filter(identity ->
                        !own.getId().isEmpty()
                                || own.getIdentities().getCertificatesList().contains(identity))
                .forEach(kept::addCertificates);
        // A server name admits any certificate to a tenant that lists none.
        if (kept.getCertificatesCount() > 0
                || (allowed.getCertificatesCount() == 0
                        && own.getIdentities().getCertificatesCount() == 0)) {
            own.getIdentities().getServerNamesList().stream()
                    .filter(allowed.getServerNamesList()::contains)
                    .forEach(kept::addServerNames);
        }
        return kept.build().equals(own.getIdentities())
                ? own
                : own.toBuilder().setIdentities(kept).build();
    }

    public static boolean isActive(TenantDocument tenant) {
        return !tenant.hasActive() || tenant.getActive();
    }
}
