package io.lattice.server.backup.shipping;

import io.lattice.server.admin.HostedTenant;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.time.NodeClock;
import java.io.IOException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Deletes the expired objects of the timelines that this node writes. Its work grows with what has
/// expired, and not with the retention.
record Pruning(ObjectStore store, Duration retention, NodeClock clock) {

    private static final Logger LOG = LoggerFactory.getLogger(Pruning.class);

    /// An unfinished upload of this age belongs to a former leader.
    private static final Duration UPLOAD_AGE_MAX = Duration.ofHours(1);

    /// Prunes a tenant's timeline, and records in the mark whether that has worked.
    void run(HostedTenant tenant, TimelineId timeline) throws IOException, InterruptedException {
        Timeline bases = Timeline.listBases(store, timeline);
        String failure = deleteExpired(bases);
        if (!failure.equals(tenant.state().backup().getPruneFailure())) {
            var _ = Marks.change(tenant, mark -> mark.setPruneFailure(failure));
        }
        store.discardUploads(timeline.toString(), clock.instant().minus(UPLOAD_AGE_MAX));
    }

    /// Deletes from one base to the next, oldest first. Returns the failure, or an empty string.
    private String deleteExpired(Timeline bases) {
        TimelineId id = bases.id();
        long kept = bases.firstKept(clock.instant().minus(retention).getEpochSecond());
        try {
            for (ObjectName.Base base : bases.bases()) {
                if (base.sequence() <= kept) {
                    for (ObjectName segment :
                            Timeline.listBefore(store, id, base.sequence()).objects()) {
                        store.delete(id.path(segment));
                    }
                }
                if (base.sequence() < kept) {
                    store.delete(id.path(base));
                }
            }
            return "";
        } catch (IOException e) {
            LOG.warn(
                    "could not delete the expired objects of backup timeline {}: {} (this is retried; if it persists, check that the node may delete objects in the backup location)",
                    id,
                    e.getMessage());
            return "expired objects cannot be deleted: " + Marks.describe(e);
        }
    }
}
