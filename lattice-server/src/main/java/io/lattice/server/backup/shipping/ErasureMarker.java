package io.lattice.server.backup.shipping;

import io.grpc.Deadline;
import io.lattice.gateway.placement.ErasureRecorder;
import io.lattice.server.backup.format.Catalog;
import io.lattice.server.backup.format.ErasureMark;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.time.Durations;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;

/// Writes the [ErasureMark] of a tenant on the node that an administrator has called. Thread-safe.
public final class ErasureMarker implements ErasureRecorder, AutoCloseable {

    /// The recorder of a node that has no backup.
    public static final ErasureRecorder NONE =
            (_, timeline) -> {
                if (!timeline.isEmpty()) {
                    throw new IOException("this node has no backup.to");
                }
            };

    /// Shorter than the deadline that `lattice tenant erase` gives its call.
    private static final Duration TIME_MAX = Duration.ofSeconds(8);

    private final GuardedCalls calls;

    ErasureMarker(Destination destination) {
        this.calls = new GuardedCalls(destination, "lattice-backup-erase-io");
    }

    @Override
    public synchronized void record(String tenant, String timeline) throws IOException {
        Deadline deadline = Deadline.after(TIME_MAX.toMillis(), TimeUnit.MILLISECONDS);
        ObjectStore store =
                calls.store(() -> {
                    if (deadline.isExpired()) {
                        throw new CancellationException(
                                "its location has not responded for " + Durations.format(TIME_MAX));
                    }
                });
        TimelineId id = new TimelineId(tenant, timeline);
        try {
            List<TimelineId> stored = Catalog.timelineIds(store, tenant);
            if (timeline.isEmpty()) {
                requireEnded(stored, ErasureMark.list(store, tenant));
            } else if (stored.contains(id)) {
                new ErasureMark(id, Instant.now().getEpochSecond()).write(store);
            } else {
                // If the share is not mounted on this node, the mark would go to its own disk.
                throw new IOException("this node does not find the timeline " + id);
            }
        } catch (CancellationException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /// Checks that a restore would find no data under the name of a tenant without a timeline. Such
    /// data is not marked, because it may be another cluster's, whose standby is being erased.
    private static void requireEnded(List<TimelineId> stored, List<ErasureMark> marks)
            throws IOException {
        if (!stored.isEmpty()
                && marks.stream().noneMatch(mark -> mark.timeline().equals(stored.getLast()))) {
            throw new IOException("the tenant has not written the timeline " + stored.getLast());
        }
    }

    @Override
    public void close() {
        calls.close();
    }
}
