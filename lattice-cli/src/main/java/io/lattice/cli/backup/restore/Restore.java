package io.lattice.cli.backup.restore;

import com.google.common.collect.Iterables;
import io.lattice.cli.terminal.Progress;
import io.lattice.cp.manifest.StandaloneManifest;
import io.lattice.gateway.audit.Sentences;
import io.lattice.proto.history.HistoryRecord;
import io.lattice.proto.store.BackupMark;
import io.lattice.proto.store.Residence;
import io.lattice.server.backup.format.Link;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Provenance;
import io.lattice.server.backup.format.Segments;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.BadObjectException;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.Task;
import io.lattice.statemachine.backup.KeyspaceRestore;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.mvcc.HistoryWriter;
import io.lattice.statemachine.storage.RocksStore;
import io.lattice.statemachine.transfer.HistoryExport;
import io.lattice.statemachine.transfer.HistoryReplay;
import io.lattice.statemachine.transfer.HistorySink;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Restores one tenant to one point of its backup. It loads the nearest base, and replays the
/// segments after it. If that base is damaged, it uses an earlier one. It never skips a segment.
public final class Restore {

    private final ObjectStore store;
    private final Timeline timeline;
    private final Point point;
    private @Nullable Provenance provenance;
    private @Nullable String recipientId;

    private boolean keepsRevision;
    private @Nullable BackupMark mark;

    /// The timeline whose end the restored cluster is known to have seen.
    private Timeline seen;

    private boolean empty;

    /// Whether a node will serve the restored store, as opposed to a command that reads it.
    private boolean serves;

    Restore(ObjectStore store, Timeline timeline, Point point) {
        this.store = store;
        this.timeline = timeline;
        this.point = point;
        this.seen = timeline;
    }

    /// Records that the point was chosen although the backup had a later timeline.
    void inViewOf(Timeline newest) {
        seen = newest;
    }

    /// Leaves the point's keys and leases out, for a time before the tenant's first key. Its users stay, because a tenant
    /// without them would ask for no password.
    void withoutKeys() {
        empty = true;
    }

    /// Declares that a node will serve the restored store. A copy of an etcd then comes back stopped.
    void forNode() {
        serves = true;
    }

    /// The objects to read.
    private record Plan(ObjectName.Base base, List<ObjectName.Segment> segments) {}

    /// What a restore has produced.
    ///
    /// @param origin identifies the exact content, so that only equal nodes form a cluster
    record Result(Keyspace state, String origin) {}

    public TimelineId timeline() {
        return timeline.id();
    }

    /// Returns the revision that is restored.
    public long revision() {
        return empty ? Revision.EMPTY : point.revision();
    }

    Point point() {
        return point;
    }

    /// Returns the time at which the restored revision was written to the backup.
    public long savedSecond() {
        return timeline.at(point.sequence()).stream()
                .mapToLong(ObjectName::savedSecond)
                .min()
                .orElse(0);
    }

    /// Returns whether the timeline has no later revision, so that changes which were never saved may follow.
    public boolean isAtEnd() {
        return timeline.objects().stream().noneMatch(name -> name.revision() > revision());
    }

    /// Returns the Raft group that held the tenant.
    public String group() throws IOException {
        return provenance().group();
    }

    /// Returns the life of the cluster that wrote the point, or an empty string.
    public String life() throws IOException {
        return provenance().life();
    }

    /// Returns the id of the tenant that owned the data. It is empty for a name's original owner.
    public String tenantId() throws IOException {
        return provenance().tenantId();
    }

    /// Returns the name of the etcd that the tenant was following when the timeline was last written, or an empty string.
    /// An earlier point of a tenant that has switched since is no copy any more.
    public String followedSource() throws IOException {
        ObjectName last = timeline.objects().last();
        try {
            return (last.sequence() == point.sequence()
                            ? provenance()
                            : Provenance.of(store, timeline.id(), last))
                    .followedSource();
        } catch (BadObjectException damagedEnd) {
            return provenance().followedSource();
        }
    }

