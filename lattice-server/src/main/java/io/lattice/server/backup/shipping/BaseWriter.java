package io.lattice.server.backup.shipping;

import io.lattice.gateway.maintenance.MaintenanceService;
import io.lattice.proto.store.BackupMark;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.backup.format.Bases;
import io.lattice.server.backup.format.Link;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.time.NodeClock;
import io.lattice.statemachine.backup.KeyspaceSnapshot;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Writes bases on threads of their own, so that they do not delay the segments. Thread-safe.
final class BaseWriter implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(BaseWriter.class);

    /// The pause after a failed base, as a multiple of the time that the attempt took.
    private static final int PAUSE_FACTOR = 4;

    private static final long PAUSE_NANOS_MIN = TimeUnit.SECONDS.toNanos(5);

    private static final int PARALLEL_MAX = 32;

    private final Workers workers = new Workers("lattice-backup-base", PARALLEL_MAX);
    private final GuardedCalls calls;
    private final NodeClock clock;

    /// When each tenant whose last base failed may have another attempt.
    private final Map<String, Long> retryNanos = new ConcurrentHashMap<>();

    BaseWriter(Destination destination, NodeClock clock) {
        this.clock = clock;
        this.calls = new GuardedCalls(destination, "lattice-backup-base-io", 1);
    }

    /// Returns whether a base of the tenant can start at once.
    boolean isFreeFor(HostedTenant tenant) {
        Long retry = retryNanos.get(tenant.tenant().name());
        return workers.hasPlaceFor(tenant.tenant().name())
                && (retry == null || clock.nanoTime() - retry >= 0);
    }

    /// Takes the place for a base if it is free. The caller must then start the base or release it.
    boolean reserve(HostedTenant tenant) throws InterruptedException {
        return isFreeFor(tenant) && workers.reserve(tenant.tenant().name(), Duration.ZERO);
    }

    void release(HostedTenant tenant) {
        workers.release(tenant.tenant().name());
    }

    /// Starts to write a base, and closes the view when that has ended.
    ///
    /// @param segment the mark of the segment that was written from the same view
    void startBase(TenantView view, BackupMark segment, String life) {
        if (!workers.start(view.tenant().tenant().name(), () -> attempt(view, segment, life))) {
            view.close();
        }
    }

    private void attempt(TenantView view, BackupMark segment, String life)
            throws InterruptedException {
        HostedTenant tenant = view.tenant();
        String name = tenant.tenant().name();
        long began = clock.nanoTime();
        try {
            record(tenant, segment, write(view, segment, life));
            retryNanos.remove(name);
        } catch (CancellationException e) {
            throw e;
        } catch (IOException | RuntimeException e) {
            long now = clock.nanoTime();
            retryNanos.put(name, now + Math.max(PAUSE_NANOS_MIN, PAUSE_FACTOR * (now - began)));
            String text = Marks.describe(e);
            LOG.warn(
                    "could not write a full snapshot (base) of tenant {} to the backup, and will try again: {} (if this persists, see LatticeBackupFailing in docs/troubleshooting.md)",
                    name,
                    text);
            LOG.debug("the cause", e);
            var _ =
                    Marks.change(
                            tenant,
                            mark ->
                                    mark.setBaseFailure(text)
                                            .setFailedRequests(segment.getServedRequests()));
        }
    }

    private BackupMark.Base write(TenantView view, BackupMark segment, String life)
            throws IOException {
        try (view) {
            ObjectStore store = calls.store(view::check);
            ObjectName.Base name =
                    new ObjectName.Base(
                            segment.getSequence(),
                            segment.getRevision(),
                            segment.getSecond(),
                            ThreadLocalRandom.current().nextInt());
            String keyId = store.keyId();
            long bytes =
                    Bases.write(
                            store,
                            view.timeline(),
                            name,
                            view.provenance(life),
                            new Link(segment.getName(), segment.getHash()),
                            new KeyspaceSnapshot(
                                    view.view(),
                                    view.state().id(),
                                    MaintenanceService.STORAGE_VERSION,
                                    view::check));
            LOG.info("wrote the base {} with {} bytes", view.timeline().path(name), bytes);
            return BackupMark.Base.newBuilder()
                    .setSequence(name.sequence())
                    .setRevision(name.revision())
                    .setSecond(name.second())
                    .setBytes(bytes)
                    .setKeyId(keyId)
                    .build();
        }
    }

    private static void record(HostedTenant tenant, BackupMark segment, BackupMark.Base base)
            throws InterruptedException {
        var _ =
                Marks.change(
                        tenant,
                        mark ->
                                mark.getTimeline().equals(segment.getTimeline())
                                                && mark.getBase().getSequence() < base.getSequence()
                                        ? mark.setBase(base)
                                                .setBytesSinceBase(
                                                        Math.max(
                                                                0,
                                                                mark.getBytesSinceBase()
                                                                        - segment
                                                                                .getBytesSinceBase()))
                                                .clearBaseFailure()
                                        : null);
    }

    /// Interrupts the bases in flight.
    @Override
    public void close() {
        calls.close();
        workers.close();
    }
}
