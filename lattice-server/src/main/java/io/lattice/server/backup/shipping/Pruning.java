package io.lattice.server.backup.shipping;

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
record Pruning(ObjectStore store, Expiry expiry, NodeClock clock) {

    private static final Logger LOG = LoggerFactory.getLogger(Pruning.class);

    /// An unfinished upload of this age belongs to a former leader.
    private static final Duration UPLOAD_AGE_MAX = Duration.ofHours(1);

    /// Prunes a timeline, and returns why objects could not be deleted, or an empty string.
    String run(TimelineId timeline) throws IOException, InterruptedException {
        Timeline bases = Timeline.listBases(store, timeline);
        String failure =
                bases.firstKept(expiry.estimate()) == 0
                        ? ""
                        : deleteExpired(bases, expiry.oldestSecond());
        store.discardUploads(timeline.toString(), clock.instant().minus(UPLOAD_AGE_MAX));
        return failure;
    }

    /// Deletes from one base to the next, oldest first. Returns the failure, or an empty string.
    private String deleteExpired(Timeline bases, long oldestSecond) {
        TimelineId id = bases.id();
        long kept = bases.firstKept(oldestSecond);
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
