package io.lattice.raft.ratis;

import io.lattice.raft.write.Pauses;
import java.util.function.LongConsumer;

/// Tells of a growing number when it hasn't grown for a while. With numbers that come faster than that it costs a timer, and
/// nobody is told. Thread-safe.
final class Debounce {
    private final Pauses pauses;
    private final long timeoutNanos;
    private final LongConsumer told;

    // Guarded by this.
    private long newest = -1;
    private long settled = -1;
    private long dueNanos;
    private boolean alarmSet;

    /// @param told of a number once, by the thread that [#settle]s or that of the timer
    Debounce(Pauses pauses, long timeoutNanos, LongConsumer told) {
        this.pauses = pauses;
        this.timeoutNanos = timeoutNanos;
        this.told = told;
    }

    /// Has `number` told of after the pause, unless a later one comes.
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

    /// Tells now of the newest number, unless that was told of.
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
