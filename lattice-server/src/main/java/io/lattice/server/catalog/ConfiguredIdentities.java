package io.lattice.server.catalog;

import io.lattice.server.config.InitialState;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.config.TenantConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// Refuses a configuration whose tenant tables have new identities or server names, unless the node
/// has TLS and is closed. Those that the node has served before pass, so that an upgrade locks out no
/// listed client. It only reads the data directory.
public final class ConfiguredIdentities {
    private ConfiguredIdentities() {}

    /// Checks a node's configuration against what its data directory remembers.
    ///
    /// @throws IOException if the configuration is refused, or a file cannot be read
    public static void requireEnforceable(LatticeConfig config) throws IOException {
        Map<String, TenantConfig> tables = new TreeMap<>(config.tenants().tenants());
        tables.values()
                .removeIf(table -> table.identities().isEmpty() && table.serverNames().isEmpty());
        if (tables.isEmpty()
                || !config.tenants().defaultTenantOpen()
                || !config.cluster().join().isEmpty()) {
            return;
        }
        Path data = config.paths().dataDir();
        SeenNames names = new SeenNames(data, config.tenants().defaultTenant());
        // A new member takes the tenants of a cluster whose other members have accepted them.
        boolean joins = names.isEmpty() && config.cluster().initialState() == InitialState.EXISTING;
        if (joins || CatalogManifest.overridesConfiguration(data)) {
            return;
        }
        Set<String> listed = SeenIdentities.listedIn(data);
        for (Map.Entry<String, TenantConfig> entry : tables.entrySet()) {
            TenantConfig table = entry.getValue();
            boolean served =
                    table.identities().isEmpty()
                            ? names.hasServed(entry.getKey(), table.serverNames())
                            : listed.containsAll(table.identities());
            if (!served) {
                throw new IOException(refusal(entry.getKey(), config.grpc().insecure()));
            }
        }
    }

    private static String refusal(String tenant, boolean insecure) {
        String closing =
                "set tenants.default_tenant_open = false and admin.identities = [\"IDENTITY\"] on every node, with the identity of your own certificate. Then list the default tenant's clients in [tenants.tenant.default]. If you have closed the cluster with `lattice cluster close --admin IDENTITY`, remove identities and server_names from the tenant tables instead, because its catalog has replaced them.";
        return insecure
                ? "[tenants.tenant.%s] has identities or server names, but the client port has no TLS, so any client could use that tenant. Remove them, or turn on TLS and close the cluster. To close it, %s"
                        .formatted(tenant, closing)
                : "[tenants.tenant.%s] has identities or server names, but the cluster is open, so a certificate that no tenant lists could use the default tenant. To close the cluster, %s"
                        .formatted(tenant, closing);
    }
}
