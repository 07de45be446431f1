package io.lattice.statemachine.watch;

import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.mvcc.Change;
import io.lattice.statemachine.mvcc.KeyRange;
import io.lattice.statemachine.mvcc.StoreMetadata;
import io.lattice.statemachine.storage.KeyCodec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Distributes applied changes to watch streams. The apply thread publishes each log entry once it
/// is visible to readers. The hub looks up each change in an index of watched ranges, and queues a
/// reference to it once for each stream and matching range. Streams dequeue and send events on
/// their own threads.
///
/// Some changes are not queued: those of a very large deletion or log entry, and those that arrive
/// in a leader's snapshot. The affected streams read them from the store's history instead.
///
/// One lock guards the hub and the queues of all streams. It is held only briefly: to match an
/// entry, to dequeue events, or to add or remove a watcher. No disk read, encoding, sending or
/// callback happens under it.
///
/// The hub keeps no events for a keyspace (one tenant's key-value store) that has no watch stream.
public final class WatchHub {
    /// Limit on the recent events kept for each watched keyspace. They let a stream that is
    /// slightly behind catch up without disk reads. More would outlive the young generation and
    /// make the heap grow.
    private static final long RECENT_BYTES_MAX = 4 << 20;

    private static final int RECENT_COUNT_MAX = 1 << 16;

    private final Object lock = new Object();
    private final Map<Integer, Feed> feeds = new HashMap<>();
    private volatile long recentBytesMax;
    private final int recentCountMax;
    private @Nullable StoreMetadata state;
    private volatile boolean wanted;

    public WatchHub() {
        this(RECENT_BYTES_MAX, RECENT_COUNT_MAX);
    }

    /// Creates a hub with custom limits on the recent events kept for each keyspace.
    public WatchHub(long recentBytesMax, int recentCountMax) {
        this.recentBytesMax = recentBytesMax;
        this.recentCountMax = recentCountMax;
    }

    /// Sets the byte limit on the recent events of each keyspace, capped at the default.
    public void limitRecent(long bytesMax) {
        recentBytesMax = Math.min(RECENT_BYTES_MAX, bytesMax);
    }

    /// The watch state of one keyspace: its recent events, its index of watched ranges and its
    /// subscribed streams. Guarded by the hub's lock.
    static final class Feed {
        private final int keyspace;
        private final RangeIndex<Subscriber.Interest> index = new RangeIndex<>();
        private final RecentEvents recent;
        private final Set<Subscriber> subscribers = new HashSet<>();

        /// The size of the events added since the queues were last checked for old events.
        private long addedBytes;

        Feed(int keyspace, RecentEvents recent) {
            this.keyspace = keyspace;
            this.recent = recent;
        }

        int keyspace() {
            return keyspace;
        }

        RangeIndex<Subscriber.Interest> index() {
            return index;
        }

        RecentEvents recent() {
            return recent;
        }
    }

    /// Returns whether [#publish] should be given the changes. This is only a hint: publishing
    /// without them is also correct.
    public boolean wantsChanges() {
        return wanted;
    }

    /// Publishes an applied entry, after it has become visible to readers. Called only on the apply
    /// thread. Never waits for a client.
    ///
    /// @param changes the entry's changes, or null if they were not recorded
    /// @param untold the ranges whose deletions are not all included in `changes`
    public void publish(
            StoreMetadata after, @Nullable List<Change> changes, List<KeyRange> untold) {
        List<Subscriber> woken = new ArrayList<>();
        synchronized (lock) {
            StoreMetadata before = state;
            state = after;
            if (before == null || feeds.isEmpty()) {
                return;
            }
            if (changes == null) {
                skip(before, after, woken);
            } else {
                untold.forEach(range -> leaveBehind(range, before, woken));
                hand(changes, woken);
                untold.forEach(range -> forgetRecent(range, after));
            }
        }
        woken.forEach(Subscriber::wake);
    }

    private void hand(List<Change> changes, List<Subscriber> woken) {
        Feed feed = null;
        for (Change change : changes) {
            if (feed == null || feed.keyspace != change.keyspace()) {
                feed = feeds.get(change.keyspace());
            }
            if (feed != null) {
                WatchEvent event = new WatchEvent(change);
                feed.recent.add(event);
                feed.index.match(
                        change.key(),
                        interest -> interest.subscriber().offer(event, interest, woken));
                feed.addedBytes += event.weight();
                if (feed.addedBytes > recentBytesMax) {
                    dropOldQueues(feed, woken);
                }
            }
        }
    }

