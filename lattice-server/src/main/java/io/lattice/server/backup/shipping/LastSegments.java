package io.lattice.server.backup.shipping;

import com.google.common.collect.Comparators;
import io.lattice.proto.store.BackupMark;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.backup.format.Owners;
import io.lattice.server.backup.format.TenantFolder;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.time.Durations;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Saves what a stopping node has acknowledged. The node first asks the leaders for a segment. If the
/// other nodes stop too, there may be no leader, and it then writes the segment itself. No mark names
/// such a segment, but it is true history, like that of a leader that has died after its upload.
///
/// An instance is used once, by the thread that stops the node.
final class LastSegments {

    private static final Logger LOG = LoggerFactory.getLogger(LastSegments.class);

    /// Enough for the claim of a stopping node, and for a small base.
    private static final Duration SUCCESSION_TIME = Duration.ofSeconds(16);

    /// The limit with a succession. It stays below the default of `admin.shutdown_timeout_ms`.
    private static final Duration TOTAL_TIME_MAX = Duration.ofSeconds(17);

    private static final Duration LEADER_TIME = Duration.ofSeconds(4);
    private static final Duration TIME_MAX = Duration.ofSeconds(10);
    private static final Duration POLL_PAUSE = Duration.ofMillis(20);

    private final Shipping shipping;
    private final long stoppedNanos = System.nanoTime();
    private long beganNanos = stoppedNanos;

    LastSegments(Shipping shipping) {
        this.shipping = shipping;
    }

    private record Request(HostedTenant tenant, CompletableFuture<BackupMark> counted) {

        boolean isServed() {
            BackupMark mark = tenant.state().backup();
            return counted.state() == Future.State.SUCCESS
                    && mark.getServedRequests() >= counted.resultNow().getRequests()
                    && HostedTenant.isRestorable(mark);
        }

        boolean hasFailed() {
            return !tenant.group().knowsLeader()
                    || counted.isCompletedExceptionally()
                    || (counted.state() == Future.State.SUCCESS
                            && tenant.state().backup().getFailedRequests()
                                    >= counted.resultNow().getRequests());
        }
    }

    /// Saves the tenants' changes, and gives up after ten seconds, or 17 in a successor. The node
    /// must serve no more clients.
    void save(List<HostedTenant> tenants) throws InterruptedException {
        awaitSuccession(tenants);
        beganNanos = System.nanoTime();
        List<Request> open = new ArrayList<>();
        for (HostedTenant tenant : tenants) {
            if (isUnsaved(tenant)) {
                open.add(
                        new Request(
                                tenant,
                                tenant.changeMark(
                                        mark -> mark.setRequests(mark.getRequests() + 1))));
            }
        }
        while (left(LEADER_TIME).isPositive() && !open.stream().allMatch(Request::hasFailed)) {
            Thread.sleep(POLL_PAUSE);
            open.removeIf(Request::isServed);
        }
        try (Workers workers = new Workers("lattice-backup-last", BackupShipper.PARALLEL_MAX)) {
            for (Request request : open) {
                String name = request.tenant.tenant().name();
                if (workers.reserve(name, left(TIME_MAX))) {
                    var _ = workers.start(name, () -> write(request.tenant));
                }
            }
            if (!workers.finish(left(TIME_MAX))) {
                LOG.warn(
                        "this node is stopping, and could not back up all of its last changes within {}. The changes remain in the cluster, and are backed up once their group has a leader that can write to the backup location. Keep the nodes' data until then.",
                        Durations.format(TIME_MAX));
            }
        }
    }

    /// Keeps this node in its groups while their leaders wait for the location. Only they can begin a
    /// timeline. The leadership may change meanwhile, because stopping leaders hand it over.
    private void awaitSuccession(List<HostedTenant> tenants) throws InterruptedException {
        List<HostedTenant> waiting = new ArrayList<>(tenants);
        // This includes a group that is too young to have its feature level.
        waiting.removeIf(tenant ->
                !tenant.state().isServing()
                        || tenant.state().isUnused()
                        || !Descent.isSuccessor(tenant));
        shipping.ownership().hurry();
        long ledNanos = beganNanos;
        while (!waiting.isEmpty()
                && left(SUCCESSION_TIME).isPositive()
                && System.nanoTime() - ledNanos < LEADER_TIME.toNanos()) {
            Thread.sleep(POLL_PAUSE);
            waiting.removeIf(tenant ->
                    HostedTenant.isRestorable(tenant.state().backup())
                            || !HostedTenant.problem(tenant.state().backup()).isEmpty());
            if (waiting.stream().anyMatch(tenant -> tenant.group().knowsLeader())) {
                ledNanos = System.nanoTime();
            }
        }
    }

    private Duration left(Duration limit) {
        long now = System.nanoTime();
        return Comparators.min(
                limit.minusNanos(now - beganNanos), TOTAL_TIME_MAX.minusNanos(now - stoppedNanos));
    }

    private static boolean isUnsaved(HostedTenant tenant) {
        Keyspace state = tenant.state();
        return tenant.group().has(FeatureLevel.BACKUPS)
                && state.isResident()
                && !state.isLoading()
                && !state.isUnused()
                && (state.hasUnsavedChanges() || !HostedTenant.isRestorable(state.backup()));
    }

    private void write(HostedTenant tenant) {
        try (TenantView view = TenantView.of(tenant)) {
            Keyspace state = view.state();
            if (!HostedTenant.isRestorable(state.backup())) {
                throw new IOException("its backup has no full snapshot (base) yet");
            }
            ObjectStore store = shipping.calls().store(view::check);
            shipping.continuity().require(store, tenant);
            requireCurrent(store, view.timeline());
            Timeline later =
                    Timeline.listFrom(store, view.timeline(), state.backup().getSequence() + 1);
            if (state.hasUnsavedChanges() && !Upkeep.isAhead(later, view)) {
                var _ =
                        view.writeSegment(
                                store,
                                SegmentNames.unrecorded(state, shipping.clock()),
                                shipping.ownership().life());
                LOG.info(
                        "wrote a last segment of tenant {} at revision {}",
                        tenant.tenant().name(),
                        state.revision());
            }
        } catch (IOException e) {
            LOG.warn(
                    "this node is stopping, and could not back up the last changes of tenant {}: {} (the changes remain in the cluster, and are backed up once their group has a leader that can write to the backup location)",
                    tenant.tenant().name(),
                    e.getMessage());
        }
    }

    /// This node may be what is left of a group that has been restored or forced elsewhere.
    private void requireCurrent(ObjectStore store, TimelineId own) throws IOException {
        if (shipping.ownership().isInDoubt()
                && Owners.list(store).contenders().contains(shipping.ownership().life())) {
            // This life waits to get the location back, and restores already refuse to choose.
            return;
        }
        String owner = shipping.ownership().requireOwned(store, true).owner();
        TenantFolder folder = TenantFolder.list(store, own.tenant());
        for (TimelineId other : folder.timelines()) {
            if (other.ordinal() > own.ordinal() && folder.lives(other).contains(owner)) {
                throw new IOException(
                        "the backup has moved on to the newer timeline " + other.id());
            }
        }
    }
}
