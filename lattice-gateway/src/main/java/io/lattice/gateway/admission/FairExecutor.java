package io.lattice.gateway.admission;

import io.lattice.raft.fairness.FairQueue;
import io.lattice.raft.fairness.FairQueue.Lane;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs the tasks of several tenants and clients on a small number of threads. Tenants take turns, and
/// so do the clients of each tenant ([FairQueue]). One client's tasks start in submission order. A
/// running task cannot be preempted, so the threads of one tenant and of one client can be limited, to
/// leave some for the others. While a client has more than two tasks at once, they can also run on threads of
/// a lower priority, so that they do not keep the node's other work from the processors.
///
/// The queue is bounded. Once `waitingMax` tasks are queued in total, a client that already has 64
/// queued tasks is refused with [RejectedExecutionException].
///
/// Thread-safe.
public final class FairExecutor {
    private static final Logger LOG = LoggerFactory.getLogger(FairExecutor.class);

    /// The number of tasks that a tenant or a client may queue although others have filled the queue.
    private static final int RESERVED = 64;

    private final Executor threads;
    private final Executor bulkThreads;
    private final int threadsMax;
    private final int clientThreadsMax;
    private final int waitingMax;

    // Guarded by this.
    private final FairQueue<Runnable> waiting = new FairQueue<>(1, _ -> 1);
    private int tenantThreadsMax;
    private int workers;

    /// Creates a scheduler on top of an executor. One tenant may use all threads until [#share] is called.
    ///
    /// @param threads runs the tasks; must be able to run `threadsMax` of them concurrently
    /// @param threadsMax the number of threads to use
    /// @param clientThreadsMax the number of threads that one client may use at a time
    /// @param waitingMax the limit on queued tasks of all tenants together
    public FairExecutor(Executor threads, int threadsMax, int clientThreadsMax, int waitingMax) {
        this(threads, threads, threadsMax, clientThreadsMax, waitingMax);
    }

    /// Creates a scheduler that uses `bulkThreads` for a client with more than two tasks. Both executors together
    /// run at most `threadsMax` tasks at a time, and each must be able to run that many.
    public FairExecutor(
            Executor threads,
            Executor bulkThreads,
            int threadsMax,
            int clientThreadsMax,
            int waitingMax) {
        this.threads = threads;
        this.bulkThreads = bulkThreads;
        this.threadsMax = threadsMax;
        this.tenantThreadsMax = threadsMax;
        this.clientThreadsMax = clientThreadsMax;
        this.waitingMax = waitingMax;
    }

    /// Limits the threads of each tenant from now on, to leave some to the other tenants.
    public synchronized void share(int threadsEach) {
        tenantThreadsMax = threadsEach;
    }

    /// Returns the executor for the client whose call this thread is handling, or for the node itself.
    ///
    /// @param keyspace the tenant's numeric key prefix
    public Executor of(int keyspace) {
        return of(keyspace, ClientId.current());
    }

    /// Returns the executor for a client of the tenant with this keyspace.
    public Executor of(int keyspace, ClientId client) {
        return task -> execute(keyspace, client.number(), task);
    }

    private void execute(int keyspace, int client, Runnable task) {
        synchronized (this) {
            if (waiting.size() >= waitingMax
                    && !waiting.hasReserve(
                            keyspace,
                            client,
                            lane -> lane.size() < RESERVED,
                            waiting.size() >= 2L * waitingMax)) {
                throw new RejectedExecutionException("too many tasks are waiting");
            }
            var _ = waiting.add(keyspace, client, task);
            if (workers == threadsMax || waiting.next(this::mayRun) == null) {
                return;
            }
            workers++;
        }
        try {
            threads.execute(() -> work(threads, null));
        } catch (RejectedExecutionException e) {
            synchronized (this) {
                workers--;
            }
            throw e;
        }
    }

    private boolean mayRun(Lane<Runnable> lane) {
        return lane.activeCost() < (lane.isTenant() ? tenantThreadsMax : clientThreadsMax);
    }

    /// A task that has left the queue, and the executor that is to run it.
    private record Taken(Lane<Runnable> lane, Runnable task, Executor where) {}

    /// Runs tasks until none may run, or until the next belongs on the other executor.
    private void work(Executor here, @Nullable Taken first) {
        Taken taken = first == null ? next(null) : first;
        while (taken != null && taken.where.equals(here)) {
            run(taken.task);
            taken = next(taken.lane);
        }
        if (taken != null) {
            Taken moved = taken;
            try {
                moved.where.execute(() -> work(moved.where, moved));
            } catch (RejectedExecutionException e) {
                LOG.debug("the node is stopping, so its queued tasks are not run", e);
            }
        }
    }

    /// Takes the next task for a worker, or ends the worker.
    ///
    /// @param finished the lane of the worker's previous task
    private synchronized @Nullable Taken next(@Nullable Lane<Runnable> finished) {
        if (finished != null) {
            waiting.finish(finished, 1);
        }
        Lane<Runnable> lane = waiting.next(this::mayRun);
        if (lane == null) {
            workers--;
            return null;
        }
        // The node's own tasks serve all clients.
        boolean bulk = lane.id() != ClientId.NODE.number() && lane.size() + lane.activeCost() > 2;
        return new Taken(lane, waiting.take(lane), bulk ? bulkThreads : threads);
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
}
