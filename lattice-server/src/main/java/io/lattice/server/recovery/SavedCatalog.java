package io.lattice.server.recovery;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import com.google.protobuf.util.JsonFormat;
import io.lattice.cp.document.ManifestDocuments;
import io.lattice.proto.history.KeyChange;
import io.lattice.proto.manifest.TenantDocument;
import io.lattice.server.backup.format.Bases;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Segments;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.statemachine.backup.SnapshotExport;
import io.lattice.statemachine.backup.SnapshotFile;
import io.lattice.statemachine.transfer.HistorySink;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The keys of a backup's catalog. A node reads them into memory, so that its start needs no temporary store.
///
/// @param deleted the last values of keys that are gone
public record SavedCatalog(Map<String, ByteString> keys, Map<String, ByteString> deleted) {

    /// Reads the catalog at the end of its timeline.
    ///
    /// @param since the revision after which deleted keys are wanted
    /// @param scratch the path for a temporary file
    public static SavedCatalog read(ObjectStore store, SavedData newest, long since, Path scratch)
            throws IOException {
        TimelineId timeline = newest.timeline();
        Timeline listed = Timeline.list(store, timeline);
        if (!listed.restorable().contains(newest.last())) {
            throw new IOException(
                    "the catalog cannot be read from the backup: timeline %s lacks a full snapshot (base) or a segment of changes"
                            .formatted(timeline));
        }
        List<KeyChange> current = new ArrayList<>();
        List<KeyChange> all = new ArrayList<>();
        ObjectName.Base base = listed.bases().getLast();
        readBase(store, timeline, base, scratch, changesTo(current));
        for (ObjectName.Segment segment : listed.segments()) {
            boolean afterBase = segment.sequence() > base.sequence();
            if (afterBase || segment.revision() > since) {
                var _ =
                        Segments.read(
                                store.open(timeline.path(segment)),
                                timeline,
                                segment,
                                null,
                                changesTo(afterBase ? current : all));
            }
        }
        all.addAll(current);
        all.removeIf(KeyChange::getDeleted);
        Map<String, ByteString> keys = apply(current);
        return new SavedCatalog(keys, Maps.filterKeys(apply(all), key -> !keys.containsKey(key)));
    }

    private static HistorySink changesTo(List<KeyChange> changes) {
        return record -> {
            if (record.hasChange()) {
                changes.add(record.getChange());
            }
        };
    }

    /// The changes are sorted, because two leaders may each have written a segment with the same sequence.
    private static Map<String, ByteString> apply(List<KeyChange> changes) {
        changes.sort(Comparator.comparingLong(KeyChange::getRevision));
        Map<String, ByteString> values = new HashMap<>();
        for (KeyChange change : changes) {
            values.compute(
                    change.getKey().toStringUtf8(),
                    (_, _) -> change.getDeleted() ? null : change.getValue());
        }
        return values;
    }

    private static void readBase(
            ObjectStore store,
            TimelineId timeline,
            ObjectName.Base base,
            Path scratch,
            HistorySink sink)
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

    /// Returns the last documents of the tenants that were erased, by name.
    public Map<String, TenantDocument> erasedTenants() throws IOException {
        Map<String, TenantDocument> erased = new HashMap<>();
        for (Map.Entry<String, ByteString> entry : deleted.entrySet()) {
            if (entry.getKey().startsWith(ManifestDocuments.TENANTS)) {
                TenantDocument.Builder last = TenantDocument.newBuilder();
                JsonFormat.parser().merge(entry.getValue().toStringUtf8(), last);
                erased.put(
                        entry.getKey().substring(ManifestDocuments.TENANTS.length()), last.build());
            }
        }
        return Maps.filterValues(erased, TenantDocument::getErasing);
    }
}
