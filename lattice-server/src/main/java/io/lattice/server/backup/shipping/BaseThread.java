package io.lattice.server.backup.shipping;

import io.lattice.gateway.admin.HostedTenant;
import io.lattice.gateway.maintenance.MaintenanceService;
import io.lattice.proto.store.BackupMark;
import io.lattice.server.backup.format.Bases;
import io.lattice.server.backup.format.Link;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.statemachine.backup.KeyspaceSnapshot;
import io.lattice.statemachine.raft.OnDemandThread;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Writes bases and prunes, for one tenant at a time, so that neither delays the segments. Only the
/// thread that writes segments starts work here.
final class BaseThread implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(BaseThread.class);

    /// The pause after a failed base, as a multiple of the time that the attempt took.
    private static final int PAUSE_FACTOR = 4;

    private static final long PAUSE_NANOS_MIN = TimeUnit.SECONDS.toNanos(5);

    private final ExecutorService thread = OnDemandThread.named("lattice-backup-base");
    private final GuardedCalls calls;

    /// When each tenant whose last base failed may have another attempt.
    private final Map<String, Long> retryNanos = new ConcurrentHashMap<>();

    private Future<?> running = CompletableFuture.completedFuture(0);

    BaseThread(Destination destination) {
        this.calls = new GuardedCalls(destination, "lattice-backup-base-io");
    }

    /// Returns whether a base of the tenant can start at once.
    boolean isFreeFor(HostedTenant tenant) {
        Long retry = retryNanos.get(tenant.tenant().name());
        return running.isDone() && (retry == null || System.nanoTime() - retry >= 0);
    }

    /// Starts to write a base, and closes the view when that has ended.
    ///
    /// @param segment the mark of the segment that was written from the same view
    void startBase(TenantView view, BackupMark segment) {
        try {
            running = thread.submit(() -> attempt(view, segment));
        } catch (RejectedExecutionException e) {
            LOG.debug("the node stops", e);
            view.close();
        }
    }

    private void attempt(TenantView view, BackupMark segment) {
        HostedTenant tenant = view.tenant();
        String name = tenant.tenant().name();
        long began = System.nanoTime();
        try {
            try {
                record(tenant, segment, write(view, segment));
                retryNanos.remove(name);
            } catch (CancellationException e) {
                throw e;
            } catch (IOException | RuntimeException e) {
                long now = System.nanoTime();
                retryNanos.put(name, now + Math.max(PAUSE_NANOS_MIN, PAUSE_FACTOR * (now - began)));
                String text = Marks.describe(e);
                LOG.warn("a base of tenant {} was not written, and is tried again: {}", name, text);
                LOG.debug("the cause", e);
                var _ =
                        Marks.change(
                                tenant,
                                mark ->
                                        mark.setBaseFailure(text)
                                                .setFailedRequests(segment.getServedRequests()));
            }
        } catch (CancellationException | InterruptedException e) {
            LOG.debug("a base of tenant {} was interrupted", name, e);
        }
    }

    private BackupMark.Base write(TenantView view, BackupMark segment) throws IOException {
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
                            view.tenant().tenant().group(),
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

    /// Starts to check and prune a tenant's objects, and returns whether the thread was free.
    boolean startUpkeep(HostedTenant tenant, Duration retention) {
        if (!running.isDone()) {
            return false;
        }
        try {
            running = thread.submit(() -> upkeep(tenant, retention));
        } catch (RejectedExecutionException e) {
            LOG.debug("the node stops", e);
        }
        return true;
    }

    private void upkeep(HostedTenant tenant, Duration retention) {
        try {
            Upkeep.checkAndPrune(calls.store(() -> {}), tenant, retention);
        } catch (CancellationException | InterruptedException e) {
            LOG.debug("the upkeep of tenant {} was interrupted", tenant.tenant().name(), e);
        } catch (IOException | RuntimeException e) {
            LOG.warn(
                    "the backup of tenant {} was not pruned: {}",
                    tenant.tenant().name(),
                    Marks.describe(e));
            LOG.debug("the cause", e);
        }
    }

    /// Interrupts the work in flight. A base that has not started yet runs here, fails at its first
    /// call, and so closes its view.
    @Override
    public void close() {
        calls.close();
        thread.shutdownNow().forEach(Runnable::run);
    }
}
