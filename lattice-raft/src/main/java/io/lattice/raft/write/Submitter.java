package io.lattice.raft.write;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Runs the thread that sends a [Proposer]'s batches of commands, to Ratis on the leader and to the
/// leader on a follower. Submitting to Ratis may block, and the threads that propose commands must
/// not.
///
/// Callers of all methods except [#start] must hold the proposer's lock. The thread acquires that
/// lock itself.
final class Submitter {
    /// The thread is not woken early if that would gain less than this time.
    private static final long SLACK_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

    private final ReentrantLock lock;
    private final Condition work;
    private final Source source;
    private final Thread thread;

    // Guarded by lock.
    private boolean idle;
    private boolean timed;
    private long wakesNanos;
    private boolean stopped;

    /// Supplies the submitter thread with the batches to send. Its methods are called with the
    /// proposer's lock held.
    interface Source {
        /// Returns the next task that sends something, and registers its work as in flight. Returns
        /// null if nothing can be sent yet. The task is run without the lock.
        @Nullable Runnable take();

        /// Returns whether work is queued that need not wait for the end of a batch in flight.
        boolean isReady();

        /// Returns the nanoseconds until the next task should be requested. Returns 0 if it can be
        /// taken immediately, and [Long#MAX_VALUE] if it depends on an event that wakes the thread.
        long nanosToNext();
    }

    /// Creates the submitter, without starting its thread.
    ///
    /// @param lock the proposer's lock
    Submitter(ReentrantLock lock, Source source) {
        this.lock = lock;
        this.work = lock.newCondition();
        this.source = source;
        this.thread = Thread.ofPlatform().name("lattice-proposer").daemon().unstarted(this::run);
    }

    /// Starts the thread.
    ///
    /// @param died called if the thread dies, after which nothing would ever be sent again
    void start(Consumer<Throwable> died) {
        thread.setUncaughtExceptionHandler((_, e) -> died.accept(e));
        thread.start();
    }

    /// Wakes the thread only if work is due before it would wake by itself. This saves a wake-up
    /// for each command that merely joins a waiting batch.
    void wake() {
        if (idle && source.isReady() && isSooner(source.nanosToNext())) {
            work.signal();
        }
    }

    private boolean isSooner(long nanos) {
        return nanos == 0
                || !timed
                || (nanos != Long.MAX_VALUE
                        && System.nanoTime() + nanos - wakesNanos < -SLACK_NANOS);
    }

    /// Wakes the thread unconditionally, because the work that it can do may have changed
    /// completely.
    void wakeAnyway() {
        work.signal();
    }

    /// Ends the thread.
    void stop() {
        stopped = true;
        work.signal();
    }

    private void run() {
        while (true) {
            Runnable next;
            lock.lock();
            try {
                next = await();
            } catch (InterruptedException e) {
                // Only stop() ends this thread, and not by interrupting it.
                throw new IllegalStateException(
                        "internal error: the proposer's thread was interrupted", e);
            } finally {
                lock.unlock();
            }
            if (next == null) {
                return;
            }
            next.run();
        }
    }

    /// Waits for the next task and returns it, or returns null once the submitter is stopped.
    private @Nullable Runnable await() throws InterruptedException {
        while (!stopped) {
            Runnable next = source.take();
            if (next != null) {
                return next;
            }
            long nanos = source.nanosToNext();
            idle = true;
            if (nanos == Long.MAX_VALUE) {
                work.await();
            } else if (nanos > 0) {
                timed = true;
                wakesNanos = System.nanoTime() + nanos;
                work.awaitNanos(nanos);
                timed = false;
            }
            idle = false;
        }
        return null;
    }
}
