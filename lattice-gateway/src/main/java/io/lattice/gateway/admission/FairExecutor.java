package io.lattice.gateway.admission;

import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/// Schedules the tasks of several tenants fairly on a small number of threads. Each tenant's tasks
/// start in submission order, and tenants with queued tasks are served round-robin. A running task
/// cannot be preempted, so the creator of the executor can limit the threads per tenant to leave
/// some for other tenants. [#of] returns a tenant's queue, which is called its lane.
///
/// The queue is bounded. Once `waitingMax` tasks are queued in total, a tenant that already has 64
/// queued tasks is refused with [RejectedExecutionException].
///
/// Thread-safe.
public final class FairExecutor {
    /// Number of tasks that a tenant may always queue, regardless of other tenants.
    private static final int RESERVED = 64;

    private final Executor threads;
    private final int threadsMax;
    private volatile int laneThreadsMax;
    private final int waitingMax;
    private final PerKeyspace<Lane> lanes = new PerKeyspace<>(_ -> new Lane());
    // Guarded by this.
    private final ArrayDeque<Lane> turns = new ArrayDeque<>();
    private int workers;
    private int waiting;

    /// Creates a scheduler on top of an executor.
    ///
    /// @param threads runs the tasks; must be able to run `threadsMax` of them concurrently
    /// @param threadsMax the number of threads to use
    /// @param laneThreadsMax the number of threads that one tenant may use at a time
    /// @param waitingMax the limit on queued tasks of all tenants together
    public FairExecutor(Executor threads, int threadsMax, int laneThreadsMax, int waitingMax) {
        this.threads = threads;
        this.threadsMax = threadsMax;
        this.laneThreadsMax = laneThreadsMax;
        this.waitingMax = waitingMax;
    }

    /// Leaves one thread to the other tenants from now on, because the node has got a second tenant.
    public void share() {
        laneThreadsMax = Math.max(1, threadsMax - 1);
    }

    /// Returns the executor for the tenant with this keyspace (the tenant's numeric key prefix).
    public Executor of(int keyspace) {
        return lanes.of(keyspace);
    }

    private void work() {
        Lane lane = null;
        while (true) {
            Runnable task;
            synchronized (this) {
                if (lane != null) {
                    lane.running--;
                    lane.queue();
                }
                lane = turns.pollFirst();
                if (lane == null) {
                    workers--;
                    return;
                }
                task = lane.take();
            }
            run(task);
        }
    }

    /// Runs a task. An exception goes to the uncaught exception handler, and the thread continues.
    private static void run(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            Thread thread = Thread.currentThread();
            thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
        }
    }

    /// One tenant's tasks. Its fields are guarded by the executor's monitor.
    private final class Lane implements Executor {
        private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
        private int running;
        private boolean queued;

        @Override
        public void execute(Runnable task) {
            boolean worker;
            synchronized (FairExecutor.this) {
                if (waiting >= waitingMax && tasks.size() >= RESERVED) {
                    throw new RejectedExecutionException("too many tasks are waiting");
                }
                tasks.addLast(task);
                waiting++;
                queue();
                worker = queued && workers < threadsMax;
                if (worker) {
                    workers++;
                }
            }
            if (worker) {
                startWorker();
            }
        }

        private void startWorker() {
            try {
                threads.execute(FairExecutor.this::work);
            } catch (RejectedExecutionException e) {
                synchronized (FairExecutor.this) {
                    workers--;
                }
                throw e;
            }
        }

        /// Adds this lane to the round-robin queue if it has a task and may use another thread.
        private void queue() {
            if (!queued && !tasks.isEmpty() && running < laneThreadsMax) {
                queued = true;
                turns.addLast(this);
            }
        }

        private Runnable take() {
            Runnable task = next();
            queued = false;
            running++;
            waiting--;
            queue();
            return task;
        }

        private Runnable next() {
            @Nullable Runnable task = tasks.pollFirst();
            if (task == null) {
                throw new IllegalStateException("a tenant without a task had its turn");
            }
            return task;
        }
    }
}
