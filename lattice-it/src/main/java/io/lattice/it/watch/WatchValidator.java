package io.lattice.it.watch;

import com.google.protobuf.ByteString;
import io.lattice.proto.etcdserverpb.WatchCreateRequest;
import io.lattice.proto.etcdserverpb.WatchCreateRequest.FilterType;
import io.lattice.proto.etcdserverpb.WatchResponse;
import io.lattice.proto.mvccpb.Event;
import io.lattice.proto.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/// Checks a watcher's responses against the store's full history, and reports each violation of
/// these watch guarantees:
///
/// - While open, the watcher receives exactly the events from its start revision on that match its
///   range and filters.
/// - Events arrive in order, once each and without gaps, and the events of one revision arrive
///   together.
/// - A stream resumed at the next revision continues without a gap.
/// - No event arrives after a progress notification that covers its revision.
/// - An event's previous key-value is correct.
/// - Compaction cancels a watcher only if the watcher needed a compacted revision.
public final class WatchValidator {
    private static final ByteString LOWEST_KEY = ByteString.copyFrom(new byte[] {0});
    private static final Comparator<ByteString> KEY_ORDER =
            ByteString.unsignedLexicographicalComparator();

    private final List<Event> history;
    private final Set<Event> happened;
    private final long compacted;
    private final Map<ByteString, TreeMap<Long, KeyValue>> versions = new HashMap<>();

    /// Creates a validator for a store that was never compacted.
    ///
    /// @param history every change of the store from the first one on, in order
    public WatchValidator(List<Event> history) {
        this(history, 0);
    }

    /// Creates a validator.
    ///
    /// @param history every change of the store from the first one on, in order
    /// @param compacted events up to this revision may lack their previous key-value, which may
    ///     have been compacted
    public WatchValidator(List<Event> history, long compacted) {
        this.history = history.stream().map(WatchValidator::bare).toList();
        this.happened = new HashSet<>(this.history);
        this.compacted = compacted;
        for (Event event : history) {
            versions.computeIfAbsent(event.getKv().getKey(), k -> new TreeMap<>())
                    .put(event.getKv().getModRevision(), event.getKv());
        }
    }

    /// The request and responses of one watcher, which may have been resumed several times.
    ///
    /// @param name for reports
    /// @param asked its first request, which says range, start, filters and the like
    /// @param responses all of its responses in order, of all the streams on which it was resumed,
    ///     with those that created it and with progress notifications for the whole stream
    public record Received(String name, WatchCreateRequest asked, List<WatchResponse> responses) {
        boolean covers(ByteString key) {
            ByteString from = asked.getKey().isEmpty() ? LOWEST_KEY : asked.getKey();
            ByteString end = asked.getRangeEnd();
            if (end.isEmpty()) {
                return key.equals(from);
            }
            return KEY_ORDER.compare(key, from) >= 0
                    && (end.equals(LOWEST_KEY) || KEY_ORDER.compare(key, end) < 0);
        }

        boolean lets(Event event) {
            return !asked.getFiltersList()
                    .contains(
                            event.getType() == Event.EventType.DELETE
                                    ? FilterType.NODELETE
                                    : FilterType.NOPUT);
        }
    }

    /// Returns the violated guarantees, or an empty list if there are none.
    ///
    /// @param to the revision up to which the watcher must have received all events, unless it was
    ///     canceled
    public List<String> check(Received received, long to) {
        Course course = new Course(received);
        received.responses().forEach(course::next);
        List<String> broken = course.broken;
        if (course.from < 0) {
            broken.add("created: never");
        } else {
            checkContent(course, to);
        }
        return broken.stream().map(text -> received.name() + ": " + text).toList();
    }

    /// Tracks the state of one watcher, response by response.
    private final class Course {
        private final Received received;
        private final WatchCreateRequest asked;
        private final List<String> broken = new ArrayList<>();
        private final List<Event> events = new ArrayList<>();

        /// The inclusive ranges of revisions that were compacted before the watcher received them.
        private final List<long[]> overtaken = new ArrayList<>();

        private boolean open;

        /// The first revision that the watcher must receive, or -1 until it is known.
        private long from;

        /// The highest revision reported by an event or a progress notification.
        private long told;

        /// The highest revision reported by a progress notification.
        private long covered;

        /// The last revision that was received completely.
        private long whole;

        private boolean inFragments;

        Course(Received received) {
            this.received = received;
            this.asked = received.asked();
            this.from = asked.getStartRevision() == 0 ? -1 : asked.getStartRevision();
            this.told = from - 1;
        }

        void next(WatchResponse response) {
            if (response.getCreated()) {
                created(response);
            } else if (response.getCanceled()) {
                ended(response);
            } else if (response.getEventsCount() == 0) {
                notified(response);
            } else {
                told(response);
            }
        }

