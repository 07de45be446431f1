package io.lattice.server.backup.shipping;

import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.admin.HostedTenant;
import io.lattice.proto.store.BackupMark;
import io.lattice.server.backup.format.Catalog;
import io.lattice.server.backup.format.Link;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Segments;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.transfer.HistoryExport;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Writes one tenant's segments during one term of this node's leadership. The replicated
/// [BackupMark] holds all progress, so any later leader can continue.
///
/// A segment is uploaded first, and only then named by the mark. If the node dies in between, the
/// next leader writes another segment from the same mark. Both are true history.
///
/// Only the thread that writes segments uses this class.
final class TenantShipper {

    private static final Logger LOG = LoggerFactory.getLogger(TenantShipper.class);

    private final long term;
    private final Schedule schedule;
    private final Continuity continuity;
    private final GuardedCalls calls;
    private final BaseThread bases;

    private long segmentNanos = System.nanoTime();
    private long retryNanos = segmentNanos;
    private long upkeepNanos = segmentNanos;
    private long attemptedRequests = -1;

    /// Whether the stored objects were compared with the mark since the last failure.
    private boolean checked;

    TenantShipper(
            long term,
            Schedule schedule,
            Continuity continuity,
            GuardedCalls calls,
            BaseThread bases) {
        this.term = term;
        this.schedule = schedule;
        this.continuity = continuity;
        this.calls = calls;
        this.bases = bases;
    }

    long term() {
        return term;
    }

    /// Does what is due, and records a failure in the mark.
    void poll(HostedTenant tenant) throws InterruptedException {
        Keyspace state = tenant.state();
        BackupMark mark = state.backup();
        boolean requested = mark.getRequests() > mark.getServedRequests();
        if (isBlank(state) && !requested) {
            return;
        }
        boolean newlyRequested = requested && mark.getRequests() > attemptedRequests;
        if (System.nanoTime() - retryNanos < 0 && !newlyRequested) {
            return;
        }
        attemptedRequests = mark.getRequests();
        try {
            try {
                work(tenant, requested);
            } catch (CancellationException | StoreUnavailableException e) {
                throw e;
            } catch (IOException | RuntimeException e) {
                checked = false;
                retryNanos = System.nanoTime() + schedule.retryNanos();
                report(tenant, e);
            }
        } catch (CancellationException | StoreUnavailableException e) {
            LOG.debug("the backup of tenant {} was interrupted", tenant.tenant().name(), e);
            retryNanos =
                    System.nanoTime()
                            + Math.min(schedule.retryNanos(), TimeUnit.SECONDS.toNanos(1));
        }
    }

    private void work(HostedTenant tenant, boolean requested)
            throws IOException, InterruptedException {
        long requests = attemptedRequests;
        if (isBlank(tenant.state()) && !timelines(tenant).isEmpty()) {
            // An empty cluster that starts after a disaster must not hide the real backup.
            var _ =
                    Marks.change(
                            tenant, mark -> mark.setServedRequests(requests).clearSegmentFailure());
            return;
        }
        boolean upkeepDue = System.nanoTime() - upkeepNanos >= 0;
        if (!checked || requested || upkeepDue) {
            continuity.require(calls.store(() -> {}), tenant);
        }
        if (!checked || requested) {
            Upkeep.check(calls.store(() -> {}), tenant);
            checked = true;
        }
        if (!tenant.state().backup().getHeld()) {
            beginChain(tenant);
        }
        try {
            shipIfDue(tenant, requested);
        } finally {
            // Pruning must go on while segments fail, because the location may be full.
            if (upkeepDue && bases.startUpkeep(tenant, schedule.retention())) {
                upkeepNanos = System.nanoTime() + schedule.upkeepNanos();
            }
        }
    }

    private void shipIfDue(HostedTenant tenant, boolean requested)
            throws IOException, InterruptedException {
        Keyspace state = tenant.state();
        BackupMark mark = state.backup();
        long now = System.nanoTime();
        boolean baseFree = bases.isFreeFor(tenant);
        boolean base = baseFree && schedule.isBaseDue(mark, nextSecond(state));
        if (requested
                || base
                || !mark.getSegmentFailure().isEmpty()
                || (Schedule.hasChanged(state) && (isCatalog(tenant) || now - segmentNanos >= 0))) {
            segmentNanos = now + schedule.interval().toNanos();
            continuity.require(calls.store(() -> {}), tenant);
            ship(tenant, base || (baseFree && hasKeyChanged(mark)));
        }
    }

    /// The catalog is saved without waiting, because it says whose the other tenants' data is.
    private static boolean isCatalog(HostedTenant tenant) {
        return tenant.tenant().name().equals(StandaloneManifest.CATALOG);
    }

    /// Returns a second before which all changes so far were made.
    private static long nextSecond(Keyspace state) {
        return Math.max(Instant.now().getEpochSecond(), state.markedSecond()) + 1;
    }

