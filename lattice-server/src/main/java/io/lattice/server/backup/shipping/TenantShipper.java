package io.lattice.server.backup.shipping;

import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.store.BackupMark;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.backup.format.Catalog;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Owners;
import io.lattice.server.backup.format.Segments;
import io.lattice.server.backup.format.TenantFolder;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.recovery.Absence;
import io.lattice.server.recovery.SavedData;
import io.lattice.server.time.NodeClock;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.mvcc.ReadView;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Writes one tenant's segments during one term of this node's leadership. The replicated
/// [BackupMark] holds all progress, so any later leader can continue.
///
/// A segment is uploaded first, and only then named by the mark. If the node dies in between, the
/// next leader writes another segment from the same mark. Both are true history.
///
/// One thread at a time uses an instance.
final class TenantShipper {

    private static final Logger LOG = LoggerFactory.getLogger(TenantShipper.class);

    /// The pause after an attempt that has neither worked nor failed.
    private static final long UNDECIDED_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final long term;
    private final String life;
    private final Shipping shipping;
    private final Schedule schedule;
    private final BaseWriter bases;
    private final NodeClock clock;

    private long segmentNanos;
    private long retryNanos;
    private long upkeepNanos;

    /// When this leader first saw the newest request, or else when it began.
    private long askedNanos;

    private long attemptedRequests = -1;

    /// Whether the next poll looks for other writers even if there is nothing to save.
    private volatile boolean watchDue;

    /// Whether the stored objects were compared with the mark since the last failure. A failed upkeep
    /// resets it from its own thread, so that the next poll reports the cause.
    private volatile boolean checked;

    /// Why the last pruning failed. It is empty if it has worked, and null before the first. The upkeep's thread sets it.
    private volatile @Nullable String pruneFailure;

    /// What the owners' notes said when this shipper last looked for other writers.
    private Rivalry watched = new Rivalry(false, List.of());

    private record Rivalry(boolean returned, List<String> contenders) {}

    /// Thrown when a tenant's first timeline would hide a backup from which its data does not descend.
    private static final class UnrelatedException extends IOException {
        private static final long serialVersionUID = 1L;

        UnrelatedException(HostedTenant tenant, SavedData hidden) {
            super(
                    "it is not backed up, because it did not start from its backup, which has %3$s. If the tenant is still empty, get that back with `lattice backup restore --tenant %1$s --into %1$s` with --from and the backup's location. Otherwise restore group %2$s (docs/backup.md). To keep the present data instead, run `lattice backup now --tenant %1$s --take-over`."
                            .formatted(
                                    tenant.tenant().name(),
                                    tenant.tenant().group(),
                                    hidden.describe()));
        }
    }

    TenantShipper(long term, Shipping shipping) {
        this.term = term;
        this.life = shipping.ownership().life();
        this.shipping = shipping;
        this.schedule = shipping.schedule();
        this.bases = shipping.bases();
        this.clock = shipping.clock();
        this.segmentNanos = clock.nanoTime();
        this.retryNanos = segmentNanos;
        this.upkeepNanos = segmentNanos;
        this.askedNanos = segmentNanos;
    }

    /// Returns whether this shipper is the one for a term and for the node's present life.
    boolean isFor(long currentTerm) {
        return term == currentTerm && life.equals(shipping.ownership().life());
    }

    /// Makes the next poll look for other writers. Any thread may call this.
    void watch() {
        watchDue = true;
    }

    /// Returns whether [#poll] has something to do. This does not block.
    boolean isDue(HostedTenant tenant) {
        Keyspace state = tenant.state();
        BackupMark mark = state.backup();
        if (isNewlyRequested(mark)) {
            return true;
        }
        if (clock.nanoTime() - retryNanos < 0) {
            return false;
        }
        if (isBlank(state) && !isRequested(mark)) {
            return !checked && !life.isEmpty();
        }
        return !checked
                || watchDue
                || !watched.equals(rivalry())
                || !mark.getHeld()
                || !upkeepFailure(mark).equals(mark.getPruneFailure())
                || shipping.ownership().isInDoubt()
                || isSegmentDue(tenant)
                || (isBaseDue(state) && bases.isFreeFor(tenant));
    }

