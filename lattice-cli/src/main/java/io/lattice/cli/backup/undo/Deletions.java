package io.lattice.cli.backup.undo;

import com.google.protobuf.ByteString;
import io.lattice.cli.backup.restore.Archive;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.KeyText;
import io.lattice.cli.terminal.Progress;
import io.lattice.proto.admin.DescribeHistoryResponse;
import io.lattice.proto.console.LargestDeletions;
import io.lattice.server.backup.format.Timeline;
import io.lattice.statemachine.keyspace.Revision;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Comparator;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/// The revisions that deleted the most keys, among which a user can find the one to undo.
public final class Deletions {

    private static final int LISTED_MAX = 10;

    private record Deletion(long revision, long keys, ByteString firstKey) {}

    private final String tenant;
    private final long first;
    private final long last;

    /// Of equal deletions, the newer ones stay.
    private final Queue<Deletion> largest =
            new PriorityQueue<>(
                    Comparator.comparingLong(Deletion::keys).thenComparingLong(Deletion::revision));

    /// The revision whose keys are being counted.
    private @Nullable Deletion current;

    private @Nullable String remark;

    private Deletions(String tenant, long first, long last) {
        this.tenant = tenant;
        this.first = first;
        this.last = last;
    }

    /// Reads the deletions below a prefix from the history, and compacted ones from a backup.
    ///
    /// @param timelineId the timeline in the backup, or null for the tenant's own
    public static Deletions find(
            EtcdClient cluster,
            Prefix prefix,
            Undo.@Nullable Backup backup,
            @Nullable String timelineId,
            Progress progress)
            throws IOException, InterruptedException {
        DescribeHistoryResponse live = cluster.history();
        long first = Math.max(live.getCompactRevision(), Revision.EMPTY);
        String id = timelineId == null ? live.getTimeline() : timelineId;
        if (!id.equals(live.getTimeline())
                || (backup != null && first > Revision.EMPTY && !id.isEmpty())) {
            try (Archive archive =
                    Undo.require(
                                    backup,
                                    "timeline "
                                            + id
                                            + " is not the tenant's current one, so it can only be read from the backup")
                            .open()) {
                return withBackup(cluster, prefix, live, archive, id, progress);
            }
        }
        Deletions found = new Deletions(live.getTenant(), first, live.getRevision());
        new LaterDeletions(cluster, prefix, null, progress)
                .between(first - 1, found.last, found::count);
        if (first > Revision.EMPTY) {
            found.remark =
                    id.isEmpty()
                            ? "older revisions are compacted, and the tenant has no backup of its own"
                            : "older revisions are compacted. To list them from the backup, pass --from URL or --config FILE.";
        }
        return found;
    }

    private static Deletions withBackup(
            EtcdClient cluster,
            Prefix prefix,
            DescribeHistoryResponse live,
            Archive archive,
            String id,
            Progress progress)
            throws IOException, InterruptedException {
        Timeline timeline = archive.timelines(archive.onlyTenant(live.getTenant()), id).getFirst();
        LaterDeletions reader =
                new LaterDeletions(
                        cluster,
                        prefix,
                        new LaterDeletions.Saved(archive.store(), timeline.id()),
                        progress);
        long newest = Objects.requireNonNull(timeline.newest()).revision();
        // A revision can be undone only if a base precedes it.
        long first =
                1 + (timeline.bases().isEmpty() ? newest : timeline.bases().getFirst().revision());
        Deletions found;
        if (id.equals(live.getTimeline())) {
            found =
                    new Deletions(
                            live.getTenant(),
                            Math.min(first, live.getCompactRevision()),
                            live.getRevision());
            reader.between(found.first - 1, found.last, found::count);
        } else {
            found = new Deletions(live.getTenant(), first, newest);
            reader.savedBetween(first - 1, newest, found::count);
        }
        if (reader.skipped() > 0) {
            found.remark =
                    "the list may be incomplete: %d of these revisions are neither in the cluster's history nor in the backup"
                            .formatted(reader.skipped());
        }
        return found;
    }

    private void count(ByteString key, long revision) {
        if (current != null && current.revision == revision) {
            current = new Deletion(revision, current.keys + 1, current.firstKey);
        } else {
            endRevision();
            current = new Deletion(revision, 1, key);
        }
    }

    private void endRevision() {
        if (current != null) {
            largest.add(current);
            current = null;
        }
        if (largest.size() > LISTED_MAX) {
            largest.remove();
        }
    }

    /// Returns the deletions, newest first.
    public LargestDeletions summary() {
        endRevision();
        LargestDeletions.Builder summary =
                LargestDeletions.newBuilder()
                        .setTenant(tenant)
                        .setFirstRevision(first)
                        .setLastRevision(last)
                        .setRemark(Objects.requireNonNullElse(remark, ""));
        largest.stream()
                .sorted(Comparator.comparingLong(Deletion::revision).reversed())
                .forEach(one ->
                        summary.addDeletionsBuilder()
                                .setRevision(one.revision())
                                .setKeys(one.keys())
                                .setFirstKey(one.firstKey()));
        return summary.build();
    }

    /// Prints the [#summary].
    public void print(PrintWriter out) {
        endRevision();
        out.println(
                "lattice: %s in revisions %d to %d of tenant %s"
                        .formatted(
                                largest.isEmpty() ? "nothing was deleted" : "the largest deletions",
                                first,
                                last,
                                tenant));
        if (!largest.isEmpty()) {
            out.printf("%12s %10s  %s%n", "REVISION", "KEYS", "FIRST KEY");
        }
        summary()
                .getDeletionsList()
                .forEach(one ->
                        out.printf(
                                "%12d %10d  %s%n",
                                one.getRevision(), one.getKeys(), KeyText.of(one.getFirstKey())));
        if (remark != null) {
            out.println("lattice: " + remark);
        }
    }
}
