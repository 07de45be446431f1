package io.lattice.cp.document;

import io.lattice.proto.manifest.Identities;
import io.lattice.proto.manifest.TenantDocument;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;

/// Finds the tenants whose identities and server names an edit would leave without effect. These
/// restrict a tenant to certain clients only in a cluster that has TLS and is closed.
public final class Restrictions {
    private Restrictions() {}

    /// Returns the sorted names of the tenants that gain an identity or a server name.
    public static List<String> added(
            Map<String, TenantDocument> before, Map<String, TenantDocument> after) {
        return changed(
                before,
                after,
                (former, now) ->
                        !former.getCertificatesList().containsAll(now.getCertificatesList())
                                || !former.getServerNamesList()
                                        .containsAll(now.getServerNamesList()));
    }

    /// Returns the sorted names of the tenants that have an identity or a server name.
    public static List<String> present(Map<String, TenantDocument> tenants) {
        return added(Map.of(), tenants);
    }

    /// Returns the sorted names of the tenants that lose their last identity but keep a server name.
    /// That name would then admit every certificate that was never listed.
    public static List<String> leftWithServerNames(
            Map<String, TenantDocument> before, Map<String, TenantDocument> after) {
        return changed(
                before,
                after,
                (former, now) ->
                        former.getCertificatesCount() > 0
                                && now.getCertificatesCount() == 0
                                && now.getServerNamesCount() > 0);
    }

    private static List<String> changed(
            Map<String, TenantDocument> before,
            Map<String, TenantDocument> after,
            BiPredicate<Identities, Identities> change) {
        return after.keySet().stream()
                .filter(name -> change.test(identities(before, name), identities(after, name)))
                .sorted()
                .toList();
    }

    private static Identities identities(Map<String, TenantDocument> tenants, String name) {
        return tenants.getOrDefault(name, TenantDocument.getDefaultInstance()).getIdentities();
    }
}