    /// Returns the failure that the mark should have although segments are written. What an earlier leader has found
    /// stays until this one knows better.
    private String upkeepFailure(BackupMark mark) {
        String unshared = shipping.voters().problem();
        String unpruned = pruneFailure;
        if (unshared != null && !unshared.isEmpty()) {
            return unshared;
        }
        return unshared == null || unpruned == null ? mark.getPruneFailure() : unpruned;
    }

    /// A first backup must not look healthy before the voters were asked, and a request must see a repair.
    private void recordUpkeepFailure(HostedTenant tenant, BackupMark mark)
            throws InterruptedException {
        String unshared = shipping.voters().problem();
        if (unshared == null ? !mark.hasBase() : !unshared.isEmpty() && isRequested(mark)) {
            shipping.voters().runSince(askedNanos);
        }
        String failure = upkeepFailure(mark);
        if (!failure.equals(mark.getPruneFailure())) {
            var _ = Marks.change(tenant, next -> next.setPruneFailure(failure));
        }
    }

    private Rivalry rivalry() {
        Owners owners = shipping.ownership().owners();
        return new Rivalry(owners.cameBy(Owners.Way.RETURNED), owners.contenders());
    }

    private static boolean isRequested(BackupMark mark) {
        return mark.getRequests() > mark.getServedRequests();
    }

    private boolean isNewlyRequested(BackupMark mark) {
        return isRequested(mark) && mark.getRequests() > attemptedRequests;
    }

    /// The catalog is saved without waiting, because it says whose the other tenants' data is.
    private boolean isSegmentDue(HostedTenant tenant) {
        Keyspace state = tenant.state();
        return isRequested(state.backup())
                || !state.backup().getSegmentFailure().isEmpty()
                || (state.isFollowing()
                        && !state.backup().getFollowing()
                        && tenant.group().has(FeatureLevel.SAVED_ADOPTIONS))
                || (state.hasUnsavedChanges()
                        && (tenant.isCatalog() || clock.nanoTime() - segmentNanos >= 0));
    }

    private boolean isBaseDue(Keyspace state) {
        return schedule.isBaseDue(
                state.backup(), SegmentNames.nextSecond(state, clock.epochSecond()));
    }

    /// Does what is due, and records a failure in the mark.
    void poll(HostedTenant tenant) throws InterruptedException {
        BackupMark mark = tenant.state().backup();
        if (isNewlyRequested(mark)) {
            askedNanos = clock.nanoTime();
        }
        attemptedRequests = mark.getRequests();
        try {
            work(tenant, mark);
        } catch (CancellationException | StoreUnavailableException e) {
            retryNanos = clock.nanoTime() + UNDECIDED_NANOS;
            throw e;
        } catch (IOException | RuntimeException e) {
            checked = false;
            boolean undecided = e instanceof NotOwnerException refusal && refusal.isUndecided();
            retryNanos = clock.nanoTime() + (undecided ? UNDECIDED_NANOS : schedule.retryNanos());
            if (!undecided) {
                report(tenant, e);
            }
        }
    }

