package io.lattice.cli.backup.restore;

import com.google.protobuf.util.JsonFormat;
import io.lattice.cli.terminal.Progress;
import io.lattice.cp.document.NameDistance;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.proto.peer.NameRecords;
import io.lattice.server.backup.format.Catalog;
import io.lattice.server.backup.format.Owners;
import io.lattice.server.backup.format.SavedDocument;
import io.lattice.server.backup.format.TenantFolder;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.Task;
import io.lattice.server.catalog.RestoredCatalog;
import io.lattice.statemachine.storage.RocksStore;
import io.lattice.statemachine.storage.StoreOptions;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The backups at one location, opened for reading. Its errors name what was asked for and what is
/// there. Thread-safe.
public final class Archive implements Closeable {

    private final Location location;
    private final ObjectStore store;
    private final Path workDirectory;
    private final Selection selection;
    private final CoveredTimes coveredTimes;

    /// The owners at the first use. Guarded by this.
    private @Nullable Owners owners;

    /// Creates the archive of an open store.
    ///
    /// @param workDirectory the directory below which temporary files go
    public Archive(Location location, ObjectStore store, Path workDirectory) {
        this(location, store, workDirectory, Selection.NONE);
    }

    private Archive(Location location, ObjectStore store, Path workDirectory, Selection selection) {
        this.location = location;
        this.store = store;
        this.workDirectory = workDirectory;
        this.selection = selection;
        this.coveredTimes = new CoveredTimes(store);
    }

    /// Returns an archive over the same store that follows an operator's decisions.
    public Archive with(Selection decided) {
        return new Archive(location, store, workDirectory, decided);
    }

    public Location location() {
        return location;
    }

    public ObjectStore store() {
        return store;
    }

    public Path workDirectory() {
        return workDirectory;
    }

    public Selection selection() {
        return selection;
    }

    CoveredTimes coveredTimes() {
        return coveredTimes;
    }

    /// Returns the location's owners, which are listed once.
    public synchronized Owners owners() throws IOException {
        if (owners == null) {
            requireSkippedTimelines();
            owners = Owners.list(store);
        }
        String life = selection.life();
        if (life != null
                && !life.equals(Selection.UNKNOWN)
                && !owners.lives().contains(life)
                && !owners.contenders().contains(life)) {
            throw new IOException(
                    "invalid value \"%s\" for --life: expected \"%s\", or a cluster incarnation that has owned this backup location: %s"
                            .formatted(life, Selection.UNKNOWN, owners.lives()));
        }
        return owners;
    }

    /// Checks that no former owner has turned out to be alive, unless a life is selected.
    void requireOneOwner() throws IOException {
        List<String> contenders = owners().contenders();
        if (selection.life() == null && !contenders.isEmpty()) {
            throw new IOException(
                    "two copies of the cluster have written to this backup: incarnation %1$s replaced incarnation %2$s, which has since come back. Choose whose data to use with --life %1$s or --life %2$s, or run `lattice backup now --take-over` against the cluster that you want to keep."
                            .formatted(owners().owner(), contenders.getLast()));
        }
    }

    /// Returns the file of the control plane's newest manifest.
    public String manifest() throws IOException {
        requireOneOwner();
        String file = newest(SavedDocument.Kind.MANIFEST);
        if (file != null) {
            return file;
        }
        throw new IOException(
                "there is no manifest in the backup in %s. Only a cluster with a control plane saves one."
                        .formatted(location));
    }

    /// Returns the tenants without an id that have left the cluster, and the name of its default tenant.
    public NameRecords names() throws IOException {
        NameRecords.Builder names = NameRecords.newBuilder();
        JsonFormat.parser()
                .ignoringUnknownFields()
                .merge(Objects.requireNonNullElse(newest(SavedDocument.Kind.NAMES), "{}"), names);
        if (names.getDefaultTenant().isEmpty()) {
            names.setDefaultTenant(StandaloneManifest.FIRST_TENANT);
        }
        return names.build();
    }

    private @Nullable String newest(SavedDocument.Kind kind) throws IOException {
        for (SavedDocument copy : SavedDocument.list(store, kind).reversed()) {
            if (!selection.displaced(owners()).contains(copy.life())) {
                return copy.read(store);
            }
        }
        return null;
    }

