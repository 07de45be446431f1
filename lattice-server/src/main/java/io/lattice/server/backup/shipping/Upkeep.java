package io.lattice.server.backup.shipping;

import io.lattice.proto.store.BackupMark;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.TenantFolder;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.keyring.EncryptedStore;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.recovery.SavedData;
import io.lattice.server.time.NodeClock;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Compares a tenant's stored objects with its backup mark. Otherwise a backup would go on adding
/// segments to a location that was emptied or changed, and nothing could be restored from it. No check
/// lists the segments before the newest base.
record Upkeep(ObjectStore store, HostedTenant tenant, NodeClock clock) {

    private static final Logger LOG = LoggerFactory.getLogger(Upkeep.class);

    /// Checks only that the timeline ends as the mark says, which takes one request if it does.
    void checkEnd() throws IOException, InterruptedException {
        BackupMark before = tenant.state().backup();
        if (before.getTimeline().isEmpty()) {
            return;
        }
        Timeline end =
                Timeline.listFrom(store, Marks.timeline(tenant, before), before.getSequence());
        if (!leaveIfForeign(end, before) && end.at(before.getSequence()).isEmpty()) {
            var _ = check(true);
        }
    }

    /// Checks only that nobody else has continued the timeline, which takes one request.
    void checkWriter() throws IOException, InterruptedException {
        BackupMark before = tenant.state().backup();
        if (!before.getTimeline().isEmpty()) {
            var _ =
                    leaveIfForeign(
                            Timeline.listFrom(
                                    store,
                                    Marks.timeline(tenant, before),
                                    before.getSequence() + 1),
                            before);
        }
    }

    /// Asks for a base or for another timeline if the stored objects need that.
    ///
    /// @param mayBeginFolder whether a folder that is gone counts as a gap. Otherwise it is left to
    ///     [Continuity], because a share may have been unmounted since that check
    /// @return the tenant's timeline, or null if it has none that may be pruned now
    @Nullable TimelineId check(boolean mayBeginFolder) throws IOException, InterruptedException {
        BackupMark before = tenant.state().backup();
        if (before.getTimeline().isEmpty()) {
            return null;
        }
        TimelineId id = Marks.timeline(tenant, before);
        Timeline timeline = Timeline.listUsable(store, id, before.getBase().getSequence());
        if (leaveIfForeign(timeline, before)) {
            return null;
        }
        if (!HostedTenant.isRestorable(before)) {
            return id;
        }
        if (!reaches(timeline, before)) {
            if (mayBeginFolder || !store.hasVanished(id.toString())) {
                countGap(id, before);
            }
            return null;
        }
        // An idle tenant would otherwise depend on one object for ever.
        boolean single =
                timeline.bases().size() == 1
                        && clock.instant().minus(Schedule.BASE_AGE_MAX).getEpochSecond()
                                > before.getBase().getSecond();
        if ((single || !store.keyId().equals(before.getBase().getKeyId()))
                && before.getRequestedBase() <= before.getBase().getSequence()) {
            var _ = Marks.change(tenant, mark -> mark.setRequestedBase(mark.getSequence() + 1));
        }
        return id;
    }

    /// Returns whether the newest base and the segments after it are there in their full size.
    private static boolean reaches(Timeline timeline, BackupMark mark) {
        BackupMark.Base base = mark.getBase();
        long baseBytes =
                base.getKeyId().isEmpty()
                        ? base.getBytes()
                        : EncryptedStore.storedBytesMin(base.getBytes());
        List<ObjectName.Segment> later =
                timeline.segments().stream()
                        .filter(name -> name.sequence() > base.getSequence())
                        .toList();
        return timeline.bytes(Timeline.only(ObjectName.Base.class, timeline.at(base.getSequence())))
                        >= baseBytes
                && timeline.bytes(later) >= mark.getBytesSinceBase()
                && timeline.restorable().stream()
                        .anyMatch(name -> name.sequence() >= mark.getSequence());
    }

    private void countGap(TimelineId id, BackupMark before)
            throws IOException, InterruptedException {
        requireWritable();
        if (reaches(Timeline.listUsable(store, id, before.getBase().getSequence()), before)) {
            return;
        }
        LOG.warn(
                "objects of backup timeline {} are missing, truncated or archived, so the backup has a gap. It continues with a new full snapshot (base). Find out what changed those objects, such as a lifecycle rule. `lattice backup list --from URL` shows what can still be restored.",
                id);
        var _ =
                Marks.change(
                        tenant,
                        mark ->
                                HostedTenant.isRestorable(mark)
                                                && mark.getBase().equals(before.getBase())
                                        ? mark.setChainStart(mark.getSequence() + 1)
                                                .setGaps(mark.getGaps() + 1)
                                                .setGapSecond(clock.epochSecond())
                                        : mark);
    }

    /// Checks that an upload can begin, before an empty listing is believed. A share that is not
    /// mounted lists as empty too.
    void requireWritable() throws IOException {
        store.create(tenant.tenant().name() + "/probe-" + UUID.randomUUID()).close();
    }

    /// Leaves a timeline to which another cluster has written, or this one before its disks were put
    /// back. A standby may have taken those changes, and must not continue with this cluster's.
    private boolean leaveIfForeign(Timeline timeline, BackupMark before)
            throws InterruptedException {
        if (timeline.objects().isEmpty()
                || timeline.objects().last().sequence() <= before.getSequence()) {
            return false;
        }
        // After this, the node has applied all that another leader can have put into a segment.
        var _ = Marks.change(tenant, same -> same);
        BackupMark now;
        try (TenantView view = TenantView.of(tenant)) {
            now = view.state().backup();
            if (!view.timeline().equals(timeline.id()) || !isAhead(timeline, view)) {
                return false;
            }
        }
        LOG.warn(
                "backup timeline {} has changes that this cluster did not write: this cluster's disks are an old copy, or have been cloned. The backup continues in a new timeline. If a clone is running, stop the cluster that you do not want.",
                timeline.id());
        leave(now, !Marks.takesOver(now));
        return true;
    }

