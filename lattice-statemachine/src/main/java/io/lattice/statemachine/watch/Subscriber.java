package io.lattice.statemachine.watch;

import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.mvcc.KeyRange;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The subscription of one watch stream to the [WatchHub]. It holds the stream's watchers and the
/// events queued for them.
///
/// As in etcd, a watcher is synced or unsynced. A synced watcher receives events as they are
/// applied. An unsynced watcher catches up from past events, one bounded pass at a time.
///
/// All synced watchers of the stream share one bounded queue. If the queue overflows, it is dropped
/// and the whole stream is *lagging*. Its synced watchers have then received everything before
/// revision [#from], and catch up from there like unsynced ones. A client that does not read
/// therefore costs no memory beyond that of its watchers. A burst can make any stream lag, so the
/// events of synced watchers keep their [RevisionOrder] then too.
///
/// The apply thread calls [#offer], [#dropQueueBefore] and [#fallBehind] with the hub's lock held.
/// The public methods belong to the stream's own thread.
public final class Subscriber {
    /// Limit on the number of events queued for a stream.
    private static final int QUEUED_MAX = 4_096;

    /// Limit on the bytes of events queued for a stream. A single event may exceed it.
    private static final long QUEUED_BYTES_MAX = 1 << 20;

    /// The size of dequeued events after which [#take] starts no further revision.
    private static final long TAKEN_BYTES_MAX = 256 << 10;

    /// Bytes of events from which a queue counts as large.
    private static final long LARGE_QUEUE_BYTES = 64 << 10;

    /// The number of recent events after which a catch-up pass starts no further revision.
    private static final int RECENT_SCANNED_MAX = 1_000;

    /// The number of watched ranges that are unregistered per acquisition of the lock.
    private static final int LEAVING_AT_ONCE = 256;

    private final WatchHub hub;
    private final WatchHub.Feed feed;
    private final Runnable wake;

    /// Accessed only by the stream's thread, without the lock.
    private final Map<KeyRange, Interest> interests = new HashMap<>();

    private final Set<Watcher> behind = new LinkedHashSet<>();
    private final List<Watcher> expired = new ArrayList<>();
    private int inStep;
    private long highestStart;

    // Guarded by the hub's lock.
    private final ArrayDeque<Waiting> queue = new ArrayDeque<>();
    private long queuedBytes;

    /// A copy of [#queuedBytes] that is updated only while the queue is large, because volatile
    /// writes are expensive.
    private volatile long largeQueueBytes;

    private boolean woken;
    private boolean lagging;
    private long from;

    /// The synced watchers of one stream that watch the same range. They share one entry in the
    /// hub's range index.
    static final class Interest {
        private final Subscriber subscriber;
        private final List<Watcher> watchers = new ArrayList<>(1);

        Interest(Subscriber subscriber) {
            this.subscriber = subscriber;
        }

        Subscriber subscriber() {
            return subscriber;
        }
    }

    private record Waiting(WatchEvent event, Interest interest) {}

    Subscriber(WatchHub hub, WatchHub.Feed feed, Runnable wake) {
        this.hub = hub;
        this.feed = feed;
        this.wake = wake;
    }

    void wake() {
        wake.run();
    }

    /// Queues an event, or marks the stream as lagging if the queue is full. Called on the apply
    /// thread with the lock held.
    void offer(WatchEvent event, Interest interest, List<Subscriber> toWake) {
        if (lagging) {
            return;
        }
        if (queue.size() >= QUEUED_MAX
                || (!queue.isEmpty() && queuedBytes + event.weight() > QUEUED_BYTES_MAX)) {
            fallBehind(event.revision(), toWake);
            return;
        }
        queue.add(new Waiting(event, interest));
        queuedBytes += event.weight();
        publishQueueSize();
        markWoken(toWake);
    }

    private void publishQueueSize() {
        if (queuedBytes > LARGE_QUEUE_BYTES) {
            largeQueueBytes = queuedBytes;
        } else if (largeQueueBytes != 0) {
            largeQueueBytes = 0;
        }
    }

    /// Returns the size in bytes of the queued events if it exceeds 64 KiB, otherwise 0.
    public long largeQueueBytes() {
        return largeQueueBytes;
    }

    /// Drops the queue if it has an event older than a revision. Called on the apply thread with
    /// the lock held.
    void dropQueueBefore(long revision, List<Subscriber> toWake) {
        if (!queue.isEmpty() && queue.getFirst().event.revision() < revision) {
            fallBehind(revision, toWake);
        }
    }