    /// Returns whether new objects get another key than the newest base has. A new base then lets
    /// the old key age out with the retention.
    private boolean hasKeyChanged(BackupMark mark) throws IOException {
        return !calls.store(() -> {}).keyId().equals(mark.getBase().getKeyId());
    }

    private List<TimelineId> timelines(HostedTenant tenant) throws IOException {
        ObjectStore store = calls.store(() -> {});
        Upkeep.requireWritable(store, tenant);
        return Catalog.timelineIds(store, tenant.tenant().name());
    }

    /// Returns whether a tenant has neither data nor a backup of its own.
    private static boolean isBlank(Keyspace state) {
        return state.isUnused() && state.backup().getTimeline().isEmpty();
    }

    /// Sets the hold at the current revision. Segments follow from there, and need a new base.
    private void beginChain(HostedTenant tenant) throws IOException, InterruptedException {
        String nextTimeline = TimelineId.idAfter(timelines(tenant));
        BackupMark begun =
                Marks.change(
                        tenant,
                        mark -> {
                            if (mark.getHeld()) {
                                return null;
                            }
                            if (mark.getTimeline().isEmpty()) {
                                mark.setTimeline(nextTimeline);
                            } else {
                                // A segment with the next sequence may be stored but not marked.
                                mark.setSequence(mark.getSequence() + 2);
                            }
                            return mark.setHeld(true)
                                    .setRevision(tenant.state().revision())
                                    .setChainStart(mark.getSequence() + 1)
                                    .clearName()
                                    .clearHash();
                        });
        LOG.info(
                "the backup of tenant {} begins at revision {} in timeline {}",
                tenant.tenant().name(),
                begun.getRevision(),
                begun.getTimeline());
    }

    private void ship(HostedTenant tenant, boolean withBase)
            throws IOException, InterruptedException {
        try (TenantView view = TenantView.of(tenant)) {
            Keyspace state = view.state();
            BackupMark from = state.backup();
            // A change of the mark is always fsynced, and so is all before it. With durability
            // "async", a power cut could otherwise take back revisions that the segment contains.
            var _ =
                    Marks.change(
                            tenant,
                            mark -> from.getHeld() && Marks.haveSameEnd(mark, from) ? mark : null);
            ObjectName.Segment name = nextName(state);
            Segments.Written written = write(view, name);
            BackupMark after =
                    Marks.change(
                            tenant,
                            mark ->
                                    Marks.haveSameEnd(mark, from)
                                            ? moved(mark, state, name, written)
                                            : null);
            if (!from.getSegmentFailure().isEmpty()) {
                LOG.info("the backup of tenant {} works again", tenant.tenant().name());
            }
            if (withBase) {
                bases.startBase(view.share(), after);
            }
        }
    }

    private static ObjectName.Segment nextName(Keyspace state) {
        BackupMark from = state.backup();

        return new ObjectName.Segment(
                from.getSequence() + 1,
                from.getRevision() + 1,
                state.revision(),
                nextSecond(state),
                ThreadLocalRandom.current().nextInt());
    }

    private Segments.Written write(TenantView view, ObjectName.Segment name) throws IOException {
        Keyspace state = view.state();
        return Segments.write(
                calls.store(view::check),
                view.timeline(),
                name,
                view.tenant().tenant().group(),
                new Link(state.backup().getName(), state.backup().getHash()),
                state.backup().getSetbacksList(),
                sink -> {
                    HistoryExport export =
                            new HistoryExport(
                                    view.view(),
                                    state.id(),
                                    record -> {
                                        view.check();
                                        sink.accept(record);
                                    });
                    export.changes(name.first());
                    export.end(state.auth() != AuthState.EMPTY && Schedule.haveUsersChanged(state));
                });
    }

    private BackupMark.Builder moved(
            BackupMark.Builder mark,
            Keyspace state,
            ObjectName.Segment name,
            Segments.Written written) {
        return mark.setSequence(name.sequence())
                .setRevision(name.revision())
                .setName(written.link().name())
                .setHash(written.link().hash())
                .setSecond(name.second())
                .setLocation(continuity.location())
                .setWrittenSecond(Instant.now().getEpochSecond())
                .setCompactRevision(state.compactRevision())
                .setAuthRevision(state.auth().revision())
                .setAuthEnabled(state.auth().enabled())
                .setBytesSinceBase(mark.getBytesSinceBase() + written.bytes())
                .setServedRequests(state.backup().getRequests())
                .clearSegmentFailure();
    }

    private void report(HostedTenant tenant, Exception failure) throws InterruptedException {
        String text = Marks.describe(failure);
        long requests = attemptedRequests;
        if (tenant.state().backup().getSegmentFailure().isEmpty()) {
            LOG.warn(
                    "the backup of tenant {} fails, and is tried again: {}",
                    tenant.tenant().name(),
                    text);
        }
        LOG.debug("a segment of tenant {} was not written", tenant.tenant().name(), failure);
        var _ =
                Marks.change(
                        tenant, mark -> mark.setSegmentFailure(text).setFailedRequests(requests));
    }
}
