package io.lattice.server.placement;

import com.google.common.collect.Maps;
import io.grpc.Status;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.Restrictions;
import io.lattice.cp.document.Revocations;
import io.lattice.cp.manifest.AccessRules;
import io.lattice.gateway.admission.Admitted;
import io.lattice.gateway.admission.Client;
import io.lattice.gateway.admission.NodeIdentities;
import io.lattice.gateway.admission.Tenants;
import io.lattice.proto.manifest.TenantDocument;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/// Applies the rules of access to every edit of the catalog. Thread-safe.
///
/// @param tenants supplies this node's tenants, with the revocations that it remembers
public record AccessEdits(Supplier<Tenants> tenants, NodeIdentities nodes, String defaultTenant) {
    private static final Pattern SHELL_WORD = Pattern.compile("\\w[\\w@:/.-]*");

    /// Checks an edit, and records in its access document what it revokes.
    ///
    /// @param earlier a copy of the documents before the edit, which this method changes
    /// @throws StatusRuntimeException if the edit lists a node, if it leaves identities or server
    ///     names without effect, or if the caller is not an administrator both before and after it
    void apply(DocumentDraft earlier, DocumentDraft edited) {
        requireNoNode(earlier, edited);
        Revocations.add(tenants.get().access(), earlier);
        Revocations.record(earlier, edited);
        Admitted caller = Admitted.ifAny();
        if (caller == null) {
            return;
        }
        if (caller.client().kind() == Client.Kind.INSECURE) {
            requireNoNewRestriction(earlier, edited);
            return;
        }
        if (!administers(caller, earlier)) {
            throw ClusterCatalog.refusal(
                    Status.PERMISSION_DENIED,
                    "your certificate no longer has administrator rights. Use the certificate of a current administrator.");
        }
        if (caller.rules().defaultTenantOpen() && edited.access().getAdministratorsCount() == 0) {
            requireNoNewCustomer(caller, earlier, edited);
        }
        requireNoneLeftWithServerNames(earlier, edited);
        if (!administers(caller, edited)) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "this change would take the administrator rights away from your own certificate. First make one of its identities %s an administrator with `lattice cluster close --admin`."
                            .formatted(new TreeSet<>(caller.client().identities())));
        }
    }

    private static void requireNoNewRestriction(DocumentDraft earlier, DocumentDraft edited) {
        List<String> added = Restrictions.added(earlier.tenants(), edited.tenants());
        if (!added.isEmpty()) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "cannot give identities or server names to tenant %s, because the client port has no TLS, so any client could use the tenant. Turn on TLS with client certificates, and close the cluster with `lattice cluster close --admin IDENTITY`. To share the tenant with all clients, leave out --identity and --server-name."
                            .formatted(added.getFirst()));
        }
    }

    /// Checks an edit after which the cluster is open. The default tenant may gain identities, because
    /// its clients must be listed before the cluster is closed.
    private void requireNoNewCustomer(
            Admitted caller, DocumentDraft earlier, DocumentDraft edited) {
        if (earlier.access().getAdministratorsCount() > 0) {
            List<String> present = Restrictions.present(further(edited));
            if (!present.isEmpty()) {
                throw ClusterCatalog.refusal(
                        Status.FAILED_PRECONDITION,
                        "cannot open the cluster, because tenant %s has identities or server names, which need a closed cluster. To admit more clients to the default tenant, list them with `lattice tenant set %s --identity`."
                                .formatted(present.getFirst(), defaultTenant));
            }
        }
        List<String> added = Restrictions.added(earlier.tenants(), further(edited));
        if (!added.isEmpty()) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "cannot give identities or server names to tenant %s while the cluster is open, because a certificate that no tenant lists could use the default tenant. Close the cluster with `lattice cluster close --admin %s`, or with tenants.default_tenant_open = false on every node. If applications use the default tenant, list them before that with `lattice tenant set %s --identity`."
                            .formatted(added.getFirst(), ownIdentity(caller), defaultTenant));
        }
    }

    /// Returns an identity of the caller that can be pasted into a command, or else a placeholder.
    private String ownIdentity(Admitted caller) {
        Set<String> named = caller.rules().identities();
        return caller.client().identities().stream()
                .filter(identity -> SHELL_WORD.matcher(identity).matches())
                .min(
                        Comparator.comparing((String identity) -> !named.contains(identity))
                                .thenComparing(nodes::contains)
                                .thenComparing(Comparator.naturalOrder()))
                .orElse("IDENTITY");
    }

    private void requireNoneLeftWithServerNames(DocumentDraft earlier, DocumentDraft edited) {
        List<String> exposed = Restrictions.leftWithServerNames(earlier.tenants(), further(edited));
        if (!exposed.isEmpty()) {
            throw ClusterCatalog.refusal(
                    Status.FAILED_PRECONDITION,
                    "cannot remove the last identity of tenant %1$s, because its server name would then admit every certificate that was never listed. Remove both with `lattice tenant set %1$s --reset identity,server-name`."
                            .formatted(exposed.getFirst()));
        }
    }

    /// Returns the tenants other than the default tenant.
    private Map<String, TenantDocument> further(DocumentDraft documents) {
        return Maps.filterKeys(documents.tenants(), name -> !name.equals(defaultTenant));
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
        return Restrictions.present(further(documents)).isEmpty()
                && !AccessRules.revokes(documents.access().getRevokedList(), client.identities())
                && (alone
                        || (caller.rules().defaultTenantOpen()
                                && documents.tenants().containsKey(defaultTenant)));
    }

    private static List<String> identities(TenantDocument tenant) {
        return tenant.getIdentities().getCertificatesList();
    }
}
