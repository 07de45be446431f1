package io.lattice.server.catalog;

import com.google.common.collect.Comparators;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.gateway.admission.LiveTenants;
import io.lattice.server.placement.AccessChanges;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Stores the revocations that only nodes remember ([SeenIdentities]) in the access document, so that
/// backups have them. It runs on a virtual thread.
public final class RememberedRevocations implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RememberedRevocations.class);
    private static final Duration PAUSE = Duration.ofSeconds(2);
    private static final Duration PAUSE_MAX = Duration.ofMinutes(1);

    private final ManifestSource source;
    private final LiveTenants tenants;
    private final AccessChanges access;
    private final Thread thread =
            Thread.ofVirtual().name("lattice-revocations").unstarted(this::poll);

    public RememberedRevocations(ManifestSource source, LiveTenants tenants, AccessChanges access) {
        this.source = source;
        this.tenants = tenants;
        this.access = access;
    }

    public void start() {
        thread.start();
    }

    private void poll() {
        Duration pause = PAUSE;
        try {
            while (true) {
                Thread.sleep(pause);
                if (source.current()
                        .access()
                        .revoked()
                        .containsAll(tenants.get().access().revoked())) {
                    pause = PAUSE;
                } else {
                    store();
                    pause = Comparators.min(pause.multipliedBy(2), PAUSE_MAX);
                }
            }
        } catch (InterruptedException e) {
            LOG.debug("the node stops", e);
        }
    }

    private void store() throws InterruptedException {
        try {
            access.storeRemembered(() ->
                    source instanceof CatalogManifest own && own.held().documents().isEmpty());
        } catch (RuntimeException e) {
            LOG.warn("some revocations are not stored yet, so backups lack them: {}", e.toString());
        }
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}
