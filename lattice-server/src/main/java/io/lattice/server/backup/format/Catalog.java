package io.lattice.server.backup.format;

import io.lattice.server.backup.objects.ObjectStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Finds the tenants and timelines of a backup.
public final class Catalog {

    private Catalog() {}

    /// Returns the names of the folders that have a timeline's folder, sorted.
    public static List<String> tenants(ObjectStore store) throws IOException {
        List<String> tenants = new ArrayList<>();
        for (String folder : folders(store, "")) {
            // The root of a volume has this folder, which only root may read.
            if (!folder.equals("lost+found") && !timelineIds(store, folder).isEmpty()) {
                tenants.add(folder);
            }
        }
        return tenants;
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
        List<Timeline> timelines = new ArrayList<>();
        for (TimelineId id : timelineIds(store, tenant)) {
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
