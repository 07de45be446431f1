package io.lattice.statemachine.watch;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/// Splits and sorts the batches of one stream's watchers, so that the stream never goes back to an
/// older revision. A client with several watchers would otherwise see a key before one that was
/// written earlier. A batch is split only where another watcher's event lies between two of its
/// revisions. For example, `a: 5, 6, 8` and `b: 7` become `a: 5, 6`, `b: 7` and `a: 8`.
final class RevisionOrder {
    /// Limit on the watchers with the same events that are ordered among themselves, which costs
    /// each of them a response for nearly every revision. More such watchers are ordered only
    /// against the stream's other watchers, and each repeats the revisions of the one before.
    static final int ALIKE_MAX = 16;

    /// The number of batches after which the remaining ones are left whole, to bound their memory.
    static final int BATCHES_MAX = ALIKE_MAX * CatchUpPass.REVISIONS_MAX;

    private RevisionOrder() {}

    /// Returns the same events in batches whose revisions never decrease.
    ///
    /// @param batches one batch for each watcher; those with the same events should be adjacent
    static List<EventBatch> of(List<EventBatch> batches) {
        if (isOrdered(batches)) {
            return batches;
        }
        PriorityQueue<Rest> rests = rests(batches);
        List<EventBatch> ordered = new ArrayList<>(batches.size());
        while (!rests.isEmpty()) {
            Rest oldest = rests.remove();
            boolean whole = rests.isEmpty() || ordered.size() >= BATCHES_MAX;
            oldest.moveUpTo(whole ? Long.MAX_VALUE : rests.element().revision(), ordered);
            if (!oldest.isEmpty()) {
                rests.add(oldest);
            }
        }
        return ordered;
    }

    private static boolean isOrdered(List<EventBatch> batches) {
        for (int i = 1; i < batches.size(); i++) {
            if (batches.get(i).events().getFirst().revision()
                    < batches.get(i - 1).events().getLast().revision()) {
                return false;
            }
        }
        return true;
    }

    private static PriorityQueue<Rest> rests(List<EventBatch> batches) {
        PriorityQueue<Rest> rests = new PriorityQueue<>(Comparator.comparingLong(Rest::revision));
        int start = 0;
        while (start < batches.size()) {
            List<WatchEvent> events = batches.get(start).events();
            int end = start + 1;
            while (end < batches.size() && batches.get(end).events().equals(events)) {
                end++;
            }
            List<EventBatch> alike = batches.subList(start, end);
            if (alike.size() > ALIKE_MAX) {
                rests.add(new Rest(alike));
            } else {
                alike.forEach(batch -> rests.add(new Rest(List.of(batch))));
            }
            start = end;
        }
        return rests;
    }

    /// The events that are not yet in the result, of batches that all have the same events.
    private static final class Rest {
        private final List<EventBatch> batches;
        private final List<WatchEvent> events;
        private int next;

        Rest(List<EventBatch> batches) {
            this.batches = batches;
            this.events = batches.getFirst().events();
        }

        boolean isEmpty() {
            return next == events.size();
        }

        long revision() {
            return events.get(next).revision();
        }

        /// Moves the events up to and including a revision to the result.
        void moveUpTo(long last, List<EventBatch> ordered) {
            int start = next;
            while (!isEmpty() && revision() <= last) {
                next++;
            }
            if (start == 0 && isEmpty()) {
                ordered.addAll(batches);
                return;
            }
            List<WatchEvent> part = events.subList(start, next);
            for (EventBatch batch : batches) {
                long revision = isEmpty() ? batch.revision() : part.getLast().revision();
                ordered.add(new EventBatch(batch.watcher(), part, revision, batch.live()));
            }
        }
    }
}
