package io.lattice.server.node;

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
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Owns the source of this node's manifest, the description of the tenants and of the nodes that
/// host each Raft group. In standalone mode, the manifest comes from the configuration, but the
/// member list agreed through Raft replaces the configured one after the first membership change.
/// Otherwise the manifest comes from the control plane, a separate etcd or Lattice cluster that
/// stores it. In that mode, opening blocks until a manifest is available, either from the control
/// plane or from the copy on this node's disk. An instance is opened and closed once.
final class Manifests implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Manifests.class);
    private static final Duration REMINDER = Duration.ofSeconds(10);

    private final ManifestSource source;
    private final @Nullable CpAgent agent;
    private final @Nullable AgreedManifest agreed;

    private Manifests(CpAgent agent) {
        this.source = agent;
        this.agent = agent;
        this.agreed = null;
    }

    private Manifests(AgreedManifest agreed) {
        this.source = agreed;
        this.agent = null;
        this.agreed = agreed;
    }

    /// Opens the configured manifest source. With a control plane, blocks until a manifest is
    /// available from the control plane or from disk, because the node cannot know its groups
    /// without one.
    ///
    /// @param certificates watches the control plane's TLS files for changes after this call
    /// @throws IOException if the certificates cannot be used
    static Manifests open(LatticeConfig config, TlsReloader certificates)
            throws IOException, InterruptedException {
        return switch (config.controlPlane().mode()) {
            case STANDALONE ->
                    new Manifests(
                            AgreedManifest.open(
                                    config, TenantMapping.standalone(config).current()));
            case CLUSTOR -> {
                CpAgent agent = agent(config, certificates);
                boolean opened = false;
                try {
                    agent.awaitManifest(REMINDER, () -> remind(agent));
                    opened = true;
                } finally {
                    if (!opened) {
                        agent.close();
                    }
                }
                yield new Manifests(agent);
            }
        };
    }

    private static CpAgent agent(LatticeConfig config, TlsReloader certificates)
            throws IOException {
        LatticeConfig.ControlPlane controlPlane = config.controlPlane();
        CpAgent.Settings settings =
                new CpAgent.Settings(
                        new CacheLimits(controlPlane.cacheTtl(), controlPlane.cacheGrace()),
                        TenantMapping.defaults(config),
                        config.paths().dataDir());
        return CpAgent.start(
                settings,
                new ControlPlaneClient(
                        controlPlane.endpoints(),
                        tls(controlPlane, certificates),
                        ManifestDocuments.PREFIX,
                        settings.patience(),
                        System::nanoTime));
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

    ManifestSource source() {
        return source;
    }

    /// Registers the callback that receives every later manifest.
    void follow(Consumer<Manifest> listener) {
        if (agent != null) {
            agent.follow(listener);
        }
        if (agreed != null) {
            agreed.follow(listener);
        }
    }

    /// Returns the manifest whose members the cluster itself may change, or null with a control
    /// plane.
    @Nullable AgreedManifest agreed() {
        return agreed;
    }

    /// Returns whether this node has rejected the control plane's current manifest.
    boolean isRefusing() {
        return agent != null && agent.refused() != null;
    }

    @Override
    public void close() {
        if (agent != null) {
            agent.close();
        }
    }
}
