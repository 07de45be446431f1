package io.lattice.statemachine.watch;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// A ring buffer of the newest watch events of one keyspace (one tenant's key-value store). It lets
/// watchers that are slightly behind catch up without disk reads. The events are in revision order,
/// with no gap up to the newest revision.
///
/// The buffer is bounded in bytes and in count. The oldest events are evicted, whole revisions at a
/// time, but the newest revision is kept regardless of its size. All methods except [#charge(int)]
/// require the lock of the [WatchHub].
final class RecentEvents {
    /// The number of log entries remembered after their events are dropped. They cover at least a
    /// few tenths of a second.
    private static final int GONE_MAX = 1_024;

    private final LongSupplier bytesMax;
    private final int countMax;
    private final AtomicLong bytes = new AtomicLong();
    private @Nullable WatchEvent[] ring = new WatchEvent[64];
    private int start;
    private int size;
    private long first;

    /// The remembered entries in log order. All are older than the buffered events.
    private final ArrayDeque<Gone> gone = new ArrayDeque<>();

    /// A log entry of which some events are not in the buffer.
    ///
    /// @param before the newest revision before the entry
    private record Gone(long index, long before) {}

    /// Creates an empty buffer.
    ///
    /// @param first the revision from which on no event is missing
    RecentEvents(LongSupplier bytesMax, int countMax, long first) {
        this.bytesMax = bytesMax;
        this.countMax = countMax;
        this.first = first;
    }

    /// Returns the lowest revision from which on all events are buffered.
    long first() {
        return first;
    }

    long bytes() {
        return bytes.get();
    }

    int size() {
        return size;
    }

    /// Accounts for memory that a buffered event allocates or frees. May be called on any thread.
    void charge(int delta) {
        bytes.addAndGet(delta);
    }

    void add(WatchEvent event) {
        if (size == ring.length) {
            @Nullable WatchEvent[] larger = new WatchEvent[2 * size];
            for (int i = 0; i < size; i++) {
                larger[i] = at(i);
            }
            ring = larger;
            start = 0;
        }
        ring[(start + size) % ring.length] = event;
        size++;
        event.enter(this);
        evict();
    }

    private void evict() {
        long newest = at(size - 1).revision();
        while (size > 0
                && (bytes.get() > bytesMax.getAsLong() || size > countMax)
                && at(0).revision() < newest) {
            first = at(0).revision() + 1;
            noteGone(at(0));
            while (at(0).revision() < first) {
                at(0).leave();
                ring[start] = null;
                start = (start + 1) % ring.length;
                size--;
            }
        }
    }

    /// Drops all events. `nextFirst` is the next revision that will be added.
    void restart(long nextFirst) {
        for (int i = 0; i < size; i++) {
            noteGone(at(i));
            at(i).leave();
        }
        Arrays.fill(ring, null);
        start = 0;
        size = 0;
        first = nextFirst;
    }

    /// Drops all events, because some events of the next log entry will not be added.
    ///
    /// @param index the index of that entry
    /// @param before the newest revision before that entry
    void beginGap(long index, long before) {
        restart(before + 1);
        noteGone(index, before);
    }

    private void noteGone(WatchEvent event) {
        noteGone(event.index(), event.revision() - 1);
    }

    /// Remembers a log entry whose events are not buffered. It must precede all buffered events.
    ///
    /// @param before the newest revision before the entry
    void noteGone(long index, long before) {
        if (gone.isEmpty() || gone.getLast().index < index) {
            gone.add(new Gone(index, before));
            if (gone.size() > GONE_MAX) {
                gone.remove();
            }
        }
    }

    /// Returns the events from a revision on, which must not be below [#first()]. The result
    /// extends to the end of the revision that contains the `count`-th event. It also includes the
    /// first event of the next revision, if any, to show that more follow. Examines few events,
    /// because the lock is held.
    List<WatchEvent> from(long revision, int count) {
        int low = place(revision);
        int high = size;
        if (high - low > count) {
            high = Math.min(size, place(at(low + count - 1).revision() + 1) + 1);
        }
        @Nullable WatchEvent[] events = new WatchEvent[high - low];
        int begin = (start + low) % ring.length;
        int unbroken = Math.min(events.length, ring.length - begin);
        System.arraycopy(ring, begin, events, 0, unbroken);
        System.arraycopy(ring, 0, events, unbroken, events.length - unbroken);
        return Arrays.asList(events);
    }

    /// Returns the newest revision as of a log index if that is known, and otherwise a later
    /// revision.
    ///
    /// @param newest the keyspace's newest revision
    long revisionAt(long index, long newest) {
        for (Gone entry : gone) {
            if (entry.index > index) {
                return entry.before;
            }
        }
        int next = place(event -> event.index() <= index);
        return next == size ? newest : at(next).revision() - 1;
    }

    /// Returns the position of the first event at or after a revision.
    private int place(long revision) {
        return place(event -> event.revision() < revision);
    }

    /// Returns the position of the first event that does not satisfy `before`.
    private int place(Predicate<WatchEvent> before) {
        int low = 0;
        int high = size;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (before.test(at(middle))) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    private WatchEvent at(int place) {
        WatchEvent event = ring[(start + place) % ring.length];
        if (event == null) {
            throw new IllegalStateException(
                    "internal error: no event at place " + place + " of " + size);
        }
        return event;
    }
}
