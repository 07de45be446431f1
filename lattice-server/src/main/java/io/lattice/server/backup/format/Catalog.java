package io.lattice.server.backup.format;

import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.Task;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;

/// Finds the tenants and timelines of a backup.
public final class Catalog {

    private Catalog() {}

    /// Returns the names of the folders that have a timeline's folder, sorted.
    public static List<String> tenants(ObjectStore store) throws IOException {
        return Task.map(tenantFolders(store), folder -> timelineIds(store, folder)).stream()
                .filter(ids -> !ids.isEmpty())
                .map(ids -> ids.getFirst().tenant())
                .toList();
    }

    /// Returns whether no tenant has an object.
    public static boolean isEmpty(ObjectStore store) throws IOException {
        for (String folder : tenantFolders(store)) {
            for (TimelineId id : timelineIds(store, folder)) {
                if (Timeline.last(store, id, OptionalLong.empty()) != null) {
                    return false;
                }
            }
        }
        return true;
    }

    /// Returns the names of all folders that may be a tenant's, sorted.
    public static List<String> tenantFolders(ObjectStore store) throws IOException {
        List<String> folders = folders(store, "");
        folders.remove(Owners.FOLDER);
        folders.remove(SavedDocument.FOLDER);
        // The root of a volume has this folder, which only root may read.
        folders.remove("lost+found");
        return folders;
    }

    /// Returns the ids of a tenant's timelines, without listing their objects.
    public static List<TimelineId> timelineIds(ObjectStore store, String tenant)
            throws IOException {
        return folders(store, tenant).stream()
                .filter(TimelineId::isId)
                .map(id -> new TimelineId(tenant, id))
                .toList();
    }

    /// Returns a tenant's timelines that have objects. The one that began last comes last.
    public static List<Timeline> timelines(ObjectStore store, String tenant) throws IOException {
        return timelines(store, timelineIds(store, tenant));
    }

    /// Does the same for timelines whose ids are known.
    public static List<Timeline> timelines(ObjectStore store, List<TimelineId> ids)
            throws IOException {
        List<Timeline> timelines = new ArrayList<>();
        for (TimelineId id : ids) {
            Timeline timeline = Timeline.list(store, id);
            if (!timeline.objects().isEmpty()) {
                timelines.add(timeline);
            }
        }
        timelines.sort(
                Comparator.<Timeline>comparingInt(timeline -> timeline.id().ordinal())
                        .thenComparingLong(timeline -> timeline.objects().last().second()));
        return timelines;
    }

    private static List<String> folders(ObjectStore store, String parent) throws IOException {
        List<String> names = new ArrayList<>();
        store.list(
                parent,
                "",
                entry -> {
                    if (entry.folder()) {
                        names.add(entry.name());
                    }
                });
        names.sort(null);
        return names;
    }
}
