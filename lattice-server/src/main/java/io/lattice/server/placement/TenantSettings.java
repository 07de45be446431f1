package io.lattice.server.placement;

import com.google.common.base.Splitter;
import com.google.common.collect.ImmutableSet;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.grpc.Status;
import io.lattice.cp.document.NameDistance;
import io.lattice.proto.admin.UpdateTenantRequest;
import io.lattice.proto.manifest.TenantDocument;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/// Applies the settings of a request to a tenant's document. The other fields of the document record
/// where the tenant lives, and no request sets them.
final class TenantSettings {
    private static final Set<String> SETTINGS =
            ImmutableSet.of(
                    "active",
                    "identities",
                    "quotas",
                    "lease_ttl",
                    "watch_idle_timeout_ms",
                    "auto_compaction");

    private TenantSettings() {}

    /// Returns a document with the changes of a request. Repeating the request changes nothing more.
    ///
    /// @param revoked the revoked identities, which an earlier attempt may have removed
    static TenantDocument apply(
            TenantDocument document, UpdateTenantRequest request, Collection<String> revoked) {
        TenantDocument changed = apply(document, request.getSettings(), request.getResetList());
        List<String> listed = changed.getIdentities().getCertificatesList();
        Set<String> identities = new LinkedHashSet<>(listed);
        for (String identity : request.getRemoveIdentitiesList()) {
            if (request.getAddIdentitiesList().contains(identity)) {
                throw ClusterCatalog.refusal(
                        Status.INVALID_ARGUMENT,
                        "the identity %s cannot be both added and removed"
                                .formatted(ClusterCatalog.quote(identity)));
            }
            // A typo must not look like a revocation.
            if (!listed.contains(identity) && !revoked.contains(identity)) {
                throw ClusterCatalog.refusal(
                        Status.FAILED_PRECONDITION,
                        "tenant %s does not list the identity %s"
                                        .formatted(
                                                request.getName(), ClusterCatalog.quote(identity))
                                + NameDistance.suggestion(identity, listed));
            }
            identities.remove(identity);
        }
        identities.addAll(request.getAddIdentitiesList());
        if (identities.equals(Set.copyOf(listed))) {
            return changed;
        }
        TenantDocument.Builder edited = changed.toBuilder();
        edited.getIdentitiesBuilder().clearCertificates().addAllCertificates(identities);
        return edited.build();
    }

    /// Returns a document with changed settings.
    ///
    /// @param reset the paths of the settings that return to their defaults
    static TenantDocument apply(TenantDocument document, TenantDocument given, List<String> reset) {
        given.getAllFields().keySet().forEach(field -> requireSetting(field.getName()));
        TenantDocument.Builder changed = document.toBuilder();
        reset.forEach(path -> reset(changed, path));
        if (given.getIdentities().getCertificatesCount() > 0) {
            changed.getIdentitiesBuilder().clearCertificates();
        }
        if (given.getIdentities().getServerNamesCount() > 0) {
            changed.getIdentitiesBuilder().clearServerNames();
        }
        if (given.hasAutoCompaction()) {
            changed.clearAutoCompaction();
        }
        changed.mergeFrom(given);
        return (changed.getActive() ? changed.clearActive() : changed).build();
    }

    private static void reset(TenantDocument.Builder document, String path) {
        List<String> names = Splitter.on('.').limit(2).splitToList(path);
        requireSetting(names.getFirst());
        FieldDescriptor field = TenantDocument.getDescriptor().findFieldByName(names.getFirst());
        if (names.size() == 1) {
            document.clearField(field);
            return;
        }
        FieldDescriptor inner =
                field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
                        ? field.getMessageType().findFieldByName(names.getLast())
                        : null;
        if (inner == null) {
            throw ClusterCatalog.refusal(
                    Status.INVALID_ARGUMENT,
                    "cannot reset the unknown setting %s: expected %s or one of its fields"
                            .formatted(ClusterCatalog.quote(path), field.getName()));
        }
        document.getFieldBuilder(field).clearField(inner);
    }

    private static void requireSetting(String field) {
        if (!SETTINGS.contains(field)) {
            throw ClusterCatalog.refusal(
                    Status.INVALID_ARGUMENT,
                    "%s is not a tenant setting that can be changed: expected one of %s"
                            .formatted(ClusterCatalog.quote(field), String.join(", ", SETTINGS)));
        }
    }

    static boolean isActive(TenantDocument document) {
        return !document.hasActive() || document.getActive();
    }
}