    private void work(HostedTenant tenant, BackupMark mark)
            throws IOException, InterruptedException {
        if (isBlank(tenant.state()) && !isRequested(mark)) {
            requireNothingSaved(tenant, mark);
            if (!mark.getSegmentFailure().isEmpty()) {
                var _ = Marks.change(tenant, next -> next.clearSegmentFailure().clearUnrelated());
            }
            checked = true;
            return;
        }
        Upkeep upkeep = new Upkeep(shipping.store(), tenant, clock);
        if (shipping.continuity().lacksFolder(shipping.store(), tenant)) {
            requireNoLaterTimeline(tenant, mark, upkeep);
        }
        shipping.continuity().require(shipping.store(), tenant);
        boolean blank = isBlank(tenant.state());
        if (blank && !mayBeginBlank(tenant, mark)) {
            var _ =
                    Marks.change(
                            tenant,
                            next ->
                                    next.setServedRequests(mark.getRequests())
                                            .clearAcceptedBase()
                                            .clearUnrelated()
                                            .clearSegmentFailure());
            return;
        }
        shipping.ownership().require(mark, askedNanos);
        var _ = requireDescent(tenant, mark);
        recordUpkeepFailure(tenant, mark);
        Rivalry rivalry = rivalry();
        if (isRequested(mark)) {
            var _ = upkeep.check(true);
            upkeep.checkOtherTimelines(shipping.ownership());
            BackupMark now = tenant.state().backup();
            if (Marks.takesOver(mark) && !now.getConflict().isEmpty()) {
                upkeep.leave(now, false);
            }
            if (!now.getPruneFailure().isEmpty()
                    || !now.getLocation().equals(shipping.continuity().location())) {
                upkeepNanos = clock.nanoTime();
            }
        } else {
            if (checked) {
                upkeep.checkWriter();
            } else {
                upkeep.checkEnd();
            }
            if (watchDue || !watched.equals(rivalry)) {
                upkeep.checkOtherTimelines(shipping.ownership());
            }
        }
        watched = rivalry;
        watchDue = false;
        checked = true;
        Keyspace state = tenant.state();
        if (!blank && isBlank(state)) {
            throw new CancellationException("the copy of an etcd was deleted meanwhile");
        }
        if (!state.backup().getHeld()) {
            upkeep.requireWritable();
            beginChain(tenant, state.backup().getTimeline());
        }
        shipIfDue(tenant);
        if (state.backup().getTimeline().isEmpty() && rivalry.returned()) {
            // Only now is there a timeline to compare with those of the displaced lives.
            upkeep.checkOtherTimelines(shipping.ownership());
        }
    }

    /// A timeline that is gone while a later one exists was pruned, so these disks are older than the backup. A take-over
    /// leaves it.
    private void requireNoLaterTimeline(HostedTenant tenant, BackupMark mark, Upkeep upkeep)
            throws IOException, InterruptedException {
        SavedData saved = SavedData.find(shipping.store(), tenant.tenant().name(), "", Set.of());
        if (saved == null || saved.isKnownTo(tenant.state())) {
            return;
        }
        if (!Marks.takesOver(mark)) {
            throw NotOwnerException.behind(List.of(saved));
        }
        shipping.ownership().require(mark, askedNanos);
        upkeep.leave(mark, false);
    }

    /// Checks that an empty tenant is not waiting for a restore.
    private void requireNothingSaved(HostedTenant tenant, BackupMark mark) throws IOException {
        var _ = requireDescent(tenant, mark);
        if (tenant.tenant().group().equals(StandaloneManifest.GROUP)) {
            shipping.ownership().requireNoOtherCatalog();
        }
    }

    /// An empty tenant must not hide the backup under its name, and has nothing to lose without one.
    private boolean mayBeginBlank(HostedTenant tenant, BackupMark mark)
            throws IOException, InterruptedException {
        try {
            shipping.ownership().require(mark, askedNanos);
        } catch (NotOwnerException e) {
            LOG.debug("the empty tenant {} begins no backup", tenant.tenant().name(), e);
            if (!e.isUndecided()) {
                requireNothingSaved(tenant, mark);
            }
            return false;
        }
        return requireDescent(tenant, mark)
                || Catalog.timelineIds(shipping.store(), tenant.tenant().name()).isEmpty();
    }

    /// Checks that a new timeline would hide no data of the tenant. A rebuilt catalog and an import are
    /// exempt in the location's owner, because an administrator has chosen them.
    ///
    /// @return true if it would, and an administrator has asked for that
    private boolean requireDescent(HostedTenant tenant, BackupMark mark) throws IOException {
        boolean imported = !mark.hasSource() && !tenant.state().residence().getSource().isEmpty();
        if (imported || !mark.getTimeline().isEmpty()) {
            return false;
        }
        SavedData hidden =
                SavedData.hiddenBy(
                        tenant.tenant().name(),
                        tenant.state(),
                        shipping.store(),
                        shipping.ownership().displaced());
        if (hidden != null && tenant.isCatalog()) {
            // A life lacks a catalog that it has saved itself only if its disks are older.
            if (!Marks.takesOver(mark)
                    && TenantFolder.list(shipping.store(), StandaloneManifest.CATALOG)
                            .lives(hidden.timeline())
                            .contains(life)) {
                throw NotOwnerException.behind(List.of(hidden));
            }
            return false;
        }
        if (hidden != null && !Marks.takesOver(mark)) {
            throw new UnrelatedException(tenant, hidden);
        }
        return hidden != null;
    }

