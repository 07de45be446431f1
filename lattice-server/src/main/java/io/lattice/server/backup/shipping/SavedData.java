package io.lattice.server.backup.shipping;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import io.lattice.proto.history.KeyChange;
import io.lattice.proto.store.BackupMark;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.backup.format.Bases;
import io.lattice.server.backup.format.ErasureMark;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Provenance;
import io.lattice.server.backup.format.Segments;
import io.lattice.server.backup.format.TenantFolder;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.time.Moments;
import io.lattice.statemachine.backup.SnapshotExport;
import io.lattice.statemachine.backup.SnapshotFile;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.transfer.HistorySink;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The newest data that a backup has of a tenant. A cluster that knows less must not hide it without a take-over.
record SavedData(TimelineId timeline, ObjectName last) {

    /// Returns the newest data under a name, or null if it is empty, was erased or has another owner.
    ///
    /// @param displaced the lives whose timelines a restore disregards
    static @Nullable SavedData find(
            ObjectStore store, String tenant, String tenantId, Set<String> displaced)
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
                    id.ordinal() <= erased || folder.isOnlyOf(displaced, id)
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

    /// Returns the data that a tenant lacks, and that its first own timeline would hide, or null. A restore hides nothing
    /// unasked, because an operator has chosen its point.
    static @Nullable SavedData hiddenBy(
            HostedTenant tenant, ObjectStore store, Set<String> displaced) throws IOException {
        Keyspace state = tenant.state();
        if (!state.backup().getTimeline().isEmpty() || isChosen(state.backup())) {
            return null;
        }
        SavedData saved =
                find(store, tenant.tenant().name(), state.residence().getTenantId(), displaced);
        return saved == null || saved.isIn(state) ? null : saved;
    }

    /// Returns whether a mark has a source, and no force has recorded how much of that it knows.
    private static boolean isChosen(BackupMark mark) {
        return mark.hasSource() && mark.getSource().getForcedRevision() == 0;
    }

    private boolean isIn(Keyspace state) {
        if (!state.backup().hasSource()) {
            return timeline.equals(TimelineId.importedBy(state.residence()))
                    && last.revision() <= state.residence().getChangeRevision();
        }
        BackupMark.Source forced = state.backup().getSource();
        TimelineId known = new TimelineId(timeline.tenant(), forced.getTimeline());
        return timeline.equals(known)
                ? last.revision() <= forced.getForcedRevision()
                        && last.sequence() <= forced.getSequence()
                : timeline.ordinal() < known.ordinal();
    }

    /// Names the data in a message.
    String describe() {
        return "%s up to revision %d of %s"
                .formatted(timeline.tenant(), last.revision(), Moments.format(last.second()));
    }

    /// Reads all keys into memory, which suits only the catalog.
    ///
    /// @param scratch the path for a temporary file
    Map<String, ByteString> readKeys(ObjectStore store, Path scratch) throws IOException {
        Timeline listed = Timeline.list(store, timeline);
        if (!listed.restorable().contains(last)) {
            throw new IOException("timeline %s lacks a base or a segment".formatted(timeline));
        }
        Map<String, KeyChange> newest = new HashMap<>();
        // Two leaders may each have written a segment with the same sequence.
        HistorySink sink =
                record -> {
                    if (record.hasChange()) {
                        newest.merge(
                                record.getChange().getKey().toStringUtf8(),
                                record.getChange(),
                                (known, next) ->
                                        next.getRevision() < known.getRevision() ? known : next);
                    }
                };
        ObjectName.Base base = listed.bases().getLast();
        readBase(store, base, scratch, sink);
        for (ObjectName.Segment segment : listed.segments()) {
            if (segment.sequence() > base.sequence()) {
                var _ =
                        Segments.read(
                                store.open(timeline.path(segment)), timeline, segment, null, sink);
            }
        }
        newest.values().removeIf(KeyChange::getDeleted);
        return Maps.transformValues(newest, KeyChange::getValue);
    }

    private void readBase(ObjectStore store, ObjectName.Base base, Path scratch, HistorySink sink)
            throws IOException {
        try {
            try (OutputStream out = Files.newOutputStream(scratch)) {
                var _ = Bases.read(store.open(timeline.path(base)), timeline, base, out);
            }
            try (SnapshotFile file = SnapshotFile.open(scratch)) {
                var _ = new SnapshotExport(file).changes(sink);
            }
        } finally {
            Files.deleteIfExists(scratch);
        }
    }
}
