package io.lattice.server.node;

import io.lattice.cp.document.TenantDefaults;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.config.TenantConfig;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// Converts the tenant settings of the configuration into the types of the manifest, the
/// description of a cluster's tenants and Raft groups. In standalone mode the settings become the
/// whole manifest. If an external control plane supplies the manifest, they become only the
/// defaults for its tenants.
final class TenantMapping {
    private TenantMapping() {}

    /// Returns the configured defaults for settings that a tenant's manifest document omits.
    static TenantDefaults defaults(LatticeConfig config) {
        // With a control plane no tenant has its own TOML table, so any tenant has the shared
        // defaults.
        TenantConfig any =
                Objects.requireNonNull(
                        config.tenants().tenants().get(config.tenants().defaultTenant()));
        return new TenantDefaults(
                any.leaseTtl(), any.quota(), config.tenants().watchIdleTimeout(), any.compaction());
    }

    /// Returns the manifest of a cluster without a control plane.
    static StandaloneManifest standalone(LatticeConfig config) {
        Map<String, StandaloneManifest.Entry> entries = new HashMap<>();
        config.tenants()
                .tenants()
                .forEach((name, tenant) ->
                        entries.put(
                                name,
                                new StandaloneManifest.Entry(
                                        new Manifest.Access(
                                                Set.copyOf(tenant.identities()),
                                                Set.copyOf(tenant.serverNames())),
                                        tenant.leaseTtl(),
                                        tenant.quota(),
                                        new Manifest.Service(
                                                true,
                                                config.tenants().watchIdleTimeout(),
                                                tenant.compaction()))));
        return new StandaloneManifest(
                entries,
                config.cluster().peers().stream()
                        .map(p -> new Manifest.Replica(p.nodeId(), p.raftAddress().toString()))
                        .toList());
    }
}
