package io.lattice.gateway.http;

import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A resettable timer that runs an action unless it is cleared in time. Confined to one event loop.
final class Deadline {
    /// The longest delay that can be scheduled, which is over 100 years.
    private static final Duration LONGEST = Duration.ofNanos(Long.MAX_VALUE / 2);

    private @Nullable Future<?> running;

    /// Starts the timer, replacing any earlier one.
    void set(EventLoop loop, Duration time, Runnable late) {
        clear();
        Duration bounded = time.compareTo(LONGEST) < 0 ? time : LONGEST;
        running = loop.schedule(late, bounded.toNanos(), TimeUnit.NANOSECONDS);
    }

    boolean isSet() {
        return running != null;
    }

    /// Cancels the timer.
    void clear() {
        if (running != null) {
            running.cancel(false);
            running = null;
        }
    }
}