    private void requireSkippedTimelines() throws IOException {
        Set<String> unknown = new TreeSet<>(selection.skipped());
        if (!unknown.isEmpty()) {
            Task.map(tenants(null), name -> Catalog.timelineIds(store, name))
                    .forEach(ids -> ids.forEach(id -> unknown.remove(id.id())));
        }
        if (!unknown.isEmpty()) {
            throw new IOException(
                    "the backup has no timeline %s, which --skip-timeline names. Run `lattice backup list` to see its timelines."
                            .formatted(String.join(", ", unknown)));
        }
    }

    /// Lists all that the backup has under a tenant's name.
    public TenantArchive tenant(String name) throws IOException {
        return new TenantArchive(this, name);
    }

    /// Returns a timeline that has replaced the given one by now, or null if there is none.
    @Nullable TimelineId successorOf(TimelineId timeline) throws IOException {
        Owners now = Owners.list(store);
        Set<String> displaced = selection.displaced(now);
        TenantFolder folder = TenantFolder.list(store, timeline.tenant());
        for (TimelineId other : folder.timelines().reversed()) {
            if ((other.ordinal() > timeline.ordinal() || folder.isOnlyOf(displaced, timeline))
                    && !folder.isOnlyOf(displaced, other)
                    && !selection.skipped().contains(other.id())
                    && Timeline.last(store, other, OptionalLong.empty()) != null) {
                return other;
            }
        }
        return null;
    }

    /// Returns the names of the tenants, of which there is at least one.
    ///
    /// @param only the one tenant that is wanted, or null for all
    public List<String> tenants(@Nullable String only) throws IOException {
        List<String> tenants = Catalog.tenants(store);
        if (tenants.isEmpty()) {
            throw new IOException(
                    "there is no backup in %s. Pass --from with the location that backup.to names in the cluster's configuration."
                            .formatted(location));
        }
        if (only != null && !tenants.contains(only)) {
            throw new IOException(
                    "the backup has no tenant \"%s\" (its tenants are: %s)%s"
                            .formatted(
                                    only,
                                    String.join(", ", tenants),
                                    NameDistance.suggestion(only, tenants)));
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
                    "the backup has several tenants: %s. Choose one with --tenant."
                            .formatted(String.join(", ", tenants)));
        }
        return tenants.getFirst();
    }

    /// Returns a tenant's timelines. The one that began last comes last.
    ///
    /// @param id the one timeline that is wanted, or null for all
    public List<Timeline> timelines(String tenant, @Nullable String id) throws IOException {
        TenantArchive saved = tenant(tenant);
        return id == null ? saved.all() : List.of(saved.named(id));
    }

    /// Chooses what to restore, without reading more than the names of most objects.
    ///
    /// @param timelineId the timeline, or null for the newest that had begun by the target
    public Restore plan(String tenant, @Nullable String timelineId, RestoreTarget target)
            throws IOException {
        return tenant(tenant).plan(timelineId, target, Progress.NONE);
    }

    /// Reads a point of the catalog.
    public RestoredCatalog catalog(Restore restore, Progress progress) throws IOException {
        try (ScratchCopy copy = copy(restore, restore.revision(), progress)) {
            return new RestoredCatalog(copy.view());
        }
    }

    /// Reads the newest catalog, or returns null if the selected cluster has saved none.
    public @Nullable RestoredCatalog newestCatalog() throws IOException {
        TenantArchive saved = tenant(StandaloneManifest.CATALOG);
        return saved.all().isEmpty() || saved.isForeign()
                ? null
                : catalog(
                        saved.plan(null, new RestoreTarget.Latest(), Progress.NONE), Progress.NONE);
    }

    /// Chooses what to restore from one timeline.
    public Restore plan(Timeline timeline, RestoreTarget target) throws IOException {
        return plan(timeline, new Points(store, timeline).of(target));
    }

    Restore plan(Timeline timeline, Point point) throws IOException {
        Chain.requireOneWriter(store, timeline, point.sequence());
        Restore restore = new Restore(store, timeline, point);
        restore.requirePlan();
        return restore;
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