    /// Drops the queues that reference events already evicted from the recent events, because a
    /// queue keeps those in memory. This bounds all queues of a keyspace together by twice the
    /// limit on its recent events.
    private static void dropOldQueues(Feed feed, List<Subscriber> woken) {
        feed.addedBytes = 0;
        long first = feed.recent.first();
        feed.subscribers.forEach(subscriber -> subscriber.dropQueueBefore(first, woken));
    }

    /// Makes the streams that watch keys in a range read the entry's changes from the history.
    private void leaveBehind(KeyRange range, StoreMetadata before, List<Subscriber> woken) {
        Feed feed = feeds.get(KeyCodec.keyspaceOf(range.lower()));
        if (feed != null) {
            long last = before.keyspace(feed.keyspace).completeRevision();
            feed.recent.restart(last + 1);
            feed.index.overlapping(
                    range, interest -> interest.subscriber().fallBehind(last + 1, woken));
        }
    }

    private void forgetRecent(KeyRange range, StoreMetadata after) {
        Feed feed = feeds.get(KeyCodec.keyspaceOf(range.lower()));
        if (feed != null) {
            feed.recent.restart(after.keyspace(feed.keyspace).completeRevision() + 1);
        }
    }

    /// Handles an entry whose changes were not recorded: synced watchers must read them from the
    /// history.
    private void skip(StoreMetadata before, StoreMetadata after, List<Subscriber> woken) {
        for (Feed feed : feeds.values()) {
            long last = before.keyspace(feed.keyspace).completeRevision();
            long now = after.keyspace(feed.keyspace).completeRevision();
            if (now != last) {
                feed.recent.restart(now + 1);
                feed.subscribers.forEach(subscriber -> subscriber.fallBehind(last + 1, woken));
            }
        }
    }

    /// Switches to a newly opened store, which may be the first one. Watchers read the events that
    /// they missed from its history. Events already delivered are not repeated.
    public void restart(StoreMetadata opened) {
        List<Subscriber> woken = new ArrayList<>();
        synchronized (lock) {
            StoreMetadata before = state;
            state = opened;
            if (before != null) {
                for (Feed feed : feeds.values()) {
                    long last = before.keyspace(feed.keyspace).completeRevision();
                    feed.recent.restart(opened.keyspace(feed.keyspace).completeRevision() + 1);
                    feed.subscribers.forEach(subscriber -> subscriber.fallBehind(last + 1, woken));
                }
            }
        }
        woken.forEach(Subscriber::wake);
    }

    /// Subscribes a watch stream to one keyspace.
    ///
    /// @param wake called when events may be available, on any thread and without a lock held; must
    ///     not block or throw
    public Subscriber subscribe(int keyspace, Runnable wake) {
        synchronized (lock) {
            Feed feed = feeds.get(keyspace);
            if (feed == null) {
                long first = keyspaceState(keyspace).revision() + 1;
                feed =
                        new Feed(
                                keyspace,
                                new RecentEvents(() -> recentBytesMax, recentCountMax, first));
                feeds.put(keyspace, feed);
            }
            Subscriber subscriber = new Subscriber(this, feed, wake);
            feed.subscribers.add(subscriber);
            wanted = true;
            return subscriber;
        }
    }

    /// Removes a stream whose watchers have been removed. The caller holds the lock.
    void unsubscribe(Subscriber subscriber, Feed feed) {
        feed.subscribers.remove(subscriber);
        if (feed.subscribers.isEmpty()) {
            feeds.remove(feed.keyspace, feed);
            wanted = !feeds.isEmpty();
        }
    }

    /// Returns a keyspace's revision counters as last published. The caller holds the lock.
    Keyspace keyspaceState(int keyspace) {
        StoreMetadata current = state;
        Keyspace found = current == null ? Keyspace.empty(keyspace) : current.keyspace(keyspace);
        // A watcher gets a revision whole or not at all.
        return found.isIncomplete() ? found.atRevision(found.completeRevision()) : found;
    }

    /// Counts the watchers of all streams. The result may miss changes that are being made.
    public WatchCensus census() {
        WatchCensus sum = WatchCensus.NONE;
        synchronized (lock) {
            for (Feed feed : feeds.values()) {
                for (Subscriber subscriber : feed.subscribers) {
                    sum = sum.plus(subscriber.census());
                }
            }
        }
        return sum;
    }

    Object lock() {
        return lock;
    }

    /// Returns the size in bytes of a keyspace's recent events, or 0 if it has no watch stream.
    public long recentBytes(int keyspace) {
        synchronized (lock) {
            Feed feed = feeds.get(keyspace);
            return feed == null ? 0 : feed.recent.bytes();
        }
    }
}
