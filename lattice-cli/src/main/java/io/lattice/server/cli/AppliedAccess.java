package io.lattice.server.cli;

import io.lattice.cp.client.ControlPlaneClient;
import io.lattice.cp.client.ControlPlaneException;
import io.lattice.cp.document.DocumentDraft;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.document.Problem;
import io.lattice.cp.document.Restrictions;
import io.lattice.proto.manifest.Replica;
import io.lattice.server.catalog.ExposedControlPlane;
import io.lattice.server.config.LatticeConfig;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Keeps `lattice cp apply` from storing identities or server names that would not keep other clients out.
final class AppliedAccess {
    private AppliedAccess() {}

    /// Returns the problems of replacing the stored documents.
    ///
    /// @param node the configuration of a node, or null if the command was given none
    static List<Problem> problems(
            DocumentDraft stored,
            ManifestDocuments applied,
            @Nullable LatticeConfig node,
            ControlPlaneClient client)
            throws ControlPlaneException {
        List<Problem> problems = new ArrayList<>();
        List<String> added = Restrictions.added(stored.tenants(), applied.tenants());
        if (lacksTls(applied, node)) {
            add(
                    problems,
                    added,
                    "identities and server names need TLS, but a node serves its clients without it, so any client could use this tenant. Turn on TLS and use https in clientUrls, or remove this field.");
        } else if (applied.access().getAdministratorsCount() == 0
                && (node == null || node.tenants().defaultTenantOpen())) {
            add(
                    problems,
                    stored.access().getAdministratorsCount() > 0
                            ? Restrictions.present(applied.tenants())
                            : added,
                    "identities and server names need a closed cluster. Add \"access\": {\"administrators\": [\"IDENTITY\"]} to the manifest, or run `lattice cluster close --admin IDENTITY`, with the identity of your own certificate. List the default tenant's clients too, or they lose access.");
        } else if (!added.isEmpty()
                && node != null
                && ExposedControlPlane.isExposed(node, client)) {
            add(problems, added, ExposedControlPlane.CAUSE + ". " + ExposedControlPlane.ADVICE);
        }
        add(
                problems,
                Restrictions.leftWithServerNames(stored.tenants(), applied.tenants()),
                "cannot remove the tenant's last certificate, because its server name would then admit every certificate that was never listed. Remove serverNames too.");
        return problems;
    }

    private static boolean lacksTls(ManifestDocuments applied, @Nullable LatticeConfig node) {
        return (node != null && node.grpc().insecure())
                || applied.groups().values().stream()
                        .flatMap(group -> group.getReplicasList().stream())
                        .anyMatch(AppliedAccess::hasOnlyPlainUrls);
    }

    private static boolean hasOnlyPlainUrls(Replica replica) {
        return replica.getClientUrlsCount() > 0
                && replica.getClientUrlsList().stream().allMatch(url -> url.startsWith("http://"));
    }

    private static void add(List<Problem> problems, List<String> tenants, String message) {
        for (String tenant : tenants) {
            problems.add(new Problem(ManifestDocuments.TENANTS + tenant, "identities", message));
        }
    }
}
