package io.lattice.cli.backup.restore;

import com.google.common.collect.Iterables;
import io.lattice.proto.history.HistoryRecord;
import io.lattice.proto.recovery.TenantData;
import io.lattice.proto.store.BackupMark;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Segments;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.recovery.Fingerprints;
import io.lattice.statemachine.keyspace.Revision;
import java.io.IOException;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/// Describes the newest point of a timeline as a node describes its copy, so that the two can be compared. It reads a
/// bounded number of segments, and none if all nodes know the timeline's end. An instance is used once.
final class SavedHistory {
    private static final int SEGMENTS_PER_END = 16;

    /// The stored size of the segments that are read of one timeline.
    private static final long BYTES_MAX = 64L << 20;

    private final ObjectStore store;
    private final Timeline timeline;

    private final Fingerprints fingerprints = new Fingerprints();
    private final TenantData.Builder data = TenantData.newBuilder();

    /// The newest time mark of the segment that is being read, and whether that segment has users.
    private long second;

    private boolean hasUsers;

    SavedHistory(ObjectStore store, Timeline timeline) {
        this.store = store;
        this.timeline = timeline;
        ObjectName last = timeline.objects().last();
        data.setRevision(last.revision())
                .setWrittenSecond(last.savedSecond())
                .setUsersSequence(last.sequence())
                .setBackup(
                        BackupMark.newBuilder()
                                .setTimeline(timeline.id().id())
                                .setSequence(last.sequence())
                                .setRevision(last.revision()));
    }

    /// Returns what the objects' names and the segments that were read say.
    TenantData describe() {
        return data.putAllFingerprints(fingerprints.found()).build();
    }

    /// Reads the segments that a comparison needs.
    ///
    /// @param copies what the nodes have of the same tenant
    void readFor(Collection<TenantData> copies) throws IOException {
        long bytes = 0;
        for (ObjectName.Segment segment : wanted(copies).descendingSet()) {
            bytes += timeline.bytes(List.of(segment));
            if (bytes <= BYTES_MAX) {
                read(segment);
            }
        }
    }

    /// Returns the segments that lead to the timeline's end and to the end of each copy, unless all copies know them.
    private NavigableSet<ObjectName.Segment> wanted(Collection<TenantData> copies) {
        List<TenantData> written =
                copies.stream().filter(copy -> copy.getRevision() > Revision.EMPTY).toList();
        long known =
                written.stream()
                        .map(TenantData::getBackup)
                        .mapToLong(mark ->
                                mark.getTimeline().equals(timeline.id().id())
                                        ? mark.getSequence()
                                        : 0)
                        .min()
                        .orElse(Long.MAX_VALUE);
        List<ObjectName.Segment> unknown =
                timeline.segments().reversed().stream()
                        .filter(segment -> segment.sequence() > known)
                        .toList();
        // Two segments with one sequence begin with the same changes, so the later one stands for
        // both.
        NavigableSet<ObjectName.Segment> wanted =
                new TreeSet<>(Comparator.comparingLong(ObjectName::sequence));
        Iterables.addAll(wanted, Iterables.limit(unknown, SEGMENTS_PER_END));
        for (TenantData copy : written) {
            unknown.stream()
                    .filter(segment ->
                            segment.hasChanges() && segment.first() <= copy.getRevision())
                    .limit(SEGMENTS_PER_END)
                    .forEach(wanted::add);
        }
        return wanted;
    }

    /// Reads the segments from the newest to the oldest.
    private void read(ObjectName.Segment segment) throws IOException {
        second = 0;
        hasUsers = false;
        boolean endsWithLastUsers = segment.sequence() == data.getUsersSequence();
        var _ =
                Segments.read(
                        store.open(timeline.id().path(segment)),
                        timeline.id(),
                        segment,
                        null,
                        record -> add(record, endsWithLastUsers));
        if (endsWithLastUsers && !hasUsers) {
            data.setUsersSequence(segment.sequence() - 1);
        }
    }

    private void add(HistoryRecord record, boolean endsWithLastUsers) {
        if (record.hasTime()) {
            second = record.getTime().getSecond();
        } else if (record.hasChange()) {
            fingerprints.add(record.getChange(), second);
        } else if (record.hasUsers() && endsWithLastUsers) {
            hasUsers = true;
            data.setUsersHash(Fingerprints.hash(record.getUsers()));
        }
    }
}
