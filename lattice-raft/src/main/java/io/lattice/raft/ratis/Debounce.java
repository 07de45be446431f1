package io.lattice.raft.ratis;

import io.lattice.raft.write.Pauses;
import java.util.function.LongConsumer;

/// Debounces an increasing number: invokes a callback with the latest value once no value has been
/// submitted for a timeout. While values arrive faster than that, the only cost is one timer, and
/// the callback is not invoked. Thread-safe.
final class Debounce {
    private final Pauses pauses;
    private final long timeoutNanos;
    private final LongConsumer told;

    // Guarded by this.
    private long newest = -1;
    private long settled = -1;
    private long dueNanos;
    private boolean alarmSet;

    /// Creates a debouncer.
    ///
    /// @param told receives each value at most once, on the thread that calls [#settle] or on the
    ///     timer thread
    Debounce(Pauses pauses, long timeoutNanos, LongConsumer told) {
        this.pauses = pauses;
        this.timeoutNanos = timeoutNanos;
        this.told = told;
    }

    /// Schedules the callback for `number` after the timeout, unless a later number arrives first.
    void defer(long number) {
        boolean setAlarm;
        synchronized (this) {
            newest = Math.max(newest, number);
            dueNanos = pauses.nanos() + timeoutNanos;
            setAlarm = !alarmSet;
            alarmSet = true;
        }
        if (setAlarm) {
            pauses.later(timeoutNanos, this::pauseOver);
        }
    }

    private void pauseOver() {
        long left;
        synchronized (this) {
            left = dueNanos - pauses.nanos();
            alarmSet = left > 0;
        }
        if (left > 0) {
            pauses.later(left, this::pauseOver);
        } else {
            settle();
        }
    }

    /// Invokes the callback with the latest number immediately, unless that number was already
    /// reported.
    void settle() {
        long number;
        synchronized (this) {
            if (settled == newest) {
                return;
            }
            settled = newest;
            number = newest;
        }
        told.accept(number);
    }
}