    /// Starts the periodic check and the pruning if they are due. They go on while segments fail,
    /// because the location may be full. This does not block.
    void startUpkeep(HostedTenant tenant) throws InterruptedException {
        String name = tenant.tenant().name();
        long now = clock.nanoTime();
        if (now - upkeepNanos >= 0
                && attemptedRequests >= 0
                && !tenant.state().backup().getTimeline().isEmpty()
                && !shipping.ownership().isInDoubt()
                && shipping.upkeep().reserve(name, Duration.ZERO)) {
            boolean unconfirmed =
                    pruneFailure == null && !tenant.state().backup().getPruneFailure().isEmpty();
            upkeepNanos = now + (unconfirmed ? schedule.retryNanos() : schedule.upkeepNanos());
            long asked = askedNanos;
            var _ = shipping.upkeep().start(name, () -> upkeep(tenant, asked));
        }
    }

    private void upkeep(HostedTenant tenant, long asked) throws InterruptedException {
        try {
            shipping.continuity().require(shipping.store(), tenant);
            shipping.ownership().require(tenant.state().backup(), asked);
            Upkeep upkeep = new Upkeep(shipping.store(), tenant, clock);
            upkeep.checkOtherTimelines(shipping.ownership());
            TimelineId timeline = upkeep.check(false);
            if (timeline != null) {
                pruneFailure =
                        new Pruning(shipping.store(), shipping.expiry(), clock).run(timeline);
            }
        } catch (CancellationException | StoreUnavailableException e) {
            throw e;
        } catch (IOException | RuntimeException e) {
            LOG.warn(
                    "could not check and prune the backup of tenant {}: {} (this is retried; if it persists, check the backup location and `lattice backup status`)",
                    tenant.tenant().name(),
                    Marks.describe(e));
            LOG.debug("the cause", e);
            checked = false;
        }
    }

    private void shipIfDue(HostedTenant tenant) throws IOException, InterruptedException {
        boolean due = isSegmentDue(tenant);
        boolean reserved =
                (isBaseDue(tenant.state()) || (due && hasKeyChanged(tenant.state().backup())))
                        && bases.reserve(tenant);
        if (!due && !reserved) {
            return;
        }
        segmentNanos = clock.nanoTime() + schedule.interval().toNanos();
        try {
            long currentSecond = Marks.currentSecond(tenant.group(), clock);
            try (TenantView view = TenantView.of(tenant)) {
                BackupMark after = ship(view, currentSecond);
                if (reserved) {
                    bases.startBase(view.share(), after, life);
                    reserved = false;
                }
            }
        } finally {
            if (reserved) {
                bases.release(tenant);
            }
        }
    }

    /// Returns whether new objects get another key than the newest base has. A new base then lets
    /// the old key age out with the retention.
    private boolean hasKeyChanged(BackupMark mark) throws IOException {
        return !shipping.store().keyId().equals(mark.getBase().getKeyId());
    }

    /// Returns whether a tenant has no data and no backup of its own, and was not restored. The empty source of a
    /// cancelled adoption is no restore, so the copy's backup stays the newest until the tenant has data again.
    private static boolean isBlank(Keyspace state) {
        return state.isUnused()
                && state.backup().getTimeline().isEmpty()
                && state.backup().getSource().equals(BackupMark.Source.getDefaultInstance());
    }