    /// Returns what a tenant remembers of an import of this point.
    String position() throws IOException {
        return point.asPosition(List.of(), followedSource());
    }

    /// Makes the restored data belong to the tenant with an id, whoever has written it.
    public void giveTo(String id) {
        recipientId = id;
    }

    /// Exempts the tenant from raising the revision.
    public void keepRevision() {
        keepsRevision = true;
    }

    /// Returns the amount by which this tenant's revision is raised if a restore raises by `bump`.
    public long ownBump(long bump) {
        return keepsRevision ? 0 : bump;
    }

    /// Keeps the restored cluster from succeeding the backup's owner by itself.
    public void markAsCopy() throws IOException {
        BackupMark.Builder copy = mark().toBuilder();
        copy.getSourceBuilder().setCopy(true);
        mark = copy.build();
    }

    private Provenance provenance() throws IOException {
        if (provenance != null) {
            return provenance;
        }
        BadObjectException failure = null;
        // A base and its segment have the same provenance.
        for (ObjectName name : timeline.at(point.sequence())) {
            try {
                provenance = Provenance.of(store, timeline.id(), name);
                return provenance;
            } catch (BadObjectException e) {
                failure = e;
            }
        }
        throw new Points(store, timeline.without(timeline.at(point.sequence())))
                .unrestorable(Objects.requireNonNull(failure), point.revision());
    }

    /// Checks by the objects' names that the point can be reached.
    void requirePlan() throws IOException {
        var _ = plan(timeline, point.revision());
    }

    /// Returns the objects that lead to the point from a base with at most a given revision.
    private Plan plan(Timeline usable, long baseRevisionMax) throws IOException {
        Points points = new Points(store, usable);
        List<ObjectName> ends = usable.at(point.sequence()).stream().filter(point::isIn).toList();
        ObjectName.Base exact = base(ends, baseRevisionMax);
        if (exact != null) {
            return new Plan(exact, List.of());
        }
        // Of two leaders' segments with the same revisions, only the later one may have the newest
        // users and compaction.
        ObjectName.Segment last =
                Timeline.only(ObjectName.Segment.class, ends).stream()
                        .min(
                                Comparator.comparingLong(ObjectName::revision)
                                        .thenComparing(ObjectName.ORDER.reversed()))
                        .orElseThrow(() ->
                                points.unrestorable(
                                        "the backup does not contain revision " + point.revision(),
                                        point.revision(),
                                        null));
        try {
            List<ObjectName.Segment> segments =
                    Chain.to(
                            store,
                            usable,
                            last,
                            first -> base(usable.before(first), baseRevisionMax) != null);
            ObjectName.Base base = base(usable.before(segments.getFirst()), baseRevisionMax);
            if (base == null) {
                throw points.unrestorable(
                        Chain.missingBefore(store, timeline.id(), segments.getFirst()),
                        point.revision(),
                        null);
            }
            return new Plan(base, segments);
        } catch (BadObjectException e) {
            throw points.unrestorable(e, point.revision());
        }
    }

    private static ObjectName.@Nullable Base base(List<ObjectName> names, long revisionMax) {
        return Timeline.only(ObjectName.Base.class, names).stream()
                .filter(base -> base.revision() <= revisionMax)
                .findFirst()
                .orElse(null);
    }

    /// Prepares to download what some restores of one backup will read, one after the other.
    static Prefetch prefetch(List<Restore> restores) throws IOException {
        List<Iterable<Prefetch.Wanted>> objects =
                Task.map(restores, restore -> restore.objects(restore.revision()));
        return new Prefetch(restores.getFirst().store, Iterables.concat(objects));
    }

    /// Reads and keeps the headers that later calls need. Many restores can do that in parallel.
    public void readHeaders() throws IOException {
        var _ = provenance();
        var _ = mark();
    }

    private Iterable<Prefetch.Wanted> objects(long readable) throws IOException {
        Plan plan = plan(timeline, empty ? point.revision() : readable);
        return Prefetch.wanted(timeline, Iterables.concat(List.of(plan.base), plan.segments));
    }

