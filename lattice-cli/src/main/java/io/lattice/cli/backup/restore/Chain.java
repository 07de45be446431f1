package io.lattice.cli.backup.restore;

import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Provenance;
import io.lattice.server.backup.format.Segments;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.BadObjectException;
import io.lattice.server.backup.objects.ObjectStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Finds the segments that lead to a place in a timeline, by following predecessors backwards.
final class Chain {

    /// One cluster numbers its attempts at a segment consecutively, from a random start.
    private static final int ATTEMPTS_MAX = 1 << 20;

    private Chain() {}

    /// Checks that the segments with a sequence are attempts of one cluster. Two clones that write at
    /// the same moment notice each other only when one of them writes again.
    static void requireOneWriter(ObjectStore store, Timeline timeline, long sequence)
            throws IOException {
        List<ObjectName.Segment> recorded =
                Timeline.only(ObjectName.Segment.class, timeline.at(sequence)).stream()
                        .filter(name ->
                                name.random() >= 0
                                        && name.random() < ObjectName.Segment.UNRECORDED_MIN)
                        .sorted(Comparator.comparingInt(ObjectName::random))
                        .toList();
        if (recorded.isEmpty()) {
            return;
        }
        ObjectName.Segment one = recorded.getFirst();
        ObjectName.Segment other = recorded.getLast();
        // A version without lives does not number its attempts.
        if (other.random() - one.random() > ATTEMPTS_MAX
                && !Provenance.of(store, timeline.id(), one).life().isEmpty()
                && !Provenance.of(store, timeline.id(), other).life().isEmpty()) {
            throw new BadObjectException(
                    timeline.id().path(one),
                    "and %s conflict: two copies of the same cluster wrote them side by side. Restore the last state before the conflict with --revision %d, or move the unwanted copy's segment out of the backup."
                            .formatted(other, Math.min(one.first(), other.first()) - 1));
        }
    }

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
                ? "the full snapshot (base) that precedes %s is missing or still being written%s"
                        .formatted(
                                timeline.path(segment),
                                segment.sequence() == 1 && timeline.ordinal() > 1
                                        ? ", or the revision is in an earlier timeline, which you can choose with --timeline"
                                        : "")
                : "%s/%s is missing".formatted(timeline, named);
    }
}
