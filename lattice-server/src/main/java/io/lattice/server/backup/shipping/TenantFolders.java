package io.lattice.server.backup.shipping;

import io.grpc.Deadline;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.server.backup.format.ErasureMark;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Owners;
import io.lattice.server.backup.format.TenantFolder;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.placement.SavedTenants;
import io.lattice.server.recovery.SavedCatalog;
import io.lattice.server.recovery.SavedData;
import io.lattice.server.time.Durations;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Looks into a tenant's folder, or writes its [ErasureMark], on the node that an administrator has called. Thread-safe.
public final class TenantFolders implements SavedTenants {

    /// The saved tenants of a node that has no backup.
    public static final SavedTenants NONE =
            (_, timeline) -> {
                if (!timeline.isEmpty()) {
                    throw new IOException("backup.to is not set on this node");
                }
            };

    /// Shorter than the deadline that `lattice tenant erase` gives its call.
    private static final Duration TIME_MAX = Duration.ofSeconds(8);

    private final Shipping shipping;

    TenantFolders(Shipping shipping) {
        this.shipping = shipping;
    }

    @Override
    public void markErased(String tenant, String timeline) throws IOException {
        ObjectStore store = timedStore();
        TimelineId id = new TimelineId(tenant, timeline);
        try {
            TenantFolder folder = TenantFolder.list(store, tenant);
            if (timeline.isEmpty()) {
                markEarlier(store, folder);
            } else if (folder.timelines().contains(id)) {
                var _ = shipping.ownership().requireOwned(store, true);
                // The mark must not precede the timeline's end, whatever this node's clock says.
                ObjectName last = Timeline.last(store, id, OptionalLong.empty());
                new ErasureMark(
                                id,
                                Math.max(
                                        shipping.clock().epochSecond(),
                                        last == null ? 0 : last.second() - 1))
                        .write(store);
            } else {
                // If the share is not mounted on this node, the mark would go to its own disk.
                throw new IOException(
                        "this node cannot find timeline "
                                + id
                                + " in its backup.to, which may not be mounted");
            }
        } catch (CancellationException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /// Ends what is stored under the name of a tenant without a timeline, such as one that a restore has
    /// skipped. The mark names an empty timeline of this life, so that it counts only where this life does.
    private void markEarlier(ObjectStore store, TenantFolder folder) throws IOException {
        if (isEnded(folder, folder.timelines())) {
            return;
        }
        String life = shipping.ownership().requireOwned(store, false).owner();
        new ErasureMark(folder.begin(store, life), shipping.clock().epochSecond()).write(store);
    }

    /// Returns whether none of these timelines is later than the folder's last erasure.
    private static boolean isEnded(TenantFolder folder, List<TimelineId> stored) {
        return stored.isEmpty()
                || folder.erasures().stream()
                        .anyMatch(mark -> mark.timeline().ordinal() >= stored.getLast().ordinal());
    }

    @Override
    public String unmarkedTimeline(String tenant) throws IOException {
        ObjectStore store = timedStore();
        try {
            Owners owners = shipping.ownership().requireOwned(store, false);
            Set<String> displaced = owners.besides(owners.owner());
            TenantFolder folder = TenantFolder.list(store, tenant);
            List<TimelineId> own =
                    folder.timelines().stream()
                            .filter(id -> !folder.isOnlyOf(displaced, id))
                            .toList();
            return isEnded(folder, own) ? "" : own.getLast().id();
        } catch (CancellationException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    @Override
    public boolean hasData(String tenant, String tenantId) throws IOException {
        return find(tenant, tenantId, "") != null;
    }

    @Override
    public @Nullable SavedData newestCatalog(String skipped) throws IOException {
        return find(StandaloneManifest.CATALOG, "", skipped);
    }

    @Override
    public SavedCatalog readCatalog(SavedData newest, long since, Path scratch) throws IOException {
        return SavedCatalog.read(shipping.store(), newest, since, scratch);
    }

    private @Nullable SavedData find(String tenant, String tenantId, String skipped)
            throws IOException {
        ObjectStore store = timedStore();
        try {
            Owners owners = Owners.list(store);
            return SavedData.find(store, tenant, tenantId, owners.besides(owners.owner()), skipped);
        } catch (CancellationException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private ObjectStore timedStore() {
        Deadline deadline = Deadline.after(TIME_MAX.toMillis(), TimeUnit.MILLISECONDS);
        return shipping.calls()
                .store(() -> {
                    if (deadline.isExpired()) {
                        throw new CancellationException(
                                "its location has not responded for " + Durations.format(TIME_MAX));
                    }
                });
    }
}
