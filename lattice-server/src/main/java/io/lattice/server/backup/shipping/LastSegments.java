package io.lattice.server.backup.shipping;

import io.lattice.gateway.admin.HostedTenant;
import io.lattice.proto.store.BackupMark;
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

    private static final Duration LEADER_TIME = Duration.ofSeconds(4);
    private static final Duration TIME_MAX = Duration.ofSeconds(10);
    private static final Duration POLL_PAUSE = Duration.ofMillis(20);

    private final Shipping shipping;
    private final long beganNanos = System.nanoTime();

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
            return tenant.group().view().leader() == null
                    || counted.isCompletedExceptionally()
                    || (counted.state() == Future.State.SUCCESS
                            && tenant.state().backup().getFailedRequests()
                                    >= counted.resultNow().getRequests());
        }
    }

    /// Saves the tenants' changes, and gives up after ten seconds. The node must serve no more clients.
    void save(List<HostedTenant> tenants) throws InterruptedException {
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
                        "the last changes were not all backed up within {}",
                        Durations.format(TIME_MAX));
            }
        }
    }

    private Duration left(Duration limit) {
        return limit.minusNanos(System.nanoTime() - beganNanos);
    }

    private static boolean isUnsaved(HostedTenant tenant) {
        Keyspace state = tenant.state();
        return tenant.group().has(FeatureLevel.BACKUPS)
                && state.isResident()
                && !state.isArriving()
                && !state.isUnused()
                && (Schedule.hasChanged(state) || !HostedTenant.isRestorable(state.backup()));
    }

    private void write(HostedTenant tenant) {
        try (TenantView view = TenantView.of(tenant)) {
            Keyspace state = view.state();
            if (!HostedTenant.isRestorable(state.backup())) {
                throw new IOException("its backup has no base");
            }
            ObjectStore store = shipping.calls().store(view::check);
            shipping.continuity().require(store, tenant);
            requireCurrent(store, view.timeline());
            Timeline later =
                    Timeline.listFrom(store, view.timeline(), state.backup().getSequence() + 1);
            if (Schedule.hasChanged(state) && !Upkeep.isAhead(later, view)) {
                var _ =
                        view.writeSegment(
                                store, SegmentNames.unrecorded(state), shipping.ownership().life());
                LOG.info(
                        "wrote a last segment of tenant {} at revision {}",
                        tenant.tenant().name(),
                        state.revision());
            }
        } catch (IOException e) {
            LOG.warn(
                    "the last changes of tenant {} are not backed up: {}",
                    tenant.tenant().name(),
                    e.getMessage());
        }
    }

    /// This node may be what is left of a group that has been restored or forced elsewhere.
    private void requireCurrent(ObjectStore store, TimelineId own) throws IOException {
        String owner = shipping.ownership().requireOwned(store, true).owner();
        TenantFolder folder = TenantFolder.list(store, own.tenant());
        for (TimelineId other : folder.timelines()) {
            if (other.ordinal() > own.ordinal() && folder.lives(other).contains(owner)) {
                throw new IOException("the backup continues in timeline " + other.id());
            }
        }
    }
}
