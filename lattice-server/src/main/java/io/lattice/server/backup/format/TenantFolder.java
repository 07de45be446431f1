package io.lattice.server.backup.format;

import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.statemachine.keyspace.Revision;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// One listing of a tenant's folder: the ids of its timelines, the notes about them, and the erasure
/// marks. Immutable.
public final class TenantFolder {

    private static final Pattern LIFE = Notes.pattern("life", Notes.ID, Notes.ID);
    private static final Pattern END = Notes.pattern("ended", Notes.ID, Notes.NUMBER, Notes.ID);
    private static final Pattern EMPTY = Notes.pattern("empty", Notes.ID, Notes.NUMBER);

    private final String tenant;
    private final List<TimelineId> timelines = new ArrayList<>();
    private final List<String> names = new ArrayList<>();

    private TenantFolder(String tenant) {
        this.tenant = tenant;
    }

    /// Lists the folder.
    public static TenantFolder list(ObjectStore store, String tenant) throws IOException {
        TenantFolder folder = new TenantFolder(tenant);
        store.list(
                tenant,
                "",
                entry -> {
                    if (!entry.folder()) {
                        folder.names.add(entry.name());
                    } else if (TimelineId.isId(entry.name())) {
                        folder.timelines.add(new TimelineId(tenant, entry.name()));
                    }
                });
        folder.timelines.sort(Comparator.comparing(TimelineId::id));
        return folder;
    }

    /// Returns the timelines by their ordinals. Some may have no objects.
    public List<TimelineId> timelines() {
        return List.copyOf(timelines);
    }

    /// Returns the erasure marks, oldest first.
    public List<ErasureMark> erasures() {
        return names.stream()
                .map(name -> ErasureMark.parse(tenant, name))
                .filter(Objects::nonNull)
                .sorted(Comparator.comparingLong(ErasureMark::second))
                .toList();
    }

    private Stream<Matcher> notes(Pattern kind, TimelineId timeline) {
        return Notes.matching(names, kind).filter(parts -> parts.group(1).equals(timeline.id()));
    }

    /// Returns the lives that have written a timeline, as far as they have recorded that.
    public List<String> lives(TimelineId timeline) {
        return notes(LIFE, timeline).map(parts -> parts.group(2)).distinct().sorted().toList();
    }

    /// Returns whether a timeline is known to have been written only by some of the given lives.
    public boolean isOnlyOf(Set<String> lives, TimelineId timeline) {
        List<String> writers = lives(timeline);
        return !writers.isEmpty() && lives.containsAll(writers);
    }

    /// Returns the last sequence that a timeline had when a later one began, if that was recorded.
    public OptionalLong end(TimelineId earlier, TimelineId later) {
        return notes(END, earlier)
                .filter(parts ->
                        new TimelineId(tenant, parts.group(3)).ordinal() <= later.ordinal())
                .mapToLong(parts -> Long.parseLong(parts.group(2)))
                .max();
    }

    /// Returns whether a timeline went on after a later one had begun. Clocks decide only if the later
    /// one has not recorded where the earlier one stood.
    public boolean overlap(Timeline earlier, Timeline later) {
        ObjectName last = earlier.objects().last();
        OptionalLong end = end(earlier.id(), later.id());
        return earlier.id().ordinal() == later.id().ordinal()
                || (end.isPresent()
                        ? last.sequence() > end.getAsLong()
                        : last.second() > later.objects().first().second());
    }

    /// Returns whether a timeline has changes that a line of others lacks. What a successor writes while
    /// it waits for the location is in its first base, and in no segment.
    public boolean hasOwnChanges(Timeline timeline, List<Timeline> line) {
        long revision = timeline.objects().first().revision();
        return timeline.segments().stream().anyMatch(ObjectName.Segment::hasChanges)
                || (revision > Revision.EMPTY
                        && line.stream()
                                .allMatch(earlier -> endedBefore(earlier, timeline, revision)));
    }

    /// Returns false if a timeline may have had a revision when a later one began. That point may be pruned.
    private boolean endedBefore(Timeline earlier, Timeline later, long revision) {
        OptionalLong end = end(earlier.id(), later.id());
        return end.isEmpty()
                || earlier.objects().stream()
                        .filter(name -> name.sequence() >= end.getAsLong())
                        .limit(1)
                        .allMatch(name -> name.revision() < revision);
    }