    /// Returns whether a timeline has more after the mark than this cluster's attempts at one segment.
    static boolean isAhead(Timeline timeline, TenantView view) {
        BackupMark mark = view.state().backup();
        long next = mark.getSequence() + 1;
        return (!timeline.objects().isEmpty() && timeline.objects().last().sequence() > next)
                || (mark.getHeld()
                        && timeline.at(next).stream()
                                .anyMatch(name -> SegmentNames.isForeign(name, view)));
    }

    /// Lets the backup begin a new timeline, unless the mark has moved.
    ///
    /// @param forked whether an administrator has yet to choose between the two timelines
    void leave(BackupMark known, boolean forked) throws InterruptedException {
        var _ =
                Marks.change(
                        tenant,
                        mark ->
                                Marks.haveSameEnd(mark, known)
                                        ? withoutTimeline(mark, forked)
                                        : null);
    }

    private static BackupMark.Builder withoutTimeline(BackupMark.Builder mark, boolean forked) {
        return BackupMark.newBuilder()
                .setRequests(mark.getRequests())
                .setServedRequests(mark.getServedRequests())
                .setConflict(forked ? conflictWith(mark.getTimeline()) : "")
                .setGaps(mark.getGaps())
                .setGapSecond(mark.getGapSecond())
                .addAllSetbacks(mark.getSetbacksList())
                .setSource(
                        BackupMark.Source.newBuilder()
                                .setTimeline(mark.getTimeline())
                                .setSequence(forked ? mark.getSequence() : 0)
                                .setForked(forked)
                                .setKeyId(mark.getBase().getKeyId()));
    }

    /// Records this life as the timeline's writer, and reports a timeline that competes with it. Such a
    /// timeline comes from a version that knows no owners, or from a copy of this cluster's disks.
    void checkOtherTimelines(Ownership ownership) throws IOException, InterruptedException {
        BackupMark before = tenant.state().backup();
        String life = ownership.life();
        if (before.getTimeline().isEmpty() || life.isEmpty()) {
            return;
        }
        TimelineId own = Marks.timeline(tenant, before);
        TenantFolder folder = TenantFolder.list(store, own.tenant());
        if (!folder.timelines().contains(own)) {
            return;
        }
        folder.addLife(store, own, life);
        if (!life.equals(before.getLife())) {
            ownership.withdraw(before.getLife());
        }
        if (hasOutlivedErasure(folder, own, before)) {
            LOG.warn(
                    "the backup records tenant {} as erased, but this cluster has its data from before the erasure. Its backup continues in a new timeline. Check whether this tenant should still exist. If it should, no action is needed.",
                    own.tenant());
            leave(before, !Marks.takesOver(before));
            return;
        }
        String conflict = conflict(folder, own, ownership);
        if (life.equals(before.getLife()) && conflict.equals(before.getConflict())) {
            return;
        }
        if (!conflict.isEmpty()) {
            LOG.error("tenant {}: {}", own.tenant(), conflict);
        }
        // The requested segment shows a restore that this timeline is alive, even if it is idle.
        int requests = conflict.isEmpty() ? 0 : 1;
        var _ =
                Marks.change(
                        tenant,
                        mark ->
                                mark.getTimeline().equals(own.id())
                                        ? mark.setLife(life)
                                                .setConflict(conflict)
                                                .setRequests(mark.getRequests() + requests)
                                        : null);
    }

    private static String conflictWith(String timeline) {
        return "another cluster, or a clone of this one, has also written to this backup (timeline %s), so a restore cannot tell which data to use. Run `lattice recover` to compare them. If this is the cluster to keep, stop the other one and run `lattice backup now --take-over`."
                .formatted(timeline);
    }

    private String conflict(TenantFolder folder, TimelineId own, Ownership ownership)
            throws IOException {
        List<String> contenders = ownership.owners().contenders();
        if (!contenders.isEmpty()) {
            return "the cluster that this one replaced (incarnation %s) has come back, so a restore cannot tell which data to use. Run `lattice recover` to compare them. Then run `lattice backup now --take-over` against the cluster that you want to keep."
                    .formatted(contenders.getLast());
        }

        Set<String> displaced = ownership.owners().besides(ownership.life());
        for (TimelineId other : folder.timelines()) {
            if (ownership.isDisputed(folder, other)) {
                return conflictWith(other.id());
            }
            boolean later = other.ordinal() >= own.ordinal();
            OptionalLong end = later ? OptionalLong.empty() : folder.end(other, own);
            boolean counts =
                    !other.equals(own)
                            && !folder.isOnlyOf(displaced, other)
                            && (later || end.isPresent());
            ObjectName last = counts ? Timeline.last(store, other, end) : null;
            if (last != null) {
                return conflictWith(
                        "%s (%s)".formatted(other.id(), new SavedData(other, last).describe()));
            }
        }
        return "";
    }

    /// An erasure writes its mark while the tenant is suspended, so an active tenant has come back from before it. For
    /// a suspended one, only a take-over says so.
    private boolean hasOutlivedErasure(TenantFolder folder, TimelineId own, BackupMark mark) {
        return folder.erasures().stream().anyMatch(erasure -> erasure.timeline().equals(own))
                && (tenant.tenant().service().active() || Marks.takesOver(mark));
    }
}
