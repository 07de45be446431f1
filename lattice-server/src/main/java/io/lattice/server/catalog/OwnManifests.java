package io.lattice.server.catalog;

import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.manifest.Manifest;
import io.lattice.gateway.groups.GroupClient;
import io.lattice.raft.GroupHandle;
import io.lattice.server.config.LatticeConfig;
import java.io.IOException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The manifests of a cluster without a control plane. They combine the members that the first
/// group has agreed on with the catalog in that group. Thread-safe.
public record OwnManifests(CatalogManifest source, @Nullable AgreedManifest agreed)
        implements Manifests {
    static OwnManifests open(LatticeConfig config) throws IOException {
        ConfiguredIdentities.requireEnforceable(config);
        Manifest configured = TenantMapping.standalone(config).current();
        if (!config.cluster().join().isEmpty()) {
            return new OwnManifests(catalogOver(config, configured), null);
        }
        AgreedManifest agreed = AgreedManifest.open(config, configured);
        CatalogManifest catalog = catalogOver(config, agreed.current());
        agreed.follow(catalog::setFirstGroup);
        return new OwnManifests(catalog, agreed);
    }

    /// Returns the manifest with which this node forces a new cluster.
    public static Manifest ofSurvivor(LatticeConfig config) throws IOException {
        Manifest first = TenantMapping.standalone(config).current();
        if (config.cluster().join().isEmpty()) {
            first = AgreedManifest.ofSurvivor(config, first);
        }
        return catalogOver(config, first).current();
    }

    /// Adds the node's copy of the catalog to a manifest that has only the first group.
    private static CatalogManifest catalogOver(LatticeConfig config, Manifest first)
            throws IOException {
        return new CatalogManifest(
                config.paths().dataDir(),
                first,
                TenantMapping.defaults(config),
                config.tenants().defaultTenant(),
                config.cluster().join().isEmpty());
    }

    @Override
    public void follow(Consumer<Manifest> listener) {
        source.follow(listener);
    }

    @Override
    public FollowedCatalog connect(
            String nodeId,
            LifeKeeper life,
            GroupClient groups,
            Supplier<@Nullable GroupHandle> firstGroup) {
        return new OwnCatalog(nodeId, source, life, groups, firstGroup);
    }

    @Override
    public @Nullable ManifestDocuments confirmedDocuments() {
        return null;
    }

    @Override
    public boolean isUnconfirmed() {
        return false;
    }

    @Override
    public boolean isRefusing() {
        return false;
    }

    @Override
    public boolean isExposed() {
        return false;
    }

    @Override
    public void close() {}
}
