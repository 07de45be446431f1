package io.lattice.cli.backup.restore;

import com.google.common.collect.Iterables;
import io.lattice.cli.terminal.Progress;
import io.lattice.server.backup.format.Bases;
import io.lattice.server.backup.format.Link;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Segments;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.keyring.MissingKeyException;
import io.lattice.server.backup.objects.BadObjectException;
import io.lattice.server.backup.objects.ObjectStore;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/// The result of reading every object of a timeline.
///
/// @param problems the damaged objects and the missing links
/// @param spans what can be restored in spite of them
/// @param locked one failure for each key that the keyring lacks; its objects are not checked
public record Verification(List<String> problems, List<Timeline.Span> spans, List<String> locked) {

    /// Reads and checks all objects of a timeline.
    public static Verification of(ObjectStore store, Timeline timeline, Progress progress)
            throws IOException {
        try (Prefetch objects = prefetch(store, List.of(timeline))) {
            return of(store, objects, timeline, progress);
        }
    }

    /// Prepares to download all objects of some timelines, which are then verified in that order.
    public static Prefetch prefetch(ObjectStore store, List<Timeline> timelines) {
        return new Prefetch(
                store,
                Iterables.concat(
                        timelines.stream()
                                .map(timeline -> Prefetch.wanted(timeline, timeline.objects()))
                                .toList()));
    }

    /// Checks a timeline whose objects a [#prefetch] downloads.
    public static Verification of(
            ObjectStore store, Prefetch objects, Timeline timeline, Progress progress)
            throws IOException {
        TimelineId id = timeline.id();
        List<String> problems = new ArrayList<>();
        List<ObjectName> damaged = new ArrayList<>();
        Map<String, String> locked = new TreeMap<>();
        Map<ObjectName, Link> links = new HashMap<>();
        progress.begin("verifying " + id.tenant(), timeline.bytes(timeline.objects()));
        for (ObjectName name : timeline.objects()) {
            try {
                Chain.requireOneWriter(store, timeline, name.sequence());
                links.put(name, read(store, objects, timeline, name, links, progress));
            } catch (MissingKeyException e) {
                locked.putIfAbsent(e.keyId(), String.valueOf(e.getMessage()));
                damaged.add(name);
            } catch (BadObjectException e) {
                problems.add(String.valueOf(e.getMessage()));
                damaged.add(name);
            }
        }
        problems.addAll(missing(store, timeline, damaged));
        return new Verification(
                problems, timeline.without(damaged).spans(), List.copyOf(locked.values()));
    }

    private static Link read(
            ObjectStore store,
            Prefetch objects,
            Timeline timeline,
            ObjectName name,
            Map<ObjectName, Link> links,
            Progress progress)
            throws IOException {
        TimelineId id = timeline.id();
        return switch (name) {
            case ObjectName.Base base ->
                    Bases.read(
                            progress.counting(objects.open(id.path(name))),
                            id,
                            base,
                            OutputStream.nullOutputStream());
            case ObjectName.Segment segment -> {
                List<Link> before =
                        timeline.before(segment).stream()
                                .map(links::get)
                                .filter(Objects::nonNull)
                                .distinct()
                                .toList();
                Link expected = before.isEmpty() ? null : before.getFirst();
                if (before.size() > 1) {
                    String named = Segments.header(store, id, segment).getPredecessor();
                    expected =
                            before.stream()
                                    .filter(link -> link.name().equals(named))
                                    .findAny()
                                    .orElse(expected);
                }
                yield Segments.read(
                        progress.counting(objects.open(id.path(name))),
                        id,
                        segment,
                        expected,
                        _ -> {});
            }
        };
    }

    /// Describes the places where restorable history ends although later segments exist.
    private static List<String> missing(
            ObjectStore store, Timeline timeline, List<ObjectName> damaged) throws IOException {
        if (timeline.bases().isEmpty()) {
            return List.of(
                    timeline.id()
                            + " has no base (full snapshot), so nothing in it can be restored. If it is the tenant's current timeline, run `lattice backup now --base` to write one.");
        }
        List<String> missing = new ArrayList<>();
        long firstBase = timeline.bases().getFirst().sequence();
        Set<ObjectName> restorable = timeline.restorable();
        boolean reachesEnd = restorable.contains(timeline.newest());
        for (ObjectName.Segment segment : timeline.segments()) {
            if (segment.sequence() > firstBase
                    && timeline.before(segment).isEmpty()
                    && !damaged.contains(segment)) {
                // A reported gap begins a chain without a predecessor, and a base follows.
                boolean beginsChain =
                        Segments.header(store, timeline.id(), segment).getPredecessor().isEmpty();
                if (!beginsChain || !reachesEnd) {
                    missing.add(Chain.missingBefore(store, timeline.id(), segment));
                }
            }
        }
        return missing;
    }
}
