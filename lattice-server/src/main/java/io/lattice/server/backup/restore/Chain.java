package io.lattice.server.backup.restore;

import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Segments;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.ObjectStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Finds the segments that lead to a place in a timeline, by following predecessors backwards.
final class Chain {

    private Chain() {}

    /// Returns the segments after a start up to and including `last`, oldest first. The first of
    /// them does not pass `isFirst` if a link is missing.
    ///
    /// @param isFirst tests whether the caller has what precedes a segment
    static List<ObjectName.Segment> to(
            ObjectStore store,
            Timeline timeline,
            ObjectName.Segment last,
            Predicate<ObjectName.Segment> isFirst)
            throws IOException {
        List<ObjectName.Segment> segments = new ArrayList<>();
        ObjectName.Segment next = last;
        while (next != null) {
            segments.add(next);
            next = isFirst.test(next) ? null : predecessor(store, timeline, next);
        }
        return List.copyOf(segments.reversed());
    }

    private static ObjectName.@Nullable Segment predecessor(
            ObjectStore store, Timeline timeline, ObjectName.Segment segment) throws IOException {
        List<ObjectName.Segment> candidates =
                Timeline.only(ObjectName.Segment.class, timeline.before(segment));
        if (candidates.size() <= 1) {
            return candidates.isEmpty() ? null : candidates.getFirst();
        }
        // Two leaders wrote the same revisions, and only one of their segments was marked.
        String named = Segments.header(store, timeline.id(), segment).getPredecessor();
        return candidates.stream()
                .filter(name -> name.toString().equals(named))
                .findAny()
                .orElse(null);
    }

    /// Describes why nothing precedes a segment.
    static String missingBefore(ObjectStore store, TimelineId timeline, ObjectName.Segment segment)
            throws IOException {
        String named = Segments.header(store, timeline, segment).getPredecessor();
        return named.isEmpty()
                ? "the base that precedes %s is missing or still being written%s"
                        .formatted(
                                timeline.path(segment),
                                segment.sequence() == 1 && timeline.ordinal() > 1
                                        ? ", or the revision is in an earlier timeline (--timeline)"
                                        : "")
                : "%s/%s is missing".formatted(timeline, named);
    }
}
