package io.lattice.server.catalog;

import io.lattice.cp.document.TenantDefaults;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.config.TenantConfig;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/// Converts the tenant settings of the configuration into the types of the manifest, the
/// description of a cluster's tenants and Raft groups. Until the cluster's catalog is first
/// changed, the settings are the whole manifest. After that, or with a control plane, they are only
/// the defaults for its tenants.
final class TenantMapping {
    private TenantMapping() {}

    /// Returns the configured defaults for settings that a tenant's manifest document omits.
    static TenantDefaults defaults(LatticeConfig config) {
        TenantConfig any = config.tenants().defaults();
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
        // A node that joins knows only addresses of the first group, until it has the catalog.
        Stream<Manifest.Replica> asked =
                config.cluster().join().stream().map(it -> Manifest.Replica.at(it.toString()));
        return new StandaloneManifest(
                entries,
                Stream.concat(
                                asked,
                                config.cluster().peers().stream()
                                        .map(p ->
                                                new Manifest.Replica(
                                                        p.nodeId(), p.raftAddress().toString())))
                        .toList());
    }
}
