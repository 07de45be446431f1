package io.lattice.gateway.admission;

import io.lattice.raft.fairness.FairQueue;
import io.lattice.raft.fairness.FairQueue.Lane;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/// Runs the tasks of several tenants and clients on a small number of threads. Tenants take turns, and
/// so do the clients of each tenant ([FairQueue]). One client's tasks start in submission order. A
/// running task cannot be preempted, so the threads of one tenant and of one client can be limited, to
/// leave some for the others.
///
/// The queue is bounded. Once `waitingMax` tasks are queued in total, a client that already has 64
/// queued tasks is refused with [RejectedExecutionException].
///
/// Thread-safe.
public final class FairExecutor {
    /// The number of tasks that a tenant or a client may queue although others have filled the queue.
    private static final int RESERVED = 64;

    private final Executor threads;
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
        this.threads = threads;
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
            threads.execute(this::work);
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

    private void work() {
        Lane<Runnable> lane = null;
        while (true) {
            Runnable task;
            synchronized (this) {
                if (lane != null) {
                    waiting.finish(lane, 1);
                }
                lane = waiting.next(this::mayRun);
                if (lane == null) {
                    workers--;
                    return;
                }
                task = waiting.take(lane);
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
}