    /// Sets the hold at the current revision. Segments follow from there, and need a new base.
    private void beginChain(HostedTenant tenant, String known)
            throws IOException, InterruptedException {
        String timeline = known.isEmpty() ? beginTimeline(tenant).id() : known;
        BackupMark begun =
                Marks.change(
                        tenant,
                        mark -> {
                            if (mark.getHeld() || !mark.getTimeline().equals(known)) {
                                return null;
                            }
                            if (mark.getTimeline().isEmpty()) {
                                mark.setTimeline(timeline)
                                        .setLife(life)
                                        .clearSource()
                                        .clearUnrelated();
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

    private TimelineId beginTimeline(HostedTenant tenant) throws IOException {
        BackupMark mark = tenant.state().backup();
        BackupMark.Source source = mark.getSource();
        TenantFolder folder = TenantFolder.list(shipping.store(), tenant.tenant().name());
        Map<String, Long> forks = new HashMap<>();
        if (source.getForked()) {
            // These disks know nothing of the timelines after their own.
            folder.timelines().stream()
                    .filter(other -> other.id().compareTo(source.getTimeline()) > 0)
                    .forEach(other -> forks.put(other.id(), 0L));
            forks.put(source.getTimeline(), source.getSequence());
        }
        TimelineId timeline = folder.begin(shipping.store(), life, forks);
        if (tenant.group().has(FeatureLevel.KNOWN_AGES) && isFirst(tenant.state(), folder)) {
            long second;
            try (ReadView view = tenant.group().store().view()) {
                second = Absence.emptyUntil(view, tenant.tenant().keyspace(), clock.epochSecond());
            }
            folder.addEmptyUntil(shipping.store(), timeline, second);
        }
        return timeline;
    }

    /// Returns whether a tenant has never had a timeline. Those in its folder may be a former owner's, unless it needed a
    /// take-over or was imported.
    private static boolean isFirst(Keyspace state, TenantFolder folder) {
        boolean continues =
                Marks.takesOver(state.backup()) || !state.residence().getSource().isEmpty();
        return !state.backup().hasSource() && (folder.timelines().isEmpty() || !continues);
    }

    /// Writes a segment, and returns the mark that names it.
    ///
    /// @param currentSecond the view has all changes before this second
    private BackupMark ship(TenantView view, long currentSecond)
            throws IOException, InterruptedException {
        HostedTenant tenant = view.tenant();
        Keyspace state = view.state();
        BackupMark from = state.backup();
        // A change of the mark is always fsynced, and so is all before it. With durability
        // "async", a power cut could otherwise take back revisions that the segment contains.
        BackupMark announced =
                Marks.change(
                        tenant,
                        mark ->
                                from.getHeld() && Marks.haveSameEnd(mark, from)
                                        ? SegmentNames.withAttempt(mark, state, currentSecond)
                                        : null);
        ObjectName.Segment name = SegmentNames.recorded(state, announced.getAttempts());
        Segments.Written written =
                view.writeSegment(shipping.calls().store(view::check), name, life);
        BackupMark.Attempts none =
                BackupMark.Attempts.newBuilder()
                        .setComplete(tenant.group().has(FeatureLevel.IDENTITIES))
                        .build();
        BackupMark after =
                Marks.change(
                        tenant,
                        mark ->
                                Marks.haveSameEnd(mark, from)
                                        ? moved(mark, state, name, written)
                                                .setAttempts(none)
                                                .setFollowing(view.isFollowing())
                                        : null);
        if (!from.getSegmentFailure().isEmpty()) {
            LOG.info("the backup of tenant {} works again", tenant.tenant().name());
        }
        return after;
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
                .setLocation(shipping.continuity().location())
                .setWrittenSecond(clock.epochSecond())
                .setCompactRevision(state.compactRevision())
                .setAuthRevision(state.auth().revision())
                .setAuthEnabled(state.auth().enabled())
                .setBytesSinceBase(mark.getBytesSinceBase() + written.bytes())
                .setServedRequests(attemptedRequests)
                .clearSegmentFailure();
    }

    private void report(HostedTenant tenant, Exception failure) throws InterruptedException {
        String text = Marks.describe(failure);
        long requests = attemptedRequests;
        if (tenant.state().backup().getSegmentFailure().isEmpty()) {
            LOG.warn(
                    "the backup of tenant {} failed, and will be retried: {} (if this persists, see LatticeBackupFailing in docs/troubleshooting.md)",
                    tenant.tenant().name(),
                    text);
        }
        LOG.debug("a segment of tenant {} was not written", tenant.tenant().name(), failure);
        var _ =
                Marks.change(
                        tenant,
                        mark -> {
                            if (tenant.group().has(FeatureLevel.SAVED_ADOPTIONS)) {
                                mark.setNeedsTakeOver(failure instanceof NotOwnerException);
                            }
                            return mark.setSegmentFailure(text)
                                    .setUnrelated(failure instanceof UnrelatedException)
                                    .setFailedRequests(requests);
                        });
    }
}
