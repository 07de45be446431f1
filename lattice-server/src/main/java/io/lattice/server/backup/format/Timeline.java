package io.lattice.server.backup.format;

import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.time.Moments;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The listed objects of one timeline, and what their names say can be restored. Immutable. Each
/// object takes about 100 bytes of memory.
public final class Timeline {

    private static final String BASES = "base-";
    private static final String SEGMENTS = "log-";

    private final TimelineId id;

    /// The stored size of each object.
    private final NavigableMap<ObjectName, Long> objects;

    private Timeline(TimelineId id, NavigableMap<ObjectName, Long> objects) {
        this.id = id;
        this.objects = objects;
    }

    /// Lists all objects of a timeline.
    public static Timeline list(ObjectStore store, TimelineId id) throws IOException {
        return list(store, id, "", "", _ -> true, Long.MAX_VALUE);
    }

    /// Lists only the segments from a sequence on.
    public static Timeline listFrom(ObjectStore store, TimelineId id, long sequence)
            throws IOException {
        return list(store, id, "", Spelling.segmentsFrom(sequence), _ -> true, Long.MAX_VALUE);
    }

    /// Lists only the segments before a sequence.
    public static Timeline listBefore(ObjectStore store, TimelineId id, long sequence)
            throws IOException {
        return list(store, id, SEGMENTS, "", _ -> true, sequence);
    }

    /// Lists only the bases.
    public static Timeline listBases(ObjectStore store, TimelineId id) throws IOException {
        return list(store, id, BASES, "", _ -> true, Long.MAX_VALUE);
    }

    /// Lists the bases, and the segments from a sequence on. It leaves out empty and archived objects.
    public static Timeline listUsable(ObjectStore store, TimelineId id, long sequence)
            throws IOException {
        Predicate<ObjectStore.Entry> usable = entry -> entry.readable() && entry.bytes() > 0;
        Timeline listed = list(store, id, BASES, "", usable, Long.MAX_VALUE);
        listed.objects.putAll(
                list(store, id, "", Spelling.segmentsFrom(sequence), usable, Long.MAX_VALUE)
                        .objects);
        return listed;
    }

    /// Returns a timeline's last object without listing all of them, or null if there is none.
    ///
    /// @param after a sequence up to which objects do not count
    public static @Nullable ObjectName last(ObjectStore store, TimelineId id, OptionalLong after)
            throws IOException {
        List<ObjectName> found =
                new ArrayList<>(after.isPresent() ? List.of() : listBases(store, id).objects());
        long known = after.orElse(found.isEmpty() ? 0 : found.getLast().sequence());
        found.addAll(listFrom(store, id, known + 1).objects());
        return found.isEmpty() ? null : found.getLast();
    }

    /// Lists objects, up to the page that reaches the sequence `end`.
    private static Timeline list(
            ObjectStore store,
            TimelineId id,
            String prefix,
            String after,
            Predicate<ObjectStore.Entry> wanted,
            long end)
            throws IOException {
        NavigableMap<ObjectName, Long> objects = new TreeMap<>(ObjectName.ORDER);
        String token = "";
        do {
            ObjectStore.Page page = store.page(id.toString(), prefix, after, token);
            for (ObjectStore.Entry entry : page.entries()) {
                ObjectName name = entry.folder() ? null : ObjectName.parse(entry.name());
                if (name != null && wanted.test(entry)) {
                    objects.put(name, entry.bytes());
                }
            }
            token = page.next();
        } while (!token.isEmpty() && objects.tailMap(lowest(end)).isEmpty());
        objects.tailMap(lowest(end)).clear();
        return new Timeline(id, objects);
    }

    public TimelineId id() {
        return id;
    }

    /// Returns all objects in [ObjectName#ORDER].
    public NavigableSet<ObjectName> objects() {
        return Collections.unmodifiableNavigableSet(objects.navigableKeySet());
    }

    /// Returns the bases, oldest first.
    public List<ObjectName.Base> bases() {
        return only(ObjectName.Base.class, objects.keySet());
    }

