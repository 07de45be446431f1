package io.lattice.statemachine.watch;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// A ring buffer of the newest watch events of one keyspace (one tenant's key-value store). It lets
/// watchers that are slightly behind catch up without disk reads. The events are in revision order,
/// with no gap up to the newest revision.
///
/// The buffer is bounded in bytes and in count. The oldest events are evicted, whole revisions at a
/// time, but the newest revision is kept regardless of its size. All methods except [#charge(int)]
/// require the lock of the [WatchHub].
final class RecentEvents {
    private final LongSupplier bytesMax;
    private final int countMax;
    private final AtomicLong bytes = new AtomicLong();
    private @Nullable WatchEvent[] ring = new WatchEvent[64];
    private int start;
    private int size;
    private long first;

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
            at(i).leave();
        }
        Arrays.fill(ring, null);
        start = 0;
        size = 0;
        first = nextFirst;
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

    /// Returns the position of the first event at or after a revision.
    private int place(long revision) {
        int low = 0;
        int high = size;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (at(middle).revision() < revision) {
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
