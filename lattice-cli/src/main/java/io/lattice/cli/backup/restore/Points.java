package io.lattice.cli.backup.restore;

import io.lattice.gateway.audit.Sentences;
import io.lattice.proto.history.TimeMark;
import io.lattice.proto.store.ClockSetback;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Segments;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.objects.BadObjectException;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.time.Moments;
import io.lattice.statemachine.mvcc.ClockSetbacks;
import io.lattice.statemachine.mvcc.TimeMarks;
import java.io.IOException;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Finds the [Point] that a [RestoreTarget] means in a timeline, and words the errors if there is none.
record Points(ObjectStore store, Timeline timeline) {
    private static final Logger LOG = LoggerFactory.getLogger(Points.class);

    /// How many unreadable segments are tried. With a wrong keyring, all of them are unreadable.
    private static final int HEADERS_MAX = 16;

    Point of(RestoreTarget target) throws IOException {
        return switch (target) {
            case RestoreTarget.Latest _ -> Point.endOf(Objects.requireNonNull(timeline.newest()));
            case RestoreTarget.Revision(var revision) -> atRevision(revision, Long.MAX_VALUE);
            case RestoreTarget.Time(var second) -> atRevision(revisionAt(second), second);
        };
    }

    /// Returns the last point with a revision. Segments without changes of keys may follow each
    /// other there, with other users or another compaction.
    ///
    /// @param secondMax the time of the last such segment that counts
    private Point atRevision(long revision, long secondMax) throws IOException {
        Set<ObjectName> restorable = timeline.restorable();
        Optional<ObjectName> found =
                timeline.objects().stream()
                        .filter(name -> new Point(name.sequence(), revision).isIn(name))
                        .filter(name ->
                                name.second() <= secondMax
                                        || (name instanceof ObjectName.Segment segment
                                                && segment.hasChanges()))
                        .max(
                                Comparator.<ObjectName, Boolean>comparing(restorable::contains)
                                        .thenComparing(ObjectName.ORDER));
        if (found.isEmpty()) {
            throw unrestorable("the backup does not contain revision " + revision, revision, null);
        }
        return new Point(found.get().sequence(), revision);
    }

    /// Returns the setbacks that the newest readable segment names. A restore of an earlier point must
    /// not depend on the newest segments being intact.
    List<ClockSetback> setbacks() throws IOException {
        for (ObjectName.Segment segment :
                timeline.segments().reversed().stream().limit(HEADERS_MAX).toList()) {
            try {
                return Segments.header(store, timeline.id(), segment).getSetbacksList();
            } catch (BadObjectException e) {
                LOG.debug("the header of an earlier segment is read instead", e);
            }
        }
        return List.of();
    }

    private long revisionAt(long second) throws IOException {
        ClockSetback setback = ClockSetbacks.covering(setbacks(), second);
        if (setback != null) {
            // A lag that lasts is recorded in advance.
            boolean open =
                    setback.getLagging()
                            && setback.getLastSecond()
                                    > Objects.requireNonNull(timeline.newest()).second();
            throw new IOException(
                    "tenant %s: %s. Choose another time, or pass --revision.%s"
                            .formatted(
                                    timeline.id().tenant(),
                                    Moments.describe(setback),
                                    open
                                            ? " A newer timeline may begin within that period: see `lattice backup list`."
                                            : ""));
        }
        Set<ObjectName> reached = new HashSet<>();
        long revision = 0;
        for (ObjectName name : timeline.objects()) {
            if (name.second() <= second) {
                reached.add(name);
                revision = Math.max(revision, name.revision());
            } else if (name instanceof ObjectName.Segment segment
                    && segment.revision() >= revision) {
                if (timeline.before(segment).stream().noneMatch(reached::contains)) {
                    throw notAt(second, revision);
                }
                long later = firstRevisionFrom(segment, second);
                if (later > 0) {
                    return later - 1;
                }
                // A change can enter the log just before one segment and be in the next.
                reached.add(segment);
                revision = segment.revision();
            } else if (name.revision() > revision) {
                throw notAt(second, revision);
            }
        }
        return revision;
    }

    private IOException notAt(long second, long revisionBefore) {
        String where = revisionBefore == 0 ? "begins after " : "has a gap at ";
        return unrestorable("the backup " + where + Moments.format(second), revisionBefore, null);
    }

    /// Returns a segment's first revision that was made in or after a second, or 0 if it has none.
    private long firstRevisionFrom(ObjectName.Segment segment, long second) throws IOException {
        TimeMark[] first = {TimeMark.getDefaultInstance()};
        if (segment.hasChanges()) {
            try {
                var _ =
                        Segments.read(
                                store.open(timeline.id().path(segment)),
                                timeline.id(),
                                segment,
                                null,
                                record -> {
                                    if (first[0].getRevision() == 0
                                            && record.getTime().getSecond() >= second) {
                                        first[0] = record.getTime();
                                    }
                                });
            } catch (BadObjectException e) {
                throw without(segment).unrestorable(e, segment.revision());
            }
        }
        if (TimeMarks.isFuture(first[0].getSecond(), Instant.now().getEpochSecond())) {
            throw new IOException(
                    "tenant %s: the times from revision %d on are not known, because the leader's clock was ahead and showed %s. Pass --revision instead of a time."
                            .formatted(
                                    timeline.id().tenant(),
                                    first[0].getRevision(),
                                    Moments.format(first[0].getSecond())));
        }
        return first[0].getRevision();
    }

    Points without(ObjectName name) {
        return new Points(store, timeline.without(List.of(name)));
    }

    IOException unrestorable(BadObjectException cause, long revision) {
        return unrestorable(String.valueOf(cause.getMessage()), revision, cause);
    }

    /// Returns the error that names a problem and the nearest point that can be restored.
    IOException unrestorable(String problem, long revision, @Nullable Exception cause) {
        List<Timeline.Span> spans = timeline.spans();
        List<Timeline.Span> earlier =
                spans.stream().filter(span -> span.last().revision() <= revision).toList();
        String advice;
        if (!earlier.isEmpty()) {
            advice =
                    "The last point that can be restored before that is "
                            + describe(earlier.getLast().last());
        } else if (!spans.isEmpty()) {
            advice = "Nothing earlier can be restored; the backup has " + spans.getFirst();
        } else {
            advice = "Nothing in timeline " + timeline.id().id() + " can be restored";
        }
        return new IOException(
                "tenant %s: %s. %s."
                        .formatted(timeline.id().tenant(), Sentences.clause(problem), advice),
                cause);
    }

    private static String describe(ObjectName end) {
        return "--revision %d, saved at %s"
                .formatted(end.revision(), Moments.format(end.savedSecond()));
    }
}
