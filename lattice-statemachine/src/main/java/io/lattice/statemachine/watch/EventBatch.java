package io.lattice.statemachine.watch;

import java.util.ArrayList;
import java.util.List;

/// The events to send to one watcher in one watch response: whole revisions, in order. The
/// exception is a fragment from [LongRevision], which holds only a part of one very large revision.
///
/// @param watcher the watcher that receives the events
/// @param events the events; not empty
/// @param revision the revision for the response header. All of the watcher's events up to it are
///     in this batch or an earlier one, unless more fragments or catch-up batches follow. For a
///     live batch or a fragment it is the revision of the last event, and for a catch-up batch
///     normally the newest revision
/// @param live whether the events were just applied, rather than read during catch-up
public record EventBatch(Watcher watcher, List<WatchEvent> events, long revision, boolean live) {
    /// Returns a batch with only the first `count` events.
    ///
    /// @param count the number of events, which must end at a revision boundary
    public EventBatch first(int count) {
        List<WatchEvent> kept = events.subList(0, count);
        return new EventBatch(watcher, kept, kept.getLast().revision(), live);
    }

    /// Returns a batch with the events after the first `count`.
    public EventBatch behind(int count) {
        return new EventBatch(watcher, events.subList(count, events.size()), revision, live);
    }

    /// Returns the events from revision `from` on that pass the watcher's filters. Returns the
    /// given list itself if the watcher has no filters and no event is too old, so that watchers of
    /// one range share it.
    static List<WatchEvent> select(Watcher watcher, List<WatchEvent> events, long from) {
        if (!watcher.filters() && (events.isEmpty() || events.getFirst().revision() >= from)) {
            return events;
        }
        List<WatchEvent> selected = new ArrayList<>(events.size());
        for (WatchEvent event : events) {
            if (event.revision() >= from && watcher.wants(event.change())) {
                selected.add(event);
            }
        }
        return selected;
    }
}
