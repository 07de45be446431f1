package io.lattice.server.backup.shipping;

import io.lattice.gateway.admin.HostedTenant;
import io.lattice.proto.history.TimeMark;
import io.lattice.proto.store.BackupMark;
import io.lattice.proto.store.BackupMarkOrBuilder;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.statemachine.mvcc.TimeMarks;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Compares a tenant's stored objects with its backup mark, and deletes those that have expired.
/// Without the comparison, a backup would go on adding segments to a location that was emptied or
/// changed, and nothing could be restored from it.
final class Upkeep {

    private static final Logger LOG = LoggerFactory.getLogger(Upkeep.class);

    /// An unfinished upload of this age belongs to a former leader.
    private static final Duration UPLOAD_AGE_MAX = Duration.ofHours(1);

    private Upkeep() {}

    /// Asks for a base or for another timeline if the stored objects need that.
    static void check(ObjectStore store, HostedTenant tenant)
            throws IOException, InterruptedException {
        var _ = checked(store, tenant, true);
    }

    /// Checks the objects, and then deletes those that the retention does not need.
    static void checkAndPrune(ObjectStore store, HostedTenant tenant, Duration retention)
            throws IOException, InterruptedException {
        Timeline timeline = checked(store, tenant, false);
        if (timeline == null) {
            return;
        }
        Instant now = Instant.now();
        for (ObjectName expired : timeline.expired(now.minus(retention).getEpochSecond())) {
            store.delete(timeline.id().path(expired));
        }
        store.discardUploads(timeline.id().toString(), now.minus(UPLOAD_AGE_MAX));
    }

    /// Returns the tenant's timeline, or null if it has none that this cluster may prune.
    ///
    /// @param mayBeginFolder whether a folder that is gone counts as a gap. Otherwise it is left to
    ///     [Continuity], because a share may have been unmounted since that check
    private static @Nullable Timeline checked(
            ObjectStore store, HostedTenant tenant, boolean mayBeginFolder)
            throws IOException, InterruptedException {
        BackupMark before = tenant.state().backup();
        if (before.getTimeline().isEmpty()) {
            return null;
        }
        Timeline timeline =
                Timeline.list(store, new TimelineId(tenant.tenant().name(), before.getTimeline()));
        if (isAhead(timeline, tenant.state().backup())) {
            leave(tenant, timeline, mark -> isAhead(timeline, mark));
            return null;
        }
        if (isNextSegmentForeign(tenant, timeline, before)) {
            leave(tenant, timeline, mark -> Marks.haveSameEnd(mark, before));
            return null;
        }
        if (!HostedTenant.isRestorable(before)) {
            return timeline;
        }
        if (!reaches(timeline, before)) {
            if (!mayBeginFolder && store.hasVanished(timeline.id().toString())) {
                return null;
            }
            requireWritable(store, tenant);
            if (reaches(Timeline.list(store, timeline.id()), before)) {
                return null;
            }
            LOG.warn(
                    "timeline {} lacks objects that were written to it: a new base follows",
                    timeline.id());
            var _ =
                    Marks.change(
                            tenant,
                            mark ->
                                    mark.setChainStart(mark.getSequence() + 1)
                                            .setGaps(mark.getGaps() + 1)
                                            .setGapSecond(Instant.now().getEpochSecond()));
            return timeline;
        }
        if (!store.keyId().equals(before.getBase().getKeyId())
                && before.getRequestedBase() <= before.getBase().getSequence()) {
            var _ = Marks.change(tenant, mark -> mark.setRequestedBase(mark.getSequence() + 1));
        }
        return timeline;
    }

    private static boolean reaches(Timeline timeline, BackupMark mark) {
        return timeline.restorable().stream()
                .anyMatch(name -> name.sequence() >= mark.getSequence());
    }

    /// Checks that an upload can begin, before an empty listing is believed. A share that is not
    /// mounted lists as empty too.
    static void requireWritable(ObjectStore store, HostedTenant tenant) throws IOException {
        store.create(tenant.tenant().name() + "/probe-" + UUID.randomUUID()).close();
    }

    /// Returns whether another cluster, or this one before its disks were put back, has written more
    /// than the one segment that may be stored but not marked.
    private static boolean isAhead(Timeline timeline, BackupMarkOrBuilder mark) {
        return timeline.id().id().equals(mark.getTimeline())
                && !timeline.objects().isEmpty()
                && timeline.objects().last().sequence() > mark.getSequence() + 1;
    }

    /// Returns whether that one segment has changes that this cluster has not made. A standby may
    /// have taken them, and must not continue with this cluster's. A node reads no backups, so the
    /// name decides: the tenant must have reached the segment's revision before the segment's time.
    private static boolean isNextSegmentForeign(
            HostedTenant tenant, Timeline timeline, BackupMark mark) throws InterruptedException {
        Collection<ObjectName> unmarked = timeline.at(mark.getSequence() + 1);
        if (!mark.getHeld() || unmarked.isEmpty()) {
            return false;
        }
        // After this, the node has applied all that another leader can have put into a segment.
        var _ = Marks.change(tenant, same -> same);
        try (TenantView view = TenantView.of(tenant);
                TimeMarks times = new TimeMarks(view.view().stored(), view.state().id())) {
            for (ObjectName name : unmarked) {
                TimeMark made = times.of(name.revision());
                if (name.revision() > view.state().revision()
                        || (made != null && made.getSecond() >= name.second())) {
                    return true;
                }
            }
            return false;
        }
    }

    /// Lets the backup begin a new timeline, if the reason still holds for the latest mark.
    private static void leave(
            HostedTenant tenant, Timeline timeline, Predicate<BackupMarkOrBuilder> reason)
            throws InterruptedException {
        LOG.warn(
                "timeline {} has segments that this cluster does not know: its data may be an old copy. The backup continues in a new timeline",
                timeline.id());
        var _ = Marks.change(tenant, mark -> reason.test(mark) ? withoutTimeline(mark) : null);
    }

    private static BackupMark.Builder withoutTimeline(BackupMark.Builder mark) {
        return BackupMark.newBuilder()
                .setRequests(mark.getRequests())
                .setServedRequests(mark.getServedRequests())
                .setGaps(mark.getGaps())
                .setGapSecond(mark.getGapSecond())
                .addAllSetbacks(mark.getSetbacksList());
    }
}
