package io.lattice.cp.document;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import io.lattice.cp.manifest.AccessRules;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.manifest.AccessDocument;
import io.lattice.proto.manifest.TenantDocument;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/// The catalog that a snapshot of the default tenant carries, so that a cluster that is restored from it
/// admits no other clients to that data. It names no other tenant's identity. A closed cluster needs
/// none, and an open one revokes their digests.
public final class SnapshotAccess {
    private SnapshotAccess() {}

    /// Returns the documents for a node's manifest, by key. There are none if it refuses no certificate.
    public static Map<String, String> of(Manifest manifest, String defaultTenant)
            throws IOException {
        return of(
                manifest.access().administrators(),
                manifest.access().revoked(),
                Maps.transformValues(manifest.tenants(), tenant -> tenant.access().identities()),
                defaultTenant);
    }

    /// Returns the documents for a saved catalog.
    public static Map<String, String> of(DocumentDraft saved, String defaultTenant)
            throws IOException {
        return of(
                saved.access().getAdministratorsList(),
                saved.access().getRevokedList(),
                Maps.transformValues(
                        saved.tenants(), tenant -> tenant.getIdentities().getCertificatesList()),
                defaultTenant);
    }

    private static Map<String, String> of(
            Collection<String> administrators,
            Collection<String> revoked,
            Map<String, Collection<String>> listed,
            String defaultTenant)
            throws IOException {
        Collection<String> own = listed.getOrDefault(defaultTenant, List.of());
        DocumentDraft draft = new DocumentDraft(Set.of(StandaloneManifest.GROUP));
        AccessDocument.Builder access =
                AccessDocument.newBuilder().addAllAdministrators(administrators);
        if (administrators.isEmpty()) {
            Stream.concat(revoked.stream(), listed.values().stream().flatMap(Collection::stream))
                    .filter(identity -> !own.contains(identity))
                    .map(AccessRules::concealed)
                    .sorted()
                    .forEach(access::addRevoked);
        } else {
            TenantDocument.Builder tenant =
                    TenantDocument.newBuilder()
                            .setGroup(StandaloneManifest.GROUP)
                            .setRoutingEpoch(1);
            own.forEach(identity -> tenant.getIdentitiesBuilder().addCertificates(identity));
            draft.tenants().put(defaultTenant, tenant.build());
        }
        draft.setAccess(access.build());
        return switch (draft.check()) {
            case ManifestDocuments.Outcome.Good(ManifestDocuments valid) -> valid.canonical();
            case ManifestDocuments.Outcome.Refused(List<Problem> problems) ->
                    throw new IOException(
                            "the snapshot cannot carry the cluster's access: "
                                    + problems.getFirst());
        };
    }

    /// Returns those of a snapshot's documents that apply when its data goes to a tenant.
    ///
    /// @throws IOException if this version cannot read them
    public static SortedMap<String, ByteString> restored(
            Map<String, ByteString> carried, String tenant) throws IOException {
        SortedMap<String, ByteString> kept = new TreeMap<>(carried);
        kept.keySet()
                .retainAll(Set.of(ManifestDocuments.ACCESS, ManifestDocuments.TENANTS + tenant));
        var _ = CatalogDocuments.empty(StandaloneManifest.GROUP).replacedBy(kept);
        return kept;
    }
}
