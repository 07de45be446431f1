package io.lattice.raft.polls;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs a poll repeatedly, with a pause before each run, from [#start] until [#stop]. Runs never
/// overlap. If one throws, the failure goes to a callback and later runs still take place.
///
/// Waking a thread costs more than most polls. A poll therefore has a long pause, and the events that
/// concern it call [#runWithin]. An event that nobody reports is then noticed late, but is not missed.
///
/// Thread-safe. No other lock is taken under this object's monitor, except that of the scheduler's queue.
public final class PeriodicTask {
    private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);

    /// A pause of whole beats ends on the nearest beat, so that many polls share a wakeup.
    private static final long BEAT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long NO_LIMIT = Long.MAX_VALUE;

    private final ScheduledExecutorService scheduler;
    private final Supplier<Duration> pause;
    private final Poll poll;
    private final Consumer<Throwable> onFailure;

    /// The shortest time that [#runWithin] was given since the last run began.
    private volatile long limitNanos = NO_LIMIT;

    private volatile boolean stopping;
    private volatile boolean ownsThread;

    // Guarded by this. No run is scheduled before the start, and during a run.
    private @Nullable Future<?> scheduled;
    private long turn;
    private long pauseBeganNanos;
    private long dueNanos;

    /// One run of a task.
    @FunctionalInterface
    public interface Poll {
        void run() throws IOException, InterruptedException;
    }

    /// Creates a task that is not started yet.
    ///
    /// @param pause is asked before each pause, and must not throw
    /// @param onFailure receives what the poll throws, unless the task has been stopped
    public PeriodicTask(
            ScheduledExecutorService scheduler,
            Supplier<Duration> pause,
            Poll poll,
            Consumer<Throwable> onFailure) {
        this.scheduler = scheduler;
        this.pause = pause;
        this.poll = poll;
        this.onFailure = onFailure;
    }

    /// Returns a task with a fixed pause, whose failures are logged.
    ///
    /// @param name the subject of the log message
    public static PeriodicTask logged(
            ScheduledExecutorService scheduler, String name, Duration pause, Poll poll) {
        return logged(scheduler, name, () -> pause, poll);
    }

    /// Returns the same for pauses that vary.
    public static PeriodicTask logged(
            ScheduledExecutorService scheduler, String name, Supplier<Duration> pause, Poll poll) {
        return new PeriodicTask(
                scheduler,
                pause,
                poll,
                e ->
                        LOG.error(
                                "{} failed, and will run again. If this repeats, report a bug with this log.",
                                name,
                                e));
    }

    /// Returns a task whose poll may block. It has its own thread, which [#stop] interrupts.
    public static PeriodicTask onThread(
            Thread.Builder thread,
            Supplier<Duration> pause,
            Poll poll,
            Consumer<Throwable> onFailure) {
        var task =
                new PeriodicTask(
                        new ScheduledThreadPoolExecutor(1, thread.factory()),
                        pause,
                        poll,
                        onFailure);
        task.ownsThread = true;
        return task;
    }

    public void start() {
        beginPause(NO_LIMIT);
    }

    /// Starts the task without the first pause.
    public void startNow() {
        runNow();
        start();
    }

    /// Ends the present pause, or skips the next one if the poll is running. Never blocks.
    public void runNow() {
        runWithin(Duration.ZERO);
    }

    /// Makes the next run begin within the given time, counted from the end of a run in progress. Further calls
    /// before that run cost next to nothing. Never blocks.
    public void runWithin(Duration limit) {
        long nanos = limit.toNanos();
        if (nanos >= limitNanos) {
            return;
        }
        synchronized (this) {
            limitNanos = Math.min(limitNanos, nanos);
            long due = System.nanoTime() + nanos;
            if (scheduled != null && due - dueNanos < 0) {
                scheduled.cancel(false);
                schedule(due);
            }
        }
    }

    /// Returns how long the pause before the present run was meant to last.
    public synchronized Duration plannedPause() {
        return Duration.ofNanos(dueNanos - pauseBeganNanos);
    }

    private void beginPause(long nanosMax) {
        long chosen = Math.min(pause.get().toNanos(), nanosMax);
        synchronized (this) {
            pauseBeganNanos = System.nanoTime();
            long nanos = Math.min(chosen, limitNanos);
            long due = pauseBeganNanos + nanos;
            boolean onBeat = nanos > 0 && nanos % BEAT_NANOS == 0;
            schedule(onBeat ? Math.floorDiv(due + BEAT_NANOS / 2, BEAT_NANOS) * BEAT_NANOS : due);
        }
    }

    private void schedule(long due) {
        if (stopping) {
            return;
        }
        long next = ++turn;
        dueNanos = due;
        try {
            scheduled =
                    scheduler.schedule(
                            () -> take(next), due - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("the scheduler has stopped", e);
        }
    }

    private void take(long taken) {
        long limit;
        synchronized (this) {
            // Cancelling does not stop a run that the scheduler has already begun.
            if (taken != turn) {
                return;
            }
            scheduled = null;
            limit = limitNanos;
            limitNanos = NO_LIMIT;
        }
        try {
            run(poll);
        } finally {
            // Events come in series, and a long pause would only be cut short again.
            beginPause(limit == 0 ? NO_LIMIT : limit);
        }
    }

    /// Runs one more step on the scheduler without a pause, and handles its failure like that of
    /// the poll. Does nothing once the task has been stopped.
    public void runOnce(Poll step) {
        try {
            scheduler.execute(() -> run(step));
        } catch (RejectedExecutionException e) {
            fail(e);
        }
    }

    private void run(Poll step) {
        try {
            if (!stopping) {
                step.run();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            fail(e);
        } catch (IOException | RuntimeException | Error e) {
            fail(e);
        }
    }

    private void fail(Throwable failure) {
        if (stopping) {
            LOG.debug("a poll was still running when its task was stopped", failure);
        } else {
            onFailure.accept(failure);
        }
    }

    /// Ends the task, without waiting for a run in progress. The poll itself may call this.
    public void stop() {
        synchronized (this) {
            stopping = true;
            if (scheduled != null) {
                scheduled.cancel(false);
            }
        }
        if (ownsThread) {
            scheduler.shutdownNow();
        }
    }
}
