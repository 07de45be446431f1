package io.lattice.server.catalog;

import com.google.common.collect.Comparators;
import io.lattice.cp.manifest.ManifestSource;
import io.lattice.gateway.admission.LiveTenants;
import io.lattice.raft.polls.PeriodicTask;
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
    private Duration pause = PAUSE;
    private final PeriodicTask polling =
            PeriodicTask.onThread(
                    Thread.ofVirtual().name("lattice-revocations"),
                    () -> pause,
                    this::poll,
                    e ->
                            LOG.warn(
                                    "some certificate revocations are not stored in the catalog yet, so backups do not include them: {} (this is retried; if it persists, check the cluster with `lattice status`)",
                                    e.toString()));

    public RememberedRevocations(ManifestSource source, LiveTenants tenants, AccessChanges access) {
        this.source = source;
        this.tenants = tenants;
        this.access = access;
    }

    public void start() {
        polling.start();
    }

    private void poll() throws InterruptedException {
        if (source.current().access().revoked().containsAll(tenants.get().access().revoked())) {
            pause = PAUSE;
            return;
        }
        pause = Comparators.min(pause.multipliedBy(2), PAUSE_MAX);
        access.storeRemembered();
    }

    @Override
    public void close() {
        polling.stop();
    }
}