    /// Drops the queue and marks the stream as lagging. Synced watchers must catch up from the
    /// first queued event, or from `revision` if the queue was empty. Called on the apply thread
    /// with the lock held.
    void fallBehind(long revision, List<Subscriber> toWake) {
        if (!lagging) {
            lagging = true;
            from = Math.max(from, queue.isEmpty() ? revision : queue.getFirst().event.revision());
            queue.clear();
            queuedBytes = 0;
            publishQueueSize();
        }
        markWoken(toWake);
    }

    private void markWoken(List<Subscriber> toWake) {
        if (!woken) {
            woken = true;
            toWake.add(this);
        }
    }

    /// Returns the newest published revision.
    public long revision() {
        synchronized (hub.lock()) {
            return counters().revision();
        }
    }

    private Keyspace counters() {
        return hub.keyspaceState(feed.keyspace());
    }

    /// Creates a watcher. Without a start revision, it starts with the next change.
    public Watcher watch(Watcher.Spec spec) {
        return watch(spec, Long.MAX_VALUE);
    }

    /// Creates a watcher. Without a start revision, it starts with the first change after the given
    /// revision, or with the next change if that revision has not been published.
    public Watcher watch(Watcher.Spec spec, long after) {
        Watcher watcher;
        synchronized (hub.lock()) {
            long revision = counters().revision();
            watcher =
                    new Watcher(
                            spec, spec.startRevision() == 0 ? Math.min(after, revision) : revision);
            if (watcher.next() > revision) {
                join(watcher);
            } else {
                behind.add(watcher);
            }
        }
        highestStart = Math.max(highestStart, spec.startRevision());
        return watcher;
    }

    /// Marks a watcher as synced. The caller holds the lock.
    private void join(Watcher watcher) {
        Interest interest = interests.get(watcher.range());
        if (interest == null) {
            interest = new Interest(this);
            interests.put(watcher.range(), interest);
            feed.index().add(watcher.range(), interest);
        }
        interest.watchers.add(watcher);
        watcher.joined();
        inStep++;
    }

    /// Cancels a watcher and drops its queued events. Does nothing if it is already closed.
    public void cancel(Watcher watcher) {
        if (!watcher.isOpen()) {
            return;
        }
        watcher.closed();
        leave(watcher);
    }

    private void leave(Watcher watcher) {
        if (!watcher.isInStep()) {
            behind.remove(watcher);
            return;
        }
        inStep--;
        Interest interest = interests.get(watcher.range());
        if (interest == null) {
            throw new IllegalStateException(
                    "internal error: a synced watcher has no registered interest");
        }
        interest.watchers.remove(watcher);
        if (interest.watchers.isEmpty()) {
            interests.remove(watcher.range());
            synchronized (hub.lock()) {
                feed.index().remove(watcher.range(), interest);
            }
        }
    }

    /// Makes a watcher unsynced and rewinds it to a revision, so that it catches up from the
    /// store's history, which can deliver a revision in fragments. Used when the events already
    /// taken from that revision on are too large for one response. The caller discards those
    /// events.
    public void lookUp(Watcher watcher, long revision) {
        if (!watcher.isOpen()) {
            return;
        }
        leave(watcher);
        watcher.returnTo(revision);
        behind.add(watcher);
        synchronized (hub.lock()) {
            // Otherwise the recent events would serve the watcher again.
            feed.recent().restart(counters().revision() + 1);
        }
    }

    /// Dequeues newly applied events, about as many as should be sent at once, in
    /// [RevisionOrder]. Returns an empty list if none are queued.
    public List<EventBatch> take() {
        List<Waiting> taken;
        long bound;
        synchronized (hub.lock()) {
            woken = false;
            if (queue.isEmpty()) {
                return List.of();
            }
            bound = from;
            taken = new ArrayList<>(Math.min(queue.size(), 64));
            long bytes = 0;
            long last = queue.getFirst().event.revision();
            while (!queue.isEmpty()) {
                Waiting head = queue.getFirst();
                if (head.event.revision() != last
                        && (bytes >= TAKEN_BYTES_MAX
                                || taken.size() >= CatchUpPass.REVISIONS_MAX)) {
                    break;
                }
                taken.add(queue.removeFirst());
                last = head.event.revision();
                bytes += head.event.weight();
                queuedBytes -= head.event.weight();
            }
            from = last + 1;
            publishQueueSize();
        }
        return RevisionOrder.of(batches(taken, bound));
    }

    private static List<EventBatch> batches(List<Waiting> taken, long bound) {
        Map<Interest, List<WatchEvent>> events = new LinkedHashMap<>();
        for (Waiting waiting : taken) {
            events.computeIfAbsent(waiting.interest, k -> new ArrayList<>(1)).add(waiting.event);
        }
        List<EventBatch> batches = new ArrayList<>();
        events.forEach((interest, list) -> {
            for (Watcher watcher : interest.watchers) {
                List<WatchEvent> selected =
                        EventBatch.select(watcher, list, Math.max(bound, watcher.next()));
                if (!selected.isEmpty()) {
                    batches.add(
                            new EventBatch(watcher, selected, selected.getLast().revision(), true));
                }
            }
        });
        return batches;
    }

