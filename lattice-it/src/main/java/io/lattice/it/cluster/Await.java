package io.lattice.it.cluster;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Polls for a condition with a timeout, so that tests need no fixed sleeps.
public final class Await {
    private static final long PAUSE_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long PAUSE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

    /// The pause between polls is the elapsed time divided by this value. Polling backs off because
    /// a condition often queries a server, which takes CPU time from the awaited work.
    private static final int PAUSE_PART = 16;

    private Await() {}

    /// Polls `condition` until it holds. An exception from the condition counts as "not yet" and
    /// becomes the cause of a timeout.
    ///
    /// @param what completes the sentence "gave up waiting until …"
    /// @param context supplies extra diagnostics for the timeout message
    /// @throws AwaitTimeoutException after `limit`
    public static void until(
            String what, Duration limit, Callable<Boolean> condition, Supplier<String> context) {
        long begin = System.nanoTime();
        long deadline = begin + limit.toNanos();
        Exception last = null;
        while (true) {
            try {
                if (condition.call()) {
                    return;
                }
            } catch (Exception e) {
                last = e;
            }
            if (Thread.interrupted()) {
                Thread.currentThread().interrupt();
                throw new AwaitTimeoutException("interrupted while waiting until " + what, last);
            }
            if (System.nanoTime() - deadline > 0) {
                throw new AwaitTimeoutException(
                        "gave up waiting until %s after %d ms%s"
                                .formatted(what, limit.toMillis(), indent(context.get())),
                        last);
            }
            long elapsed = System.nanoTime() - begin;
            LockSupport.parkNanos(
                    Math.clamp(elapsed / PAUSE_PART, PAUSE_NANOS_MIN, PAUSE_NANOS_MAX));
        }
    }

    /// Calls [#until(String, Duration, Callable, Supplier)] without extra diagnostics.
    public static void until(String what, Duration limit, Callable<Boolean> condition) {
        until(what, limit, condition, () -> "");
    }

    private static String indent(String context) {
        return context.isEmpty() ? "" : "\n" + context;
    }

    /// Thrown when a condition does not hold in time, or the wait is interrupted.
    public static final class AwaitTimeoutException extends RuntimeException {
        AwaitTimeoutException(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }
}
