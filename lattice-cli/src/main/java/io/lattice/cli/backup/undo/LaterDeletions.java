package io.lattice.cli.backup.undo;

import com.google.protobuf.ByteString;
import io.lattice.cli.backup.restore.Prefetch;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.cli.terminal.Progress;
import io.lattice.proto.history.KeyChange;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Segments;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.BadObjectException;
import io.lattice.server.backup.objects.ObjectStore;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/// Reads the deletions that followed a revision. The present cannot tell whether an absent key was
/// created and deleted again in between, which is a later change like any other.
final class LaterDeletions {
    private final EtcdClient cluster;
    private final Prefix prefix;
    private final @Nullable Saved saved;
    private final Progress progress;

    /// The first revision that has not been read.
    private long next;

    /// The number of revisions that neither the history nor the backup had.
    private long skipped;

    /// The tenant's own backup.
    record Saved(ObjectStore store, TimelineId timeline) {}

    /// Creates a reader.
    ///
    /// @param saved the source of compacted revisions; if null, a compaction fails the reading
    LaterDeletions(EtcdClient cluster, Prefix prefix, @Nullable Saved saved, Progress progress) {
        this.cluster = cluster;
        this.prefix = prefix;
        this.saved = saved;
        this.progress = progress;
    }

    /// Passes the keys with the prefix that were deleted after a revision, each with its revision.
    void after(long revision, ObjLongConsumer<ByteString> keys)
            throws IOException, InterruptedException {
        between(revision, cluster.history().getRevision(), keys);
    }

    /// Passes the deletions after a revision and up to `last`, reading only the backup.
    void savedBetween(long revision, long last, ObjLongConsumer<ByteString> keys)
            throws IOException {
        progress.begin("reading the backup", last - revision);
        next = revision + 1;
        readBackup(Objects.requireNonNull(saved), last + 1, keys);
    }

    /// Passes the deletions after a revision and up to `last`.
    void between(long revision, long last, ObjLongConsumer<ByteString> keys)
            throws IOException, InterruptedException {
        progress.begin("reading later changes", last - revision);
        next = revision + 1;
        while (next <= last) {
            if (saved != null) {
                readBackup(saved, cluster.history().getCompactRevision(), keys);
            }
            try {
                readHistory(last, keys);
            } catch (EtcdException e) {
                if (saved == null || !e.isCompacted()) {
                    throw e;
                }
            }
        }
    }

    long skipped() {
        return skipped;
    }

    /// Returns a warning if some revisions could not be read, or else null.
    @Nullable String warning() {
        return skipped == 0
                ? null
                : "%d of the later revisions are neither in the cluster's history nor in the backup. If a key was created and deleted again in those revisions, the undo cannot know that, and restores the key. Check the plan for keys that should stay deleted."
                        .formatted(skipped);
    }

    private void readHistory(long last, ObjLongConsumer<ByteString> keys)
            throws IOException, InterruptedException {
        if (next > last) {
            return;
        }
        try (PastChanges deletions = PastChanges.deletions(cluster, prefix, next, last)) {
            for (KeyValue deleted = deletions.next(); deleted != null; deleted = deletions.next()) {
                keys.accept(deleted.getKey(), deleted.getModRevision());
                advanceTo(deleted.getModRevision());
            }
        }
        advanceTo(last + 1);
    }

    /// Reads the revisions before `end`, and skips those that the backup lacks.
    private void readBackup(Saved backup, long end, ObjLongConsumer<ByteString> keys)
            throws IOException {
        if (next >= end) {
            return;
        }
        // Segments may have been added since the undo began.
        Timeline timeline = Timeline.list(backup.store(), backup.timeline());
        List<ObjectName.Segment> segments =
                timeline.segments().stream()
                        .filter(it -> it.first() < end && it.hasChanges() && it.revision() >= next)
                        .toList();
        try (Prefetch objects = new Prefetch(backup.store(), timeline, segments)) {
            for (ObjectName.Segment segment : segments) {
                skipTo(segment.first());
                readSegment(objects, timeline.id(), segment, keys);
            }
        }
        skipTo(end);
    }

    private void readSegment(
            Prefetch objects,
            TimelineId timeline,
            ObjectName.Segment segment,
            ObjLongConsumer<ByteString> keys)
            throws IOException {
        try {
            var _ =
                    Segments.read(
                            objects.open(timeline.path(segment)),
                            timeline,
                            segment,
                            null,
                            record -> {
                                KeyChange change = record.getChange();
                                if (change.getDeleted()
                                        && change.getRevision() >= next
                                        && prefix.covers(change.getKey())) {
                                    keys.accept(change.getKey(), change.getRevision());
                                }
                            });
            advanceTo(segment.revision() + 1);
        } catch (BadObjectException e) {
            // The undo needs no value from this segment. Its revisions will count as skipped.
            progress.warn(String.valueOf(e.getMessage()));
        }
    }

    private void skipTo(long revision) {
        skipped += Math.max(0, revision - next);
        advanceTo(revision);
    }

    private void advanceTo(long revision) {
        if (revision > next) {
            progress.advance(revision - next);
            next = revision;
        }
    }
}
