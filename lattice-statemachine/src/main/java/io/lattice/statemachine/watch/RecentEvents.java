package io.lattice.statemachine.watch;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The newest events of a keyspace, in revision order and without a gap up to its newest revision. Bounded by bytes and by
/// count: the oldest leave, whole revisions at a time, but the newest revision stays whatever its size. Guarded by the hub's
/// lock, but for [#charge(int)].
final class RecentEvents {
    /// Log entries that are remembered when their events are gone: of some tenths of a second at least.
    private static final int GONE_MAX = 1_024;

    private final LongSupplier bytesMax;
    private final int countMax;
    private final AtomicLong bytes = new AtomicLong();
    private @Nullable WatchEvent[] ring = new WatchEvent[64];
    private int start;
    private int size;
    private long first;

    /// In their order; all are older than the events here.
    private final ArrayDeque<Gone> gone = new ArrayDeque<>();

    /// A log entry that made changes of which some aren't here.
    ///
    /// @param before the newest revision before it
    private record Gone(long index, long before) {}

    /// @param first the revision from which on no event is missing
    RecentEvents(LongSupplier bytesMax, int countMax, long first) {
        this.bytesMax = bytesMax;
        this.countMax = countMax;
        this.first = first;
    }

    /// The lowest revision from which on all events are here.
    long first() {
        return first;
    }

    long bytes() {
        return bytes.get();
    }

    int size() {
        return size;
    }

    /// Counts memory that an event in here takes or gives back. Any thread.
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

    /// Forgets all events: `nextFirst` is the next that will be added.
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

    /// Forgets all events, since those of the next log entry won't all be added.
    ///
    /// @param index of that entry
    /// @param before the newest revision before it
    void beginGap(long index, long before) {
        restart(before + 1);
        noteGone(index, before);
    }

    private void noteGone(WatchEvent event) {
        noteGone(event.index(), event.revision() - 1);
    }

    private void noteGone(long index, long before) {
        if (gone.isEmpty() || gone.getLast().index < index) {
            gone.add(new Gone(index, before));
            if (gone.size() > GONE_MAX) {
                gone.remove();
            }
        }
    }

    /// The events from a revision on, which must not be below [#first()], up to the end of the revision that the `count`-th of
    /// them is in, and then the first of the next revision, if there is one, by which it shows that these aren't all. Looks at
    /// few of them, as the lock is held.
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

    /// The newest revision that the log had made up to an entry, if that is known. Else a later one.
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

    /// The place of the first event that is not before a revision.
    private int place(long revision) {
        return place(event -> event.revision() < revision);
    }

    /// The place of the first event that isn't `before`.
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
            throw new IllegalStateException("no event at place " + place + " of " + size);
        }
        return event;
    }
}
