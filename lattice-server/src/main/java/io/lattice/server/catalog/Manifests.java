package io.lattice.server.catalog;

import io.lattice.cp.agent.CpAgent;
import io.lattice.cp.agent.RefusedManifest;
import io.lattice.cp.cache.CacheLimits;
import io.lattice.cp.client.ClientTls;
import io.lattice.cp.client.ControlPlaneClient;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.gateway.security.SwappableTls;
import io.lattice.gateway.security.TlsFiles;
import io.lattice.gateway.security.TlsReloader;
import io.lattice.server.config.LatticeConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Owns the source of this node's manifest, the description of the tenants and of the nodes that
/// host each Raft group. Without a control plane, it combines the members that the first group has
/// agreed on with the catalog in that group. Otherwise it comes from the control plane, a separate
/// etcd or Lattice cluster. Opening then blocks until a manifest is available, either from the
/// control plane or from the copy on this node's disk. An instance is opened and closed once.
public final class Manifests implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Manifests.class);
    private static final Duration REMINDER = Duration.ofSeconds(10);

    private final ManifestSource source;
    private final @Nullable CpAgent agent;
    private final @Nullable AgreedManifest agreed;
    private final @Nullable CatalogManifest catalog;
    private final @Nullable ControlPlaneCatalog controlPlane;

    private Manifests(CpAgent agent, ControlPlaneCatalog controlPlane) {
        this.source = agent;
        this.agent = agent;
        this.agreed = null;
        this.catalog = null;
        this.controlPlane = controlPlane;
    }

    private Manifests(CatalogManifest catalog, @Nullable AgreedManifest agreed) {
        this.source = catalog;
        this.agent = null;
        this.agreed = agreed;
        this.catalog = catalog;
        this.controlPlane = null;
    }

    /// Opens the configured manifest source. With a control plane, blocks until a manifest is
    /// available from the control plane or from disk, because the node cannot know its groups
    /// without one.
    ///
    /// @param certificates watches the control plane's TLS files for changes after this call
    /// @throws IOException if the certificates cannot be used
    public static Manifests open(LatticeConfig config, TlsReloader certificates)
            throws IOException, InterruptedException {
        return switch (config.controlPlane().mode()) {
            case STANDALONE -> standalone(config);
            case CLUSTOR -> {
                CpAgent.Settings settings = settings(config);
                ClientTls tls = tls(config.controlPlane(), certificates);
                CpAgent agent = CpAgent.start(settings, client(config, settings, tls));
                boolean opened = false;
                try {
                    agent.awaitManifest(REMINDER, () -> remind(agent));
                    opened = true;
                } finally {
                    if (!opened) {
                        agent.close();
                    }
                }
                yield new Manifests(
                        agent,
                        new ControlPlaneCatalog(
                                client(config, settings, tls), settings.defaults()));
            }
        };
    }

    private static Manifests standalone(LatticeConfig config) throws IOException {
        Manifest configured = TenantMapping.standalone(config).current();
        if (!config.cluster().join().isEmpty()) {
            return new Manifests(catalogOver(config, configured), null);
        }
        AgreedManifest agreed = AgreedManifest.open(config, configured);
        CatalogManifest catalog = catalogOver(config, agreed.current());
        agreed.follow(catalog::setFirstGroup);
        return new Manifests(catalog, agreed);
    }

    /// Adds the node's copy of the catalog to a manifest that has only the first group.
    public static CatalogManifest catalogOver(LatticeConfig config, Manifest first)
            throws IOException {
        return new CatalogManifest(
                config.paths().dataDir(),
                first,
                TenantMapping.defaults(config),
                config.tenants().defaultTenant(),
                config.cluster().join().isEmpty());
    }

    private static CpAgent.Settings settings(LatticeConfig config) {
        LatticeConfig.ControlPlane controlPlane = config.controlPlane();
        return new CpAgent.Settings(
                new CacheLimits(controlPlane.cacheTtl(), controlPlane.cacheGrace()),
                TenantMapping.defaults(config),
                config.paths().dataDir());
    }

    private static ControlPlaneClient client(
            LatticeConfig config, CpAgent.Settings settings, @Nullable ClientTls tls)
            throws IOException {
        return new ControlPlaneClient(
                config.controlPlane().endpoints(),
                tls,
                ManifestDocuments.PREFIX,
                settings.patience(),
                System::nanoTime);
    }

    private static @Nullable ClientTls tls(
            LatticeConfig.ControlPlane controlPlane, TlsReloader certificates) throws IOException {
        TlsFiles files = controlPlane.tls();
        boolean secure =
                controlPlane.endpoints().stream()
                        .anyMatch(endpoint -> "https".equals(endpoint.getScheme()));
        if (files == null || !secure) {
            return null;
        }
        SwappableTls swappable = certificates.follow("control plane", files, SwappableTls::new);
        return new ClientTls(swappable.keyManager(), swappable.trustManager());
    }

    private static void remind(CpAgent agent) {
        String outage = agent.outage();
        RefusedManifest refused = agent.refused();
        LOG.warn(
                "waiting for a manifest, since there is none on the disk: {}",
                outage != null
                        ? outage
                        : refused != null
                                ? "the control plane's is refused: " + refused.describe()
                                : "the control plane has none");
    }

    public ManifestSource source() {
        return source;
    }

    /// Registers the callback that receives every later manifest.
    public void follow(Consumer<Manifest> listener) {
        if (agent != null) {
            agent.follow(listener);
        }
        if (catalog != null) {
            catalog.follow(listener);
        }
    }

    /// Returns the manifest that follows the cluster's own catalog, or null with a control plane.
    public @Nullable CatalogManifest catalog() {
        return catalog;
    }

    /// Returns the documents in the control plane, or null if there is none.
    public @Nullable ControlPlaneCatalog controlPlane() {
        return controlPlane;
    }

    /// Returns the control plane's confirmed documents, or null if there are none.
    public @Nullable ManifestDocuments confirmedDocuments() {
        return agent == null ? null : agent.confirmedDocuments();
    }

    /// Reads the control plane soon. The future completes afterwards, or at once if there is none.
    public CompletableFuture<Void> refresh() {
        return agent == null ? CompletableFuture.completedFuture(null) : agent.refresh();
    }

    /// Returns the manifest whose members the cluster itself may change, or null with a control
    /// plane and on a node outside the first group.
    public @Nullable AgreedManifest agreed() {
        return agreed;
    }

    /// Returns whether the last attempt to take up the control plane's manifest has failed.
    public boolean isUnconfirmed() {
        return isRefusing() || (agent != null && agent.outage() != null);
    }

    /// Returns whether this node has rejected the control plane's current manifest.
    public boolean isRefusing() {
        return agent != null && agent.refused() != null;
    }

    @Override
    public void close() {
        if (agent != null) {
            agent.close();
        }
        if (controlPlane != null) {
            controlPlane.close();
        }
    }
}
