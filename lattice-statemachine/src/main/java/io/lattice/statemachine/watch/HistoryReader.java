package io.lattice.statemachine.watch;

import io.lattice.statemachine.mvcc.ReadView;
import java.util.ArrayList;
import java.util.List;

/// Reads past events from the store's MVCC history so that unsynced watchers (those that are behind
/// the newest revision) can catch up, one bounded pass at a time. Each pass creates its own event
/// objects, which are shared among its watchers but not with other streams. It may block on disk
/// I/O, so it must not run on an event loop.
public final class HistoryReader {
    /// Limit on the events scanned in one pass, matching or not, so that a stream that matches few
    /// events does not monopolize the thread.
    private static final int SCANNED_MAX = 20_000;

    /// Limit on the events of one revision that a pass holds, about 25 MB. A revision with more is
    /// sent in fragments; see [LongRevision].
    private static final int REVISION_EVENTS_MAX = 100_000;

    /// Limit on the total size of the previous key-values (`prev_kv`), over all watchers.
    private static final long PREVIOUS_BYTES_MAX = 4 << 20;

    private HistoryReader() {}

    /// Reads one pass of the events that the watchers of `catchUp` have missed.
    ///
    /// @param view a snapshot of the store that is not older than `catchUp`
    public static CatchUp.Result read(ReadView view, CatchUp catchUp) {
        return read(view, catchUp, REVISION_EVENTS_MAX);
    }

    /// Reads one pass, with a custom limit on the events of a revision that is sent unfragmented.
    static CatchUp.Result read(ReadView view, CatchUp catchUp, int revisionEventsMax) {
        // The view may be newer than the catch-up request, and more of its history compacted.
        long compacted = view.compactRevision(catchUp.keyspace());
        List<CatchUp.Pending> readable = new ArrayList<>(catchUp.pending().size());
        List<Watcher> expired = new ArrayList<>();
        for (CatchUp.Pending pending : catchUp.pending()) {
            if (pending.from() < compacted) {
                expired.add(pending.watcher());
            } else {
                readable.add(pending);
            }
        }
        CatchUpPass pass = new CatchUpPass(readable, SCANNED_MAX, revisionEventsMax);
        if (!readable.isEmpty()) {
            view.scanHistory(
                    catchUp.keyspace(),
                    Math.max(catchUp.from(), compacted),
                    catchUp.to(),
                    change -> pass.accept(new WatchEvent(change)));
        }
        readPrevious(view, pass, catchUp.to());
        List<EventBatch> batches = pass.batches(catchUp.to());
        return new CatchUp.Result(
                catchUp,
                catchUp.includesInStep() ? RevisionOrder.of(batches) : batches,
                pass.reached(catchUp.to()),
                expired,
                compacted,
                pass.tooLong() == CatchUpPass.NONE
                        ? null
                        : new LongRevision(catchUp, pass.tooLong()));
    }

    /// Loads the previous key-values of the events found. The revision at which they exceed the
    /// size limit is left to a [LongRevision].
    private static void readPrevious(ReadView view, CatchUpPass pass, long to) {
        long bytes = 0;
        for (EventBatch batch : pass.batches(to)) {
            if (batch.watcher().wantsPrevious()) {
                for (WatchEvent event : List.copyOf(batch.events())) {
                    if (event.revision() > pass.reached(to)) {
                        break;
                    }
                    bytes += event.knowsPrevious() ? 0 : event.previous(view).length;
                    if (bytes > PREVIOUS_BYTES_MAX) {
                        pass.leaveOut(event.revision());
                    }
                }
            }
        }
    }

    /// Loads the previous key-values of events, for as many whole revisions as fit in one response.
    ///
    /// @param view a snapshot of the store that includes the events
    /// @return the number of events in those revisions; 0 if the first revision has several events
    ///     and is too large for one response
    public static int readPrevious(List<WatchEvent> events, ReadView view) {
        long bytes = 0;
        int whole = 0;
        for (int i = 0; i < events.size(); i++) {
            WatchEvent event = events.get(i);
            if (i > 0 && event.revision() != events.get(i - 1).revision()) {
                whole = i;
            }
            bytes += event.previous(view).length;
            if (bytes > PREVIOUS_BYTES_MAX && i > 0) {
                return whole;
            }
        }
        return events.size();
    }
}
