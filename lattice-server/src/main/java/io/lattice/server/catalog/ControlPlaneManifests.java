package io.lattice.server.catalog;

import io.lattice.cp.agent.CpAgent;
import io.lattice.cp.agent.RefusedManifest;
import io.lattice.cp.cache.CacheLimits;
import io.lattice.cp.client.ClientTls;
import io.lattice.cp.client.ControlPlaneClient;
import io.lattice.cp.client.ControlPlaneException;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.cp.manifest.Manifest;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.gateway.groups.GroupClient;
import io.lattice.gateway.security.SwappableTls;
import io.lattice.gateway.security.TlsFiles;
import io.lattice.gateway.security.TlsReloader;
import io.lattice.raft.GroupHandle;
import io.lattice.server.config.LatticeConfig;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The manifests that come from a control plane, a separate etcd or Lattice cluster. Thread-safe.
record ControlPlaneManifests(CpAgent agent, ControlPlaneCatalog catalog) implements Manifests {
    private static final Logger LOG = LoggerFactory.getLogger(ControlPlaneManifests.class);
    private static final Duration REMINDER = Duration.ofSeconds(10);

    static ControlPlaneManifests open(LatticeConfig config, TlsReloader certificates)
            throws IOException, InterruptedException {
        return open(config, certificates, config.paths().dataDir(), ControlPlaneManifests::remind);
    }

    /// Returns the node's copy of the manifest, or else the control plane's, and changes none of the node's files.
    static Manifest peek(LatticeConfig config, TlsReloader certificates, Path scratch)
            throws IOException, InterruptedException {
        Path cached = config.paths().dataDir().resolve("MANIFEST");
        if (FileTrees.exists(cached)) {
            Files.copy(cached, scratch.resolve("MANIFEST"));
        }
        Consumer<CpAgent> giveUp =
                agent -> {
                    throw new UncheckedIOException(
                            new IOException(
                                    "this node has no manifest. Check the control plane with `lattice cp show`, and try again. The cause: "
                                            + obstacle(agent)));
                };
        try (Manifests manifests = open(config, certificates, scratch, giveUp)) {
            return manifests.source().current();
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }

    private static ControlPlaneManifests open(
            LatticeConfig config,
            TlsReloader certificates,
            Path directory,
            Consumer<CpAgent> waiting)
            throws IOException, InterruptedException {
        CpAgent.Settings settings = settings(config, directory);
        ClientTls tls = tls(config.controlPlane(), certificates);
        CpAgent agent = CpAgent.start(settings, client(config, settings, tls));
        try {
            agent.awaitManifest(REMINDER, () -> waiting.accept(agent));
            return new ControlPlaneManifests(
                    agent,
                    new ControlPlaneCatalog(
                            agent, client(config, settings, tls), settings.defaults(), config));
        } catch (IOException | InterruptedException | RuntimeException | Error e) {
            agent.close();
            throw e;
        }
    }

    private static CpAgent.Settings settings(LatticeConfig config, Path directory) {
        LatticeConfig.ControlPlane controlPlane = config.controlPlane();
        return new CpAgent.Settings(
                new CacheLimits(controlPlane.cacheTtl(), controlPlane.cacheGrace()),
                TenantMapping.defaults(config),
                directory);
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
        LOG.warn(
                "waiting for a manifest from the control plane, because none is cached on disk: {} (the node starts by itself once the control plane gives it a valid manifest; check that with `lattice cp show`)",
                obstacle(agent));
    }

    private static String obstacle(CpAgent agent) {
        String outage = agent.outage();
        RefusedManifest refused = agent.refused();
        return outage != null
                ? outage
                : refused != null
                        ? "this node rejects the control plane's manifest: " + refused.describe()
                        : "the control plane has no manifest";
    }

    @Override
    public ManifestSource source() {
        return agent;
    }

    @Override
    public void follow(Consumer<Manifest> listener) {
        agent.follow(listener);
    }

    @Override
    public FollowedCatalog connect(
            String nodeId,
            LifeKeeper life,
            GroupClient groups,
            Supplier<@Nullable GroupHandle> firstGroup) {
        return catalog;
    }

    @Override
    public @Nullable AgreedManifest agreed() {
        return null;
    }

    @Override
    public @Nullable ManifestDocuments confirmedDocuments() {
        return agent.confirmedDocuments();
    }

    @Override
    public boolean isUnconfirmed() {
        return isRefusing() || agent.outage() != null;
    }

    @Override
    public boolean isRefusing() {
        return agent.refused() != null;
    }

    @Override
    public boolean isExposed() {
        try {
            return agent.outage() == null && catalog.isExposed();
        } catch (ControlPlaneException e) {
            LOG.debug("cannot ask the control plane whom it admits", e);
            return false;
        }
    }

    @Override
    public void close() {
        agent.close();
        catalog.close();
    }
}