        private void created(WatchResponse response) {
            if (from < 0) {
                told = response.getHeader().getRevision();
                from = told + 1;
            }
            open = true;
            inFragments = false;
        }

        private void ended(WatchResponse response) {
            checkFragments();
            long compactRevision = response.getCompactRevision();
            if (compactRevision > 0) {
                if (told + 1 >= compactRevision) {
                    broken.add(
                            "compacted: ended at %d, told up to %d"
                                    .formatted(compactRevision, told));
                }
                overtaken.add(new long[] {told + 1, compactRevision - 1});
                told = Math.max(told, compactRevision - 1);
            }
            open = false;
        }

        private void notified(WatchResponse response) {
            checkFragments();
            boolean own = response.getWatchId() >= 0;
            if (own && !asked.getProgressNotify()) {
                broken.add("progress: not asked for");
            }
            if (!open) {
                if (own) {
                    broken.add("open: progress outside of its life");
                }
                return;
            }
            long revision = response.getHeader().getRevision();
            if (revision < told) {
                broken.add("progress: %d, told up to %d".formatted(revision, told));
            }
            covered = Math.max(covered, revision);
            told = Math.max(told, covered);
        }

        private void checkFragments() {
            if (inFragments) {
                broken.add("fragment: the rest is missing");
                inFragments = false;
            }
        }

        private void told(WatchResponse response) {
            if (!open) {
                broken.add("open: an event outside of its life");
            }
            if (response.getFragment() && !asked.getFragment()) {
                broken.add("fragment: not asked for");
            }
            for (Event event : response.getEventsList()) {
                long revision = event.getKv().getModRevision();
                if (revision <= covered) {
                    broken.add("bookmark: %d after progress at %d".formatted(revision, covered));
                }
                if (revision == whole) {
                    broken.add("atomic: revision %d is split".formatted(revision));
                }
                if (revision > response.getHeader().getRevision()) {
                    broken.add("header: below the event at " + revision);
                }
                if (!events.isEmpty() && revision < events.getLast().getKv().getModRevision()) {
                    broken.add(
                            "ordered: %d after %d"
                                    .formatted(
                                            revision, events.getLast().getKv().getModRevision()));
                }
                checkPrevious(event);
                events.add(event);
                told = Math.max(told, revision);
            }
            inFragments = response.getFragment();
            if (!inFragments) {
                whole = events.getLast().getKv().getModRevision();
            }
        }

        private void checkPrevious(Event event) {
            KeyValue kv = event.getKv();
            if (!asked.getPrevKv()) {
                if (event.hasPrevKv()) {
                    broken.add("previous: not asked for with " + name(event));
                }
                return;
            }
            Map.Entry<Long, KeyValue> before =
                    versions.getOrDefault(kv.getKey(), new TreeMap<>())
                            .lowerEntry(kv.getModRevision());
            boolean existed = before != null && before.getValue().getVersion() != 0;
            boolean right =
                    event.hasPrevKv()
                            ? existed && event.getPrevKv().equals(before.getValue())
                            : !existed || kv.getModRevision() <= compacted;
            if (!right) {
                broken.add("previous: wrong for " + name(event));
            }
        }

        boolean wasOvertaken(long revision) {
            return overtaken.stream().anyMatch(gone -> gone[0] <= revision && revision <= gone[1]);
        }
    }

    private void checkContent(Course course, long to) {
        // Pending events of a canceled watcher need not be delivered.
        long end = course.open ? to : Math.min(to, course.told);
        Map<Event, Integer> seen = new HashMap<>();
        for (Event event : course.events) {
            if (seen.merge(bare(event), 1, Integer::sum) > 1) {
                course.broken.add("unique: twice " + name(event));
            }
        }
        for (Event event : history) {
            long revision = event.getKv().getModRevision();
            boolean wanted =
                    course.received.covers(event.getKv().getKey())
                            && course.received.lets(event)
                            && revision >= course.from;
            if (wanted
                    && seen.remove(event) == null
                    && revision <= end
                    && !course.wasOvertaken(revision)) {
                course.broken.add("reliable: missing " + name(event));
            }
        }
        seen.keySet()
                .forEach(
                        event -> course.broken.add(whyUnwanted(course, event) + " " + name(event)));
    }

    private String whyUnwanted(Course course, Event event) {
        if (!happened.contains(event)) {
            return "reliable: never happened";
        }
        if (!course.received.covers(event.getKv().getKey())) {
            return "range: not in it is";
        }
        if (!course.received.lets(event)) {
            return "filter: let through";
        }
        return "start: at %d came".formatted(course.from);
    }

    private static Event bare(Event event) {
        return event.toBuilder().clearPrevKv().build();
    }

    private static String name(Event event) {
        return "%s %s at %d"
                .formatted(
                        event.getType(),
                        event.getKv().getKey().toStringUtf8(),
                        event.getKv().getModRevision());
    }
}
