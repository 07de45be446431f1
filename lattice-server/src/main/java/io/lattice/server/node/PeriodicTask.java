package io.lattice.server.node;

import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs a background task repeatedly on a scheduler, with a fixed pause before each run, from
/// [#start] until [#stop]. If a run throws, the failure goes to a callback and later runs still
/// take place. Stopping does not interrupt a run in progress, and a failure of that run is ignored.
/// Thread-safe.
final class PeriodicTask {
    private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);

    private final ScheduledExecutorService scheduler;
    private final Duration pause;
    private final Runnable poll;
    private final Consumer<Throwable> onFailure;
    private volatile @Nullable Future<?> scheduled;
    private volatile boolean stopping;

    /// Creates a task that is not started yet.
    ///
    /// @param onFailure receives what the poll throws, unless the task has been stopped
    PeriodicTask(
            ScheduledExecutorService scheduler,
            Duration pause,
            Runnable poll,
            Consumer<Throwable> onFailure) {
        this.scheduler = scheduler;
        this.pause = pause;
        this.poll = poll;
        this.onFailure = onFailure;
    }

    /// Returns a task whose failures are logged.
    ///
    /// @param name the subject of the log message
    static PeriodicTask logged(
            ScheduledExecutorService scheduler, String name, Duration pause, Runnable poll) {
        return new PeriodicTask(scheduler, pause, poll, e -> LOG.error("{} failed", name, e));
    }

    void start() {
        long nanos = pause.toNanos();
        scheduled =
                scheduler.scheduleWithFixedDelay(
                        () -> run(poll), nanos, nanos, TimeUnit.NANOSECONDS);
    }

    /// Runs one more step on the scheduler without a pause, and handles its failure like that of
    /// the poll. Does nothing once the task has been stopped.
    void runOnce(Runnable step) {
        try {
            scheduler.execute(() -> {
                if (!stopping) {
                    run(step);
                }
            });
        } catch (RejectedExecutionException e) {
            if (!stopping) {
                onFailure.accept(e);
            }
        }
    }

    private void run(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException | Error e) {
            // A poll that is still running fails when the node stops and closes the store.
            if (!stopping) {
                onFailure.accept(e);
            }
        }
    }

    void stop() {
        stopping = true;
        Future<?> started = scheduled;
        if (started != null) {
            started.cancel(false);
        }
    }
}