    /// Returns whether any watcher needs to catch up.
    public boolean isBehind() {
        if (!behind.isEmpty()) {
            return true;
        }
        synchronized (hub.lock()) {
            return lagging;
        }
    }

    /// Returns the newest revision if every watcher has received all events up to it and none has a
    /// later start revision. Otherwise returns empty.
    public OptionalLong inStepRevision() {
        if (!behind.isEmpty()) {
            return OptionalLong.empty();
        }
        synchronized (hub.lock()) {
            long revision = counters().revision();
            return lagging || !queue.isEmpty() || hasLaterStart(revision)
                    ? OptionalLong.empty()
                    : OptionalLong.of(revision);
        }
    }

    /// Returns the newest revision if this watcher has received all events up to it and has no
    /// later start revision. Otherwise returns empty.
    public OptionalLong inStepRevision(Watcher watcher) {
        if (!watcher.isInStep()) {
            return OptionalLong.empty();
        }
        synchronized (hub.lock()) {
            long revision = counters().revision();
            return lagging || !queue.isEmpty() || watcher.firstProgress() > revision
                    ? OptionalLong.empty()
                    : OptionalLong.of(revision);
        }
    }

    /// Returns the revision from which another member would continue a watcher. Returns empty if this
    /// member still has events for it.
    public OptionalLong resumeRevision(Watcher watcher) {
        synchronized (hub.lock()) {
            return !watcher.isInStep() || lagging || !queue.isEmpty()
                    ? OptionalLong.empty()
                    : OptionalLong.of(Math.max(watcher.next(), counters().revision() + 1));
        }
    }

    private boolean hasLaterStart(long revision) {
        if (highestStart <= revision) {
            return false;
        }
        for (Interest interest : interests.values()) {
            for (Watcher watcher : interest.watchers) {
                if (watcher.firstProgress() > revision) {
                    return true;
                }
            }
        }
        return false;
    }

    /// Runs one catch-up pass for the watchers that the recent events in memory can serve. Watchers
    /// that reach the newest revision become synced. Call it after all previously taken events have
    /// been sent, and call [#takeExpired] right after it.
    ///
    /// @return the missed events; another pass may be needed after they are sent
    public List<EventBatch> catchUpFromRecent() {
        Moment moment = moment();
        boolean includesInStep = moment.lagging && moment.from >= moment.first;
        List<CatchUp.Pending> pending = pending(moment, true, includesInStep);
        if (pending.isEmpty() && !includesInStep) {
            return List.of();
        }
        long lowest = lowest(pending);
        long revision;
        List<WatchEvent> recent;
        synchronized (hub.lock()) {
            if (!pending.isEmpty() && lowest < feed.recent().first()) {
                // The events were just evicted, so the store's history is needed.
                return List.of();
            }
            revision = counters().revision();
            recent = feed.recent().from(lowest, RECENT_SCANNED_MAX);
        }
        // Not under the lock: a single revision may have a hundred thousand events.
        CatchUpPass pass = new CatchUpPass(pending, RECENT_SCANNED_MAX);
        for (WatchEvent event : recent) {
            if (!pass.accept(event)) {
                break;
            }
        }
        synchronized (hub.lock()) {
            // What was applied meanwhile is for the next pass.
            moved(pending, pass.reached(revision), includesInStep);
        }
        List<EventBatch> batches = pass.batches(revision);
        return includesInStep ? RevisionOrder.of(batches) : batches;
    }

    /// Returns a request for the events that must be read from the store's history, or null if
    /// there are none. Call it after [#catchUpFromRecent], and call [#takeExpired] right after it.
    public @Nullable CatchUp catchUpFromHistory() {
        Moment moment = moment();
        boolean includesInStep = moment.lagging && moment.from < moment.first;
        List<CatchUp.Pending> pending = pending(moment, false, includesInStep);
        if (!pending.isEmpty()) {
            return new CatchUp(
                    feed.keyspace(), pending, lowest(pending), moment.revision, includesInStep);
        }
        if (includesInStep) {
            // No watcher is left, or all need compacted revisions, so there is nothing to read.
            synchronized (hub.lock()) {
                moved(pending, moment.revision, true);
            }
        }
        return null;
    }

    /// The positions of the hub and of this stream, captured together under the lock.
    ///
    /// @param first the lowest revision from which on the recent events are complete
    private record Moment(
            long revision, long compactRevision, long first, boolean lagging, long from) {}

    private Moment moment() {
        synchronized (hub.lock()) {
            Keyspace counters = counters();
            if (lagging && from > counters.revision()) {
                lagging = false;
            }
            return new Moment(
                    counters.revision(),
                    counters.compactRevision(),
                    feed.recent().first(),
                    lagging,
                    from);
        }
    }

