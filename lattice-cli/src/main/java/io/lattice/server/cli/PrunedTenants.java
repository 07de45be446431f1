package io.lattice.server.cli;

import com.google.protobuf.ByteString;
import io.lattice.cp.client.ControlPlaneClient;
import io.lattice.cp.client.ControlPlaneException;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.document.Problem;
import io.lattice.proto.manifest.TenantDocument;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Remembers the certificates of the tenants that `cp apply --prune` has dropped. Their data stays in
/// the cluster, and the nodes cannot tell two owners of a name apart if neither has an id. There is one
/// key for each such name. It is outside the manifest, so nodes of any version ignore it.
///
/// A client may be permitted only the manifest's keys, so a failure is only a warning.
///
/// @param client reaches the keys under [#PREFIX]
/// @param before the tenants that the control plane has
/// @param after the tenants that it is to have
record PrunedTenants(
        ControlPlaneClient client,
        Map<String, TenantDocument> before,
        Map<String, TenantDocument> after,
        PrintWriter err) {
    static final String PREFIX = "/clustor/pruned/";

    /// Returns a problem for each added tenant that would get the data of other certificates.
    List<Problem> problems() {
        Map<String, List<String>> added = onlyIn(after, before);
        List<Problem> problems = new ArrayList<>();
        try {
            Map<String, ByteString> pruned = added.isEmpty() ? Map.of() : client.read().values();
            added.forEach((name, certificates) -> {
                ByteString noted = pruned.get(PREFIX + name);
                List<String> former =
                        noted == null ? certificates : noted.toStringUtf8().lines().toList();
                if (!former.equals(certificates) && Collections.disjoint(former, certificates)) {
                    problems.add(
                            new Problem(
                                    ManifestDocuments.TENANTS + name,
                                    "identities.certificates",
                                    "the certificates %1$s would get access to the data of an earlier tenant %3$s, which was pruned and had the certificates %2$s. If this is the same tenant, list one of its former certificates. For a new owner, run `lattice tenant create %3$s`, which checks for leftover data."
                                            .formatted(certificates, former, name)));
                }
            });
        } catch (ControlPlaneException e) {
            warn(e.getMessage());
        }
        return problems;
    }

    /// Notes the tenants that are about to be dropped.
    void note() {
        Map<String, String> notes = new TreeMap<>();
        onlyIn(before, after)
                .forEach((name, certificates) ->
                        notes.put(PREFIX + name, String.join("\n", certificates)));
        try {
            if (!notes.isEmpty()
                    && client.commit(client.read(), List.of(), notes, List.of()).isEmpty()) {
                warn("someone else is pruning tenants at the same time");
            }
        } catch (ControlPlaneException e) {
            warn(e.getMessage());
        }
    }

    /// Returns the certificates of the tenants without an id that only the first set has.
    private static Map<String, List<String>> onlyIn(
            Map<String, TenantDocument> some, Map<String, TenantDocument> others) {
        Map<String, List<String>> certificates = new TreeMap<>();
        some.forEach((name, document) -> {
            if (document.getId().isEmpty() && !others.containsKey(name)) {
                certificates.put(name, document.getIdentities().getCertificatesList());
            }
        });
        return certificates;
    }

    private void warn(@Nullable String reason) {
        err.printf(
                "lattice: warning: cannot read or update the record of pruned tenants under %s, so a new tenant that reuses a pruned tenant's name would get its data. Add new tenants with `lattice tenant create`, which checks for leftover data. Cause: %s%n",
                PREFIX, reason);
    }
}