    /// Adds the tenant to a store that is not serving.
    ///
    /// @param snapshot the path for a temporary file
    /// @param readable the oldest revision that must not be compacted
    /// @param bump the amount by which to raise the revision
    Result into(RocksStore database, Path snapshot, long readable, long bump, Progress progress)
            throws IOException {
        try (Prefetch objects = new Prefetch(store, objects(readable))) {
            Result result = into(database, objects, snapshot, readable, bump, progress);
            database.flush();
            return result;
        }
    }

    /// Adds the tenant to a store, with downloads that it shares with other restores. The caller
    /// flushes the store.
    Result into(
            RocksStore database,
            Prefetch objects,
            Path snapshot,
            long readable,
            long bump,
            Progress progress)
            throws IOException {
        try (HistoryWriter writer = new HistoryWriter(database, keyspace())) {
            return write(writer, objects, snapshot, readable, bump, progress);
        }
    }

    private int keyspace() {
        return StandaloneManifest.keyspace(timeline.id().tenant());
    }

    private Result write(
            HistoryWriter writer,
            Prefetch objects,
            Path snapshot,
            long readable,
            long bump,
            Progress progress)
            throws IOException {
        Downloaded downloaded =
                download(writer, objects, snapshot, empty ? point.revision() : readable, progress);
        Plan plan = downloaded.plan;
        KeyspaceRestore.Loaded loaded = downloaded.loaded;
        if (loaded.counters().revision() != plan.base.revision()) {
            throw new IOException(
                    "the backup object %s is inconsistent: it holds revision %d, which is not the revision in its name. Choose a point before that object was written, and report a bug."
                            .formatted(
                                    timeline.id().path(plan.base), loaded.counters().revision()));
        }
        // Alarms concern the members and the disks of the old cluster.
        HistoryReplay replay = new HistoryReplay(writer, loaded.counters().withAlarms(List.of()));
        HistorySink compacting =
                record -> {
                    replay.accept(record);
                    if (record.hasBoundary()) {
                        writer.compactIfGrown(
                                Math.min(record.getBoundary().getCompactRevision(), readable),
                                loaded.droppedUpTo());
                    }
                };
        Link end = replay(objects, downloaded, compacting, progress);
        Keyspace state = replay.end();
        long droppedUpTo = loaded.droppedUpTo();
        if (empty) {
            writer.discard();
            state = Keyspace.empty(keyspace()).withAuth(state.auth());
            droppedUpTo = Revision.NEVER_COMPACTED;
        }
        String followed = serves ? followedSource() : "";
        state =
                KeyspaceRestore.raised(
                        state.compactedAt(Math.min(state.compactRevision(), readable)),
                        followed.isEmpty() ? ownBump(bump) : 0);
        String ownerId = recipientId != null ? recipientId : tenantId();
        state =
                state.withResidence(Residence.newBuilder().setTenantId(ownerId).build())
                        .withBackup(mark());
        if (!followed.isEmpty()) {
            state = state.withResidence(state.asStoppedCopyOf(followed));
        }
        // Compacted history would count against the tenant's quota when the node starts.
        writer.compact(state.compactRevision(), droppedUpTo);
        writer.finishUnflushed(state, droppedUpTo);
        return new Result(
                state,
                String.join(
                                " ",
                                timeline.id().path(plan.base),
                                end.name(),
                                new Point(point.sequence(), revision()).toString(),
                                Long.toString(bump))
                        + ownerId
                        + followed);
    }

    /// Returns the mark by which the restored cluster can show that it descends from this backup. Nodes
    /// that restore from a growing backup get different marks, until their leader first replaces it.
    private BackupMark mark() throws IOException {
        if (mark != null) {
            return mark;
        }
        mark =
                BackupMark.newBuilder()
                        .setSource(
                                BackupMark.Source.newBuilder()
                                        .setTimeline(seen.id().id())
                                        .setSequence(seen.objects().last().sequence())
                                        .setKeyId(store.keyId()))
                        .addAllSetbacks(new Points(store, timeline).setbacks())
                        .build();
        return mark;
    }

