package io.lattice.server.placement;

import com.google.common.collect.Maps;
import io.grpc.Status;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.Revocations;
import io.lattice.cp.manifest.AccessRules;
import io.lattice.gateway.admission.Admitted;
import io.lattice.gateway.admission.Client;
import io.lattice.gateway.admission.NodeIdentities;
import io.lattice.gateway.admission.Tenants;
import io.lattice.proto.manifest.TenantDocument;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/// Applies the rules of access to every edit of the catalog. Thread-safe.
///
/// @param tenants supplies this node's tenants, with the revocations that it remembers
public record AccessEdits(Supplier<Tenants> tenants, NodeIdentities nodes, String defaultTenant) {
    /// Checks an edit, and records in its access document what it revokes.
    ///
    /// @param earlier a copy of the documents before the edit, which this method changes
    /// @throws StatusRuntimeException if the edit lists a node, or if the caller is not an
    ///     administrator both before and after it
    void apply(DocumentDraft earlier, DocumentDraft edited) {
        requireNoNode(earlier, edited);
        Revocations.add(tenants.get().access(), earlier);
        Revocations.record(earlier, edited);
        Admitted caller = Admitted.ifAny();
        if (caller == null || caller.client().kind() == Client.Kind.INSECURE) {
            return;
        }
        if (!administers(caller, earlier)) {
            throw ClusterCatalog.refusal(
                    Status.PERMISSION_DENIED,
                    "your certificate no longer has administrator rights. Use the certificate of a current administrator.");
        }
        if (!administers(caller, edited)) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "this change would take the administrator rights away from your own certificate. First make one of its identities %s an administrator with `lattice cluster close --admin`."
                            .formatted(new TreeSet<>(caller.client().identities())));
        }
    }

    private void requireNoNode(DocumentDraft earlier, DocumentDraft edited) {
        edited.tenants()
                .forEach((name, tenant) -> {
                    List<String> before =
                            identities(
                                    earlier.tenants()
                                            .getOrDefault(
                                                    name, TenantDocument.getDefaultInstance()));
                    for (String identity : identities(tenant)) {
                        if (nodes.contains(identity) && !before.contains(identity)) {
                            throw ClusterCatalog.refusal(
                                    Status.INVALID_ARGUMENT,
                                    "cannot give the identity %s to a tenant, because a node's certificate has it. Use an identity that only the tenant's clients have."
                                            .formatted(ClusterCatalog.quote(identity)));
                        }
                    }
                });
    }

    private boolean administers(Admitted caller, DocumentDraft documents) {
        Client client = caller.client();
        Set<String> named = new HashSet<>(caller.rules().identities());
        named.addAll(documents.access().getAdministratorsList());
        if (!named.isEmpty()) {
            return client.isIn(named);
        }
        boolean alone = documents.tenants().size() == 1;
        Set<String> listing =
                Maps.filterValues(documents.tenants(), tenant -> client.isIn(identities(tenant)))
                        .keySet();
        if (!listing.isEmpty()) {
            return alone || listing.contains(defaultTenant);
        }
        return !AccessRules.revokes(documents.access().getRevokedList(), client.identities())
                && (alone
                        || (caller.rules().defaultTenantOpen()
                                && documents.tenants().containsKey(defaultTenant)));
    }

    private static List<String> identities(TenantDocument tenant) {
        return tenant.getIdentities().getCertificatesList();
    }
}
