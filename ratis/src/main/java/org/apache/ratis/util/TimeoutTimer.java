package org.apache.ratis.util;

import com.google.common.math.LongMath;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.ratis.util.function.CheckedRunnable;
import org.jspecify.annotations.NullMarked;

/// Runs Ratis' timeout tasks on a single thread, in batches. All timeouts that expire within the
/// same tenth of a second run together at its end. Thread-safe.
///
/// It replaces Ratis' class of the same name, which wakes one of eight threads for each timeout.
/// That is costly, because Ratis sets a timeout for each request to a follower and never cancels
/// one.
@NullMarked
public final class TimeoutTimer implements TimeoutExecutor {
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final TimeoutTimer INSTANCE = new TimeoutTimer();

    private final ScheduledThreadPoolExecutor thread =
            new ScheduledThreadPoolExecutor(
                    1, Thread.ofPlatform().name("ratis-timeouts").daemon().factory());

    private TimeoutTimer() {}

    public static TimeoutTimer getInstance() {
        return INSTANCE;
    }

    @Override
    public int getTaskCount() {
        return thread.getQueue().size();
    }

    @Override
    public <T extends Throwable> void onTimeout(
            TimeDuration timeout, CheckedRunnable<T> task, Consumer<T> errorHandler) {
        long nanos = timeout.toLong(TimeUnit.NANOSECONDS);
        long toTick = Math.floorMod(-(System.nanoTime() + nanos), TICK_NANOS);
        var _ =
                thread.schedule(
                        () -> run(task, errorHandler),
                        LongMath.saturatedAdd(nanos, toTick),
                        TimeUnit.NANOSECONDS);
    }

    private static <T extends Throwable> void run(
            CheckedRunnable<T> task, Consumer<T> errorHandler) {
        try {
            task.run();
        } catch (Throwable e) {
            errorHandler.accept(JavaUtils.cast(e));
        }
    }
}
