package io.lattice.cli.tenants;

import io.lattice.cli.client.EtcdClient;
import io.lattice.proto.admin.AccessStatus;
import io.lattice.proto.admin.DescribeAccessRequest;
import io.lattice.proto.admin.ListTenantsRequest;
import io.lattice.proto.admin.TenantStatus;
import io.lattice.proto.manifest.Identities;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import picocli.CommandLine.Option;

/// Checks the identities that a command is about to give to a tenant. A client that does not choose a tenant reaches only
/// one, so an identity that is in use elsewhere leaves it in another tenant than the operator expects.
final class NewIdentities {
    /// Several names that were meant as a list. A single name with a comma has a space or other punctuation too.
    private static final Pattern LIST = Pattern.compile("[\\w.@-]+(,[\\w.@-]+)+");

    @Option(
            names = "--share",
            description =
                    "Accept an identity that another tenant lists, or that is an administrator's.")
    private boolean share;

    /// Returns the identities that the tenant lists so far; none if the command names no identity.
    ///
    /// @param given the identities and server names that the command names
    /// @throws IOException if one of the identities is refused
    List<String> check(EtcdClient cluster, String tenant, Identities given)
            throws IOException, InterruptedException {
        if (given.getCertificatesCount() == 0) {
            return List.of();
        }
        Map<String, Identities> tenants = new TreeMap<>();
        for (TenantStatus status :
                cluster.admin(admin -> admin.listTenants(ListTenantsRequest.getDefaultInstance()))
                        .getTenantsList()) {
            tenants.put(status.getName(), status.getDocument().getIdentities());
        }
        Identities own = tenants.getOrDefault(tenant, Identities.getDefaultInstance());
        List<String> added =
                given.getCertificatesList().stream()
                        .filter(identity -> !own.getCertificatesList().contains(identity))
                        .toList();
        for (String identity : added) {
            if (LIST.matcher(identity).matches()) {
                throw new IOException(
                        "\"%s\" would be a single identity. Repeat the option for each identity, instead of separating them with commas."
                                .formatted(identity));
            }
        }
        if (!share && !added.isEmpty()) {
            // A server name is how the clients of a shared identity choose.
            if (given.getServerNamesCount() + own.getServerNamesCount() == 0) {
                requireUnlisted(tenant, added, tenants);
            }
            requireNoAdministrator(cluster, tenant, added, tenants);
        }
        return own.getCertificatesList();
    }

    private static void requireUnlisted(
            String tenant, List<String> added, Map<String, Identities> tenants) throws IOException {
        for (Map.Entry<String, Identities> other : tenants.entrySet()) {
            for (String identity : added) {
                if (other.getValue().getCertificatesList().contains(identity)) {
                    throw new IOException(
                            "tenant %1$s already lists the identity %2$s, so that client would go on using tenant %1$s, and not %3$s. Use another certificate, or first run `lattice tenant set %1$s --remove-identity %2$s`. If the client is to choose between both tenants, add --share."
                                    .formatted(other.getKey(), identity, tenant));
                }
            }
        }
    }

    /// An administrator's calls go to the default tenant only until the first tenant lists its identity.
    private static void requireNoAdministrator(
            EtcdClient cluster, String tenant, List<String> added, Map<String, Identities> tenants)
            throws IOException, InterruptedException {
        AccessStatus access =
                cluster.admin(
                        admin -> admin.describeAccess(DescribeAccessRequest.getDefaultInstance()));
        if (access.getDefaultTenant().isEmpty() || access.getDefaultTenant().equals(tenant)) {
            return;
        }
        for (String identity : added) {
            if ((access.getAdministratorsList().contains(identity)
                            || access.getConfiguredAdministratorsList().contains(identity))
                    && tenants.values().stream()
                            .noneMatch(it -> it.getCertificatesList().contains(identity))) {
                throw new IOException(
                        "the identity %s is an administrator's. All its calls, including snapshots and `etcdctl auth enable`, would go to tenant %s instead of the default tenant. Use a certificate of that tenant's own, or add --share."
                                .formatted(identity, tenant));
            }
        }
    }
}
