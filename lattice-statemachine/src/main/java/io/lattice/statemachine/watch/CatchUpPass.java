package io.lattice.statemachine.watch;

import java.util.ArrayList;
import java.util.List;

/// Collects one bounded round of past events for unsynced watchers, which are those that are behind
/// the newest revision. The caller offers events in revision order until a limit on bytes,
/// revisions or scanned events is reached. A pass always ends between two revisions, never within
/// one. If one revision has too many events, the pass ends before it, and [LongRevision] reads that
/// revision in fragments. Used by one thread.
final class CatchUpPass {
    /// No revision.
    static final long NONE = -1;

    /// Limit on the revisions with matching events in one pass, and so in one response. This is
    /// etcd's `watchBatchMaxRevs`.
    static final int REVISIONS_MAX = 1_000;

    /// The size of matching events after which a pass accepts no further revision. Even with a
    /// request of the maximum size and all previous key-values added, a response stays below 4 MiB,
    /// the default limit of gRPC clients for Java.
    static final long BYTES_MAX = 256 << 10;

    private final List<Found> founds;
    private final RangeIndex<Found> index = new RangeIndex<>();
    private final int scannedMax;
    private final int revisionEventsMax;
    private long current;
    private int scanned;
    private int scannedOfCurrent;
    private long tooLong = NONE;
    private int revisions;
    private long lastMatched = -1;
    private long bytes;
    private boolean full;
    private boolean stopped;

    /// A watcher and its events.
    private static final class Found {
        private final CatchUp.Pending pending;
        private final List<WatchEvent> events = new ArrayList<>();

        Found(CatchUp.Pending pending) {
            this.pending = pending;
        }
    }

    /// Creates a pass without a limit on the events of one revision.
    ///
    /// @param scannedMax the number of scanned events after which no further revision is started
    CatchUpPass(List<CatchUp.Pending> pending, int scannedMax) {
        this(pending, scannedMax, Integer.MAX_VALUE);
    }

    /// Creates a pass.
    ///
    /// @param revisionEventsMax the limit on the events of one revision; the pass ends before a
    ///     revision that has more
    CatchUpPass(List<CatchUp.Pending> pending, int scannedMax, int revisionEventsMax) {
        this.scannedMax = scannedMax;
        this.revisionEventsMax = revisionEventsMax;
        this.founds = new ArrayList<>(pending.size());
        for (CatchUp.Pending one : pending) {
            Found found = new Found(one);
            founds.add(found);
            index.add(one.watcher().range(), found);
        }
    }

    /// Processes an event. Returns false if the event belongs to a later pass.
    boolean accept(WatchEvent event) {
        if (full && event.revision() != current) {
            stopped = true;
            return false;
        }
        scannedOfCurrent = event.revision() == current ? scannedOfCurrent + 1 : 1;
        current = event.revision();
        scanned++;
        if (scannedOfCurrent > revisionEventsMax) {
            leaveOut(current);
            return false;
        }
        boolean[] wanted = {false};
        index.match(
                event.change().key(),
                found -> {
                    if (event.revision() >= found.pending.from()
                            && found.pending.watcher().wants(event.change())) {
                        found.events.add(event);
                        wanted[0] = true;
                    }
                });
        if (wanted[0]) {
            bytes += event.weight();
            if (current != lastMatched) {
                lastMatched = current;
                revisions++;
            }
        }
        full = bytes >= BYTES_MAX || revisions >= REVISIONS_MAX || scanned >= scannedMax;
        return true;
    }

    /// Ends the pass before a revision that is too large for it.
    void leaveOut(long revision) {
        tooLong = tooLong == NONE ? revision : Math.min(tooLong, revision);
        stopped = true;
        for (Found found : founds) {
            found.events.removeIf(event -> event.revision() >= revision);
        }
    }

    /// Returns the revision that ended the pass by being too large, or [#NONE].
    long tooLong() {
        return tooLong;
    }

    /// Returns the revision up to which all events were found, given that the caller offered all
    /// events up to `end` or until the pass ended.
    long reached(long end) {
        return tooLong != NONE ? tooLong - 1 : stopped ? current : end;
    }

    /// Returns the events found, one batch for each watcher that has any.
    ///
    /// @param revision the revision for the response headers
    List<EventBatch> batches(long revision) {
        List<EventBatch> batches = new ArrayList<>();
        for (Found found : founds) {
            if (!found.events.isEmpty()) {
                batches.add(new EventBatch(found.pending.watcher(), found.events, revision, false));
            }
        }
        return batches;
    }
}