    /// A plan whose base is verified and loaded.
    ///
    /// @param usable the timeline without the bases that were found damaged
    /// @param intended the base that the plan had at first
    private record Downloaded(
            Plan plan,
            KeyspaceRestore.Loaded loaded,
            Link link,
            Timeline usable,
            ObjectName.Base intended) {}

    private Downloaded download(
            HistoryWriter writer, Prefetch objects, Path snapshot, long readable, Progress progress)
            throws IOException {
        Timeline usable = timeline;
        Plan plan = plan(usable, readable);
        ObjectName.Base intended = plan.base;
        List<BadObjectException> damages = new ArrayList<>();
        while (true) {
            BaseSource base = new BaseSource(objects, timeline, plan.base, progress);
            try {
                KeyspaceRestore.Loaded loaded =
                        KeyspaceRestore.stream(base, snapshot, writer, keyspace());
                return new Downloaded(plan, loaded, base.link(), usable, intended);
            } catch (BadObjectException e) {
                damages.add(e);
                usable = usable.without(List.of(plan.base));
            }
            if (usable.restorable().stream().noneMatch(point::isIn)) {
                String all =
                        damages.stream()
                                .map(e -> Sentences.clause(e.getMessage()))
                                .collect(Collectors.joining("; "));
                throw new Points(store, usable)
                        .unrestorable(all, point.revision(), damages.getFirst());
            }
            progress.warn(
                    Sentences.join(
                            damages.getLast().getMessage(),
                            "The restore continues from an earlier full snapshot (base) instead."));
            writer.discard();
            plan = plan(usable, readable);
        }
    }

    /// Replays the segments up to the point, and returns the link of the last.
    private Link replay(Prefetch objects, Downloaded from, HistorySink replay, Progress progress)
            throws IOException {
        List<ObjectName.Segment> all = from.plan.segments;
        progress.begin("replaying " + timeline.id().tenant(), timeline.bytes(all));
        // The segments up to a damaged base are not among the prepared downloads.
        List<ObjectName.Segment> detour =
                all.stream().takeWhile(it -> it.sequence() <= from.intended.sequence()).toList();
        Link link;
        try (Prefetch earlier = new Prefetch(store, timeline, detour)) {
            link = replaySegments(earlier, detour, from.link, from.usable, replay, progress);
        }
        return replaySegments(
                objects,
                all.subList(detour.size(), all.size()),
                link,
                from.usable,
                replay,
                progress);
    }

    private Link replaySegments(
            Prefetch objects,
            List<ObjectName.Segment> segments,
            Link predecessor,
            Timeline usable,
            HistorySink replay,
            Progress progress)
            throws IOException {
        Link link = predecessor;
        for (ObjectName.Segment segment : segments) {
            try {
                InputStream object = progress.counting(objects.open(timeline.id().path(segment)));
                HistorySink sink =
                        segment.revision() <= point.revision()
                                ? replay
                                : record -> replayPart(record, replay);
                link = Segments.read(object, timeline.id(), segment, link, sink);
            } catch (BadObjectException e) {
                throw new Points(store, usable).without(segment).unrestorable(e, point.revision());
            }
        }
        return link;
    }

    /// Replays a record of a segment that ends after the point. The users at the segment's end come
    /// too late. A compaction below the point's revision may have preceded it, and must not be undone.
    private void replayPart(HistoryRecord record, HistorySink replay) throws IOException {
        switch (record.getKindCase()) {
            case CHANGE -> {
                if (record.getChange().getRevision() <= point.revision()) {
                    replay.accept(record);
                }
            }
            case TIME -> {
                if (record.getTime().getRevision() <= point.revision()) {
                    replay.accept(record);
                }
            }
            case BOUNDARY -> {
                long compacted = record.getBoundary().getCompactRevision();
                replay.accept(
                        HistoryExport.boundary(
                                point.revision(),
                                compacted < point.revision()
                                        ? compacted
                                        : Revision.NEVER_COMPACTED));
            }
            case USERS, LEASE, KIND_NOT_SET -> {}
        }
    }
}