    /// Returns the segments, oldest first.
    public List<ObjectName.Segment> segments() {
        return only(ObjectName.Segment.class, objects.keySet());
    }

    /// Returns the names of one kind.
    public static <T> List<T> only(Class<T> kind, Collection<ObjectName> names) {
        return names.stream().filter(kind::isInstance).map(kind::cast).toList();
    }

    /// Returns the objects that have a sequence.
    public Collection<ObjectName> at(long sequence) {
        return objects.subMap(lowest(sequence), lowest(sequence + 1)).keySet();
    }

    private static ObjectName lowest(long sequence) {
        return new ObjectName.Segment(sequence, 0, 0, Long.MIN_VALUE, 0);
    }

    /// Returns the objects that end where a segment begins.
    public List<ObjectName> before(ObjectName.Segment segment) {
        return at(segment.sequence() - 1).stream().filter(segment::follows).toList();
    }

    /// Returns the object with the highest revision, or null if there is none.
    public @Nullable ObjectName newest() {
        return objects.keySet().stream()
                .max(Comparator.comparingLong(ObjectName::revision).thenComparing(ObjectName.ORDER))
                .orElse(null);
    }

    /// Returns the stored size of some of the objects.
    public long bytes(Collection<? extends ObjectName> names) {
        return names.stream().mapToLong(name -> objects.getOrDefault(name, 0L)).sum();
    }

    /// Returns this timeline as if some objects were missing.
    public Timeline without(Collection<? extends ObjectName> names) {
        NavigableMap<ObjectName, Long> fewer = new TreeMap<>(objects);
        names.forEach(fewer::remove);
        return new Timeline(id, fewer);
    }

    /// Returns the bases, and the segments that follow a base without a missing link.
    public NavigableSet<ObjectName> restorable() {
        NavigableSet<ObjectName> restorable = new TreeSet<>(ObjectName.ORDER);
        for (ObjectName name : objects.keySet()) {
            if (!(name instanceof ObjectName.Segment segment)
                    || before(segment).stream().anyMatch(restorable::contains)) {
                restorable.add(name);
            }
        }
        return restorable;
    }

    /// A run of revisions that can all be restored.
    public record Span(ObjectName first, ObjectName last) {

        /// Returns the time at which the run begins. It is never after [#lastSecond].
        public long firstSecond() {
            return Math.min(first.second(), lastSecond());
        }

        /// Returns the time at which the run ends.
        public long lastSecond() {
            return last.savedSecond();
        }

        @Override
        public String toString() {
            return "revisions %d to %d (%s to %s)"
                    .formatted(
                            first.revision(),
                            last.revision(),
                            Moments.format(firstSecond()),
                            Moments.format(lastSecond()));
        }
    }

    /// Returns all that can be restored, oldest first.
    public List<Span> spans() {
        List<Span> spans = new ArrayList<>();
        for (ObjectName name : restorable()) {
            if (spans.isEmpty()
                    || (name instanceof ObjectName.Base
                            && name.revision() > spans.getLast().last.revision())) {
                spans.add(new Span(name, name));
            } else if (name.revision() >= spans.getLast().last.revision()) {
                spans.add(new Span(spans.removeLast().first, name));
            }
        }
        return spans;
    }

    /// Returns the objects that a retention no longer needs, in the order in which to delete them.
    /// They precede the newest base that is older than the retention. Two bases stay whatever the
    /// clock says.
    ///
    /// @param oldestSecond the earliest time that must stay restorable
    public List<ObjectName> expired(long oldestSecond) {
        return List.copyOf(objects.headMap(lowest(firstKept(oldestSecond))).keySet());
    }

    /// Returns the sequence before which objects have [#expired]. Only the bases need to be listed.
    public long firstKept(long oldestSecond) {
        List<ObjectName.Base> bases = bases();
        long kept = 0;
        for (ObjectName.Base base : bases.subList(0, Math.max(0, bases.size() - 1))) {
            if (base.second() <= oldestSecond) {
                kept = base.sequence();
            }
        }
        return kept;
    }
}
