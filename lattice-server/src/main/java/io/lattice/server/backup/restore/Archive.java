package io.lattice.server.backup.restore;

import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.server.backup.format.Catalog;
import io.lattice.server.backup.format.ErasureMark;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.terminal.Progress;
import io.lattice.statemachine.storage.RocksStore;
import io.lattice.statemachine.storage.StoreOptions;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The backups at one location, opened for reading. Its errors name what was asked for and what is
/// there.
///
/// @param workDirectory the directory below which temporary files go
public record Archive(Location location, ObjectStore store, Path workDirectory)
        implements Closeable {

    /// Returns the names of the tenants, of which there is at least one.
    ///
    /// @param only the one tenant that is wanted, or null for all
    public List<String> tenants(@Nullable String only) throws IOException {
        List<String> tenants = Catalog.tenants(store);
        if (tenants.isEmpty()) {
            throw new IOException(
                    "--from: found no backup at %s; allowed what backup.to of a cluster names"
                            .formatted(location));
        }
        if (only != null && !tenants.contains(only)) {
            throw new IOException(
                    "--tenant: found %s; allowed one that the backup has: %s"
                            .formatted(only, String.join(", ", tenants)));
        }
        return only == null ? tenants : List.of(only);
    }

    /// Returns the named tenant, or else the only one.
    public String onlyTenant(@Nullable String name) throws IOException {
        List<String> tenants = new ArrayList<>(tenants(name));
        if (tenants.size() > 1) {
            tenants.remove(StandaloneManifest.CATALOG);
        }
        if (tenants.size() > 1) {
            throw new IOException(
                    "--tenant: found nothing; allowed one that the backup has: "
                            + String.join(", ", tenants));
        }
        return tenants.getFirst();
    }

    /// Returns a tenant's timelines. The one that began last comes last.
    ///
    /// @param id the one timeline that is wanted, or null for all
    public List<Timeline> timelines(String tenant, @Nullable String id) throws IOException {
        List<Timeline> all = Catalog.timelines(store, tenant);
        List<Timeline> wanted =
                all.stream()
                        .filter(timeline -> id == null || timeline.id().id().equals(id))
                        .toList();
        if (wanted.isEmpty() && id != null) {
            throw new IOException(
                    "--timeline: found %s; allowed one that the backup of tenant %s has: %s"
                            .formatted(
                                    id,
                                    tenant,
                                    all.stream().map(timeline -> timeline.id().id()).toList()));
        }
        return wanted;
    }

    /// Chooses what to restore, without reading more than the names of most objects.
    ///
    /// @param timelineId the timeline, or null for the newest that had begun by the target
    public Restore plan(String tenant, @Nullable String timelineId, RestoreTarget target)
            throws IOException {
        return planAmong(tenant, timelines(tenant, timelineId), target);
    }

    /// Returns the erasure that had ended a tenant by a target, or null if the tenant existed then.
    ///
    /// @param timelines what [#timelines] has returned
    /// @param erasures all marks of that name
    public @Nullable ErasureMark erasureBefore(
            String tenant,
            List<Timeline> timelines,
            List<ErasureMark> erasures,
            RestoreTarget target)
            throws IOException {
        for (ErasureMark erasure : erasures) {
            // Without timelines, a prune has not finished.
            if ((timelines.isEmpty() || erasure.ends(choose(tenant, timelines, target)))
                    && !(target instanceof RestoreTarget.Time(var second)
                            && second <= erasure.second())) {
                return erasure;
            }
        }
        return null;
    }

    /// Chooses what to restore from a listing that [#timelines] has returned.
    public Restore planAmong(String tenant, List<Timeline> timelines, RestoreTarget target)
            throws IOException {
        Timeline timeline = choose(tenant, timelines, target);
        return plan(timeline, new Points(store, timeline).of(target));
    }

    Restore plan(Timeline timeline, Point point) throws IOException {
        Restore restore = new Restore(store, timeline, point);
        restore.requirePlan();
        return restore;
    }

    private Timeline choose(String tenant, List<Timeline> timelines, RestoreTarget target)
            throws IOException {
        if (timelines.isEmpty()) {
            throw new IOException("tenant %s: found no objects at %s".formatted(tenant, location));
        }
        int chosen = timelines.size() - 1;
        while (chosen > 0 && precedes(target, timelines.get(chosen), timelines.get(chosen - 1))) {
            chosen--;
        }
        return timelines.get(chosen);
    }

    /// Returns whether a target lies before a timeline began. If the beginning was pruned, that is
    /// known only for a time at which the earlier timeline was still written.
    private static boolean precedes(RestoreTarget target, Timeline timeline, Timeline earlier) {
        ObjectName first = timeline.objects().first();
        boolean pruned = first.sequence() > 1;
        return switch (target) {
            case RestoreTarget.Latest _ -> false;
            case RestoreTarget.Revision(var revision) -> !pruned && revision < first.revision();
            case RestoreTarget.Time(var second) ->
                    second < first.second()
                            && (!pruned || second <= earlier.objects().last().second());
        };
    }

    /// Restores into a temporary store.
    ///
    /// @param readable the oldest revision that the caller wants to read
    public ScratchCopy copy(Restore restore, long readable, Progress progress) throws IOException {
        return copy(restore, readable, 0, progress);
    }

    /// Restores into a temporary store, and raises the revision by `bump`.
    public ScratchCopy copy(Restore restore, long readable, long bump, Progress progress)
            throws IOException {
        return ScratchCopy.make(
                workDirectory,
                StandaloneManifest.keyspace(restore.timeline().tenant()),
                (directory, snapshot) -> {
                    try (RocksStore database =
                            RocksStore.open(directory, StoreOptions.defaults())) {
                        var _ = restore.into(database, snapshot, readable, bump, progress);
                    }
                });
    }

    @Override
    public void close() throws IOException {
        store.close();
    }
}