    /// Returns whether an erasure has ended a timeline.  A copy that writes no notes cannot end
    /// a timeline that has them.
    public boolean ends(ErasureMark erasure, Timeline timeline) {

        if (erasure.timeline().equals(timeline.id())) {
            return erasure.ends(timeline);
        }
        OptionalLong end = end(timeline.id(), erasure.timeline());
        return end.isPresent()
                ? timeline.objects().last().sequence() <= end.getAsLong()
                : lives(timeline.id()).isEmpty() && erasure.ends(timeline);
    }

    /// Returns the erasure that has ended a timeline, or null.
    ///
    /// @param counts whether the mark of a timeline also applies to the earlier ones
    public @Nullable ErasureMark erasureOf(Timeline timeline, Predicate<TimelineId> counts) {
        return erasures().stream()
                .filter(mark ->
                        counts.test(mark.timeline()) || mark.timeline().equals(timeline.id()))
                .filter(mark -> ends(mark, timeline))
                .findFirst()
                .orElse(null);
    }

    /// Chooses the id of the next timeline, and records its life and where the others stand.
    ///
    /// @param life empty if it is not known
    public TimelineId begin(ObjectStore store, String life) throws IOException {
        return begin(store, life, Map.of());
    }

    /// Does the same for a timeline that branches off before the end of another, so that the two overlap.
    ///
    /// @param forks the last shared sequence, by the id of the other timeline
    public TimelineId begin(ObjectStore store, String life, Map<String, Long> forks)
            throws IOException {
        List<TimelineId> used = new ArrayList<>(timelines);
        erasures().forEach(erasure -> used.add(erasure.timeline()));
        TimelineId next = new TimelineId(tenant, TimelineId.idAfter(used));
        for (TimelineId other : timelines) {
            ObjectName last = Timeline.last(store, other, end(other, next));
            if (last != null) {
                var _ =
                        Notes.write(
                                store,
                                tenant,
                                "ended",
                                other.id(),
                                forks.getOrDefault(other.id(), last.sequence()),
                                next.id());
            }
        }
        addLife(store, next, life);
        return next;
    }

    /// Records that a life writes a timeline, unless that is recorded or the life is empty.
    public void addLife(ObjectStore store, TimelineId timeline, String life) throws IOException {
        if (!life.isEmpty() && !lives(timeline).contains(life)) {
            var _ = Notes.write(store, tenant, "life", timeline.id(), life);
            TimelineRoster.add(store, timeline);
        }
    }

    /// Records that the tenant of a timeline had no key before a second, unless that is 0.
    public void addEmptyUntil(ObjectStore store, TimelineId timeline, long second)
            throws IOException {
        if (second > 0) {
            var _ = Notes.write(store, tenant, "empty", timeline.id(), second);
        }
    }

    /// Returns whether the tenant of a timeline is known to have had no key when a second began.
    public boolean wasEmptyAt(TimelineId timeline, long second) {
        return notes(EMPTY, timeline).anyMatch(parts -> second <= Long.parseLong(parts.group(2)));
    }

    /// Removes what is left of the tenants that were erased before a second, once their objects are deleted. A mark
    /// goes last, so that an interrupted prune can be run again.
    ///
    /// @param kept the timelines that still have objects
    public void forgetErasures(ObjectStore store, List<Timeline> kept, long oldestSecond)
            throws IOException {
        for (ErasureMark erasure : erasures()) {
            if (erasure.second() >= oldestSecond
                    || kept.stream().anyMatch(timeline -> ends(erasure, timeline))) {
                continue;
            }
            for (TimelineId id : timelines) {
                if (id.ordinal() <= erasure.timeline().ordinal()) {
                    store.discardUploads(id.toString(), Instant.ofEpochSecond(oldestSecond));
                    store.removeEmptyFolder(id.toString());
                }
            }
            store.delete(erasure.path());
            if (!timelines.contains(erasure.timeline())) {
                forget(store, erasure.timeline());
            }
        }
    }

    /// Deletes the notes about a timeline whose objects are gone.
    public void forget(ObjectStore store, TimelineId timeline) throws IOException {
        TimelineRoster.remove(store, timeline);
        for (Matcher note :
                Stream.of(END, EMPTY, LIFE).flatMap(kind -> notes(kind, timeline)).toList()) {
            store.delete(tenant + "/" + note.group());
        }
    }
}
