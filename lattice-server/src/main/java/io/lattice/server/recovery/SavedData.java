package io.lattice.server.recovery;

import io.lattice.proto.store.BackupMark;
import io.lattice.server.backup.format.ErasureMark;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Provenance;
import io.lattice.server.backup.format.TenantFolder;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.time.Moments;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Revision;
import java.io.IOException;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The newest data that a backup has of a tenant. A cluster that knows less must not hide it without a take-over.
public record SavedData(TimelineId timeline, ObjectName last) {

    /// Returns the newest data under a name, or null if it is empty, was erased or has another owner.
    ///
    /// @param displaced the lives whose timelines a restore disregards
    public static @Nullable SavedData find(
            ObjectStore store, String tenant, String tenantId, Set<String> displaced)
            throws IOException {
        return find(store, tenant, tenantId, displaced, "");
    }

    /// Does the same without one timeline.
    public static @Nullable SavedData find(
            ObjectStore store,
            String tenant,
            String tenantId,
            Set<String> displaced,
            String skipped)
            throws IOException {
        TenantFolder folder = TenantFolder.list(store, tenant);
        int erased =
                folder.erasures().stream()
                        .map(ErasureMark::timeline)
                        .filter(id -> !folder.isOnlyOf(displaced, id))
                        .mapToInt(TimelineId::ordinal)
                        .max()
                        .orElse(0);
        for (TimelineId id : folder.timelines().reversed()) {
            ObjectName last =
                    id.ordinal() <= erased
                                    || id.id().equals(skipped)
                                    || folder.isOnlyOf(displaced, id)
                            ? null
                            : Timeline.last(store, id, OptionalLong.empty());
            if (last != null) {
                boolean own =
                        last.revision() > Revision.EMPTY
                                && (tenantId.isEmpty()
                                        || tenantId.equals(
                                                Provenance.of(store, id, last).tenantId()));
                return own ? new SavedData(id, last) : null;
            }
        }
        return null;
    }

    /// Returns the data that a tenant lacks, and that its first own timeline would hide, or null.
    public static @Nullable SavedData hiddenBy(
            String tenant, Keyspace state, ObjectStore store, Set<String> displaced)
            throws IOException {
        if (!state.backup().getTimeline().isEmpty()) {
            return null;
        }
        SavedData saved = find(store, tenant, state.residence().getTenantId(), displaced);
        return saved == null || saved.isKnownTo(state) ? null : saved;
    }

    /// Returns whether a backup fails until an administrator decides which data counts.
    public static boolean awaitsTakeOver(BackupMark mark) {
        if (mark.getUnrelated() || !mark.getConflict().isEmpty()) {
            return true;
        }
        // Below feature level 9, a mark has only what version 0.5.0 stores: the option in the
        // failure's advice.
        return mark.hasNeedsTakeOver()
                ? mark.getNeedsTakeOver() && !mark.getSegmentFailure().isEmpty()
                : mark.getSegmentFailure().contains("--take-over");
    }

    /// Returns whether a keyspace has this data, or an operator has restored an earlier point in view of it.
    public boolean isKnownTo(Keyspace state) {
        BackupMark mark = state.backup();
        if (!mark.getTimeline().isEmpty()) {
            return isIn(mark.getTimeline())
                    ? last.revision() <= state.revision()
                    : precedes(mark.getTimeline());
        }
        if (!mark.hasSource()) {
            return timeline.equals(TimelineId.importedBy(state.residence()))
                    && last.revision() <= state.residence().getChangeRevision();
        }
        BackupMark.Source source = mark.getSource();
        if (!isIn(source.getTimeline())) {
            // A cancelled adoption leaves a source without a timeline, and has given its copy up.
            return source.getTimeline().isEmpty() || precedes(source.getTimeline());
        }
        return source.getForcedRevision() == 0
                || (last.revision() <= source.getForcedRevision() && !hasGrownSince(source));
    }

    /// Returns whether this data was added to a timeline after a restore or a force had left it.
    public boolean hasGrownSince(BackupMark.Source source) {
        return isIn(source.getTimeline())
                && source.getSequence() > 0
                && last.sequence() > source.getSequence();
    }

    private boolean isIn(String timelineId) {
        return timeline.id().equals(timelineId);
    }

    private boolean precedes(String timelineId) {
        return timeline.ordinal() < new TimelineId(timeline.tenant(), timelineId).ordinal();
    }

    /// Names the data in a message.
    public String describe() {
        return "%s up to revision %d of %s"
                .formatted(timeline.tenant(), last.revision(), Moments.format(last.savedSecond()));
    }
}
