package io.lattice.cp.document;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.lattice.cp.manifest.AccessRules;
import io.lattice.proto.manifest.AccessDocument;
import io.lattice.proto.manifest.FirstListing;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/// Keeps the access document consistent with edits of the identities that tenants and administrators have.
public final class Revocations {
    /// The limit of the access document's text. At the limit, a closed cluster forgets its oldest
    /// revocations. An open cluster would admit those certificates again, so its edit is invalid.
    static final int BYTES_MAX = 768 << 10;

    private Revocations() {}

    /// Updates the access document of an edited draft. Every identity that either draft revokes or
    /// that the earlier one lists is revoked, unless the edited one lists it. An identity that several
    /// tenants list stays with the one that had it first. The result needs feature level 4.
    public static void record(DocumentDraft earlier, DocumentDraft edited) {
        SortedMap<String, List<String>> before = tenantsByIdentity(earlier);
        SortedMap<String, List<String>> after = tenantsByIdentity(edited);
        SequencedSet<String> revoked = new LinkedHashSet<>(earlier.access().getRevokedList());
        revoked.addAll(edited.access().getRevokedList());
        revoked.addAll(before.keySet());
        revoked.addAll(earlier.access().getAdministratorsList());
        revoked.removeIf(
                identity -> after.containsKey(identity) || !Shape.IDENTITY.matches(identity));
        edited.access().getAdministratorsList().forEach(revoked::remove);

        Map<String, String> first = firstTenants(earlier.access());
        before.forEach((identity, tenants) -> {
            if (tenants.size() == 1) {
                first.put(identity, tenants.getFirst());
            }
        });
        first.putAll(firstTenants(edited.access()));
        Map<String, String> reserved = reservations(edited.access());
        reserved.keySet().removeAll(before.keySet());
        reserved.keySet().removeAll(outright(earlier.access()));
        AccessDocument.Builder access =
                edited.access().toBuilder().clearShared().clearRevoked().addAllRevoked(revoked);
        after.forEach((identity, tenants) -> {
            String tenant = first.get(identity);
            if (tenant != null && tenants.size() > 1 && tenants.contains(tenant)) {
                access.addSharedBuilder().setIdentity(identity).setTenant(tenant);
            }
        });

        if (access.getAdministratorsCount() > 0) {
            int excess = bytes(access.build()) - BYTES_MAX;
            while (excess > 0 && !revoked.isEmpty()) {
                excess -= revoked.removeFirst().length();
            }
            access.clearRevoked().addAllRevoked(revoked);
        }
        reserved.keySet().retainAll(revoked);
        edited.setAccess(withReservations(access.build(), reserved));
    }

    /// Returns the identities that get nothing only because their tenant is absent, each with that tenant's id or name.
    public static Map<String, String> reservations(AccessDocument access) {
        Map<String, String> reserved = new TreeMap<>(firstTenants(access));
        reserved.keySet().retainAll(new HashSet<>(access.getRevokedList()));
        return reserved;
    }

    /// Returns the revoked identities that are reserved for no tenant.
    public static Set<String> outright(AccessDocument access) {
        return Sets.difference(
                new LinkedHashSet<>(access.getRevokedList()), firstTenants(access).keySet());
    }

    /// Revokes those of some identities that a draft does not list.
    ///
    /// @param holders the tenants for which some of them are reserved
    public static void refuse(
            DocumentDraft draft, Set<String> identities, Map<String, String> holders) {
        Set<String> listed = tenantsByIdentity(draft).keySet();
        Map<String, String> first = firstTenants(draft.access());
        Set<String> unlisted = Sets.difference(identities, listed);
        first.keySet().removeAll(unlisted);
        first.putAll(Maps.filterKeys(holders, unlisted::contains));
        draft.setAccess(
                withShared(
                        draft.access().toBuilder().clearShared().addAllRevoked(unlisted), first));
        record(draft, draft);
    }

    /// Reservations that do not fit into the document become revocations.
    private static AccessDocument withReservations(
            AccessDocument access, Map<String, String> reserved) {
        AccessDocument whole = withShared(access.toBuilder(), reserved);
        return reserved.isEmpty() || bytes(whole) > BYTES_MAX ? access : DocumentOrder.of(whole);
    }

    private static AccessDocument withShared(
            AccessDocument.Builder access, Map<String, String> tenants) {
        tenants.forEach((identity, tenant) ->
                access.addSharedBuilder().setIdentity(identity).setTenant(tenant));
        return access.build();
    }

    /// Adds what a node remembers to a draft's access document, as older than what that has.
    public static void add(AccessRules remembered, DocumentDraft draft) {
        AccessDocument stored = draft.access();
        Set<String> older = new TreeSet<>(remembered.revoked());
        stored.getRevokedList().forEach(older::remove);
        Map<String, String> first = new TreeMap<>(remembered.firstTenants());
        first.putAll(firstTenants(stored));
        AccessDocument.Builder access =
                stored.toBuilder()
                        .clearRevoked()
                        .addAllRevoked(older)
                        .addAllRevoked(stored.getRevokedList())
                        .clearShared();
        draft.setAccess(withShared(access, first));
    }

    /// Returns the first tenant of each shared identity.
    static Map<String, String> firstTenants(AccessDocument access) {
        Map<String, String> first = new HashMap<>();
        for (FirstListing listing : access.getSharedList()) {
            first.put(listing.getIdentity(), listing.getTenant());
        }
        return first;
    }

    static int bytes(AccessDocument access) {
        return CanonicalJson.of(access).toString().getBytes(StandardCharsets.UTF_8).length;
    }

    private static SortedMap<String, List<String>> tenantsByIdentity(DocumentDraft draft) {
        SortedMap<String, List<String>> tenants = new TreeMap<>();
        draft.tenants()
                .forEach((name, tenant) -> {
                    for (String identity : tenant.getIdentities().getCertificatesList()) {
                        tenants.computeIfAbsent(identity, _ -> new ArrayList<>()).add(name);
                    }
                });
        return tenants;
    }
}