    /// Returns the watchers that must catch up and that the recent events can serve, or cannot
    /// serve if `byRecent` is false. Watchers that need a compacted revision are recorded as
    /// expired.
    private List<CatchUp.Pending> pending(Moment moment, boolean byRecent, boolean includesInStep) {
        List<CatchUp.Pending> pending = new ArrayList<>();
        for (Watcher watcher : behind) {
            if (watcher.next() >= moment.first != byRecent) {
                continue;
            }
            if (byRecent && watcher.startRevision() == 0) {
                // It asked for no history, so a compaction during its creation must not end it.
                pending.add(new CatchUp.Pending(watcher, watcher.next()));
            } else {
                addOrExpire(watcher, watcher.next(), moment, pending);
            }
        }
        if (includesInStep) {
            for (Interest interest : interests.values()) {
                for (Watcher watcher : interest.watchers) {
                    addOrExpire(watcher, Math.max(moment.from, watcher.next()), moment, pending);
                }
            }
        }
        return pending;
    }

    private void addOrExpire(
            Watcher watcher, long next, Moment moment, List<CatchUp.Pending> pending) {
        if (next < moment.compactRevision) {
            expired.add(watcher);
        } else {
            pending.add(new CatchUp.Pending(watcher, next));
        }
    }

    private static long lowest(List<CatchUp.Pending> pending) {
        long lowest = Long.MAX_VALUE;
        for (CatchUp.Pending one : pending) {
            lowest = Math.min(lowest, one.from());
        }
        return lowest;
    }

    /// Records how far watchers have caught up. The caller holds the lock.
    private void moved(List<CatchUp.Pending> pending, long reached, boolean includesInStep) {
        long revision = counters().revision();
        if (includesInStep) {
            from = Math.max(from, reached + 1);
            lagging = from <= revision;
        }
        for (CatchUp.Pending one : pending) {
            Watcher watcher = one.watcher();
            watcher.movedTo(reached + 1);
            if (!watcher.isInStep() && watcher.next() > revision && behind.remove(watcher)) {
                join(watcher);
            }
        }
    }

    /// Records the result of a catch-up pass over the store's history.
    public void complete(CatchUp.Result result) {
        synchronized (hub.lock()) {
            moved(result.catchUp().pending(), result.reached(), result.catchUp().includesInStep());
        }
        expired.addAll(result.expired());
    }

    /// Cancels and returns the watchers that were found, since the last call, to need a compacted
    /// revision.
    public List<Watcher> takeExpired() {
        if (expired.isEmpty()) {
            return List.of();
        }
        List<Watcher> ended = new ArrayList<>();
        for (Watcher watcher : expired) {
            if (watcher.isOpen()) {
                cancel(watcher);
                ended.add(watcher);
            }
        }
        expired.clear();
        return ended;
    }

    /// Returns the compact revision, the oldest revision at which a watcher may start.
    public long compactRevision() {
        synchronized (hub.lock()) {
            return counters().compactRevision();
        }
    }

    /// Returns the number of revisions by which the slowest watcher trails the newest revision.
    public long revisionsBehind() {
        long next = behind.stream().mapToLong(Watcher::next).min().orElse(Long.MAX_VALUE);
        synchronized (hub.lock()) {
            if (lagging && inStep > 0) {
                next = Math.min(next, from);
            } else if (!queue.isEmpty()) {
                next = Math.min(next, queue.getFirst().event.revision());
            }
            long revision = counters().revision();
            return next > revision ? 0 : revision + 1 - next;
        }
    }

    /// Returns the number of open watchers.
    public int watchers() {
        return inStep + behind.size();
    }

    /// Counts this stream's watchers for the metrics. Called on any thread with the lock held. It
    /// reads two counts that the stream's thread changes without the lock, so they may be stale.
    WatchCensus census() {
        return new WatchCensus(watchers(), lagging ? watchers() : behind.size(), queue.size());
    }

    /// Ends the subscription and all its watchers.
    public void close() {
        behind.clear();
        Iterator<Map.Entry<KeyRange, Interest>> left = interests.entrySet().iterator();
        while (left.hasNext()) {
            synchronized (hub.lock()) {
                for (int i = 0; i < LEAVING_AT_ONCE && left.hasNext(); i++) {
                    Map.Entry<KeyRange, Interest> interest = left.next();
                    feed.index().remove(interest.getKey(), interest.getValue());
                }
            }
        }
        interests.clear();
        inStep = 0;
        synchronized (hub.lock()) {
            queue.clear();
            queuedBytes = 0;
            lagging = true;
            hub.unsubscribe(this, feed);
        }
    }
}
