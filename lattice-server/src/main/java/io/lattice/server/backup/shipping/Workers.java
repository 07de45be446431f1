package io.lattice.server.backup.shipping;

import io.lattice.statemachine.apply.StoreUnavailableException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs a limited number of tasks on virtual threads, and at most one for each tenant. A task first
/// needs a place, and nothing is queued. Thread-safe.
final class Workers implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Workers.class);

    /// Work that is given up when the node stops or loses its leadership.
    interface Work {
        void run() throws InterruptedException;
    }

    private final Semaphore places;
    private final Set<String> busy = ConcurrentHashMap.newKeySet();
    private final ExecutorService threads;

    Workers(String threadName, int tasksMax) {
        this.places = new Semaphore(tasksMax);
        this.threads =
                Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name(threadName).factory());
    }

    boolean isBusy(String tenant) {
        return busy.contains(tenant);
    }

    boolean hasPlaceFor(String tenant) {
        return places.availablePermits() > 0 && !isBusy(tenant);
    }

    /// Takes a place if one becomes free in time. The caller must then [#start] or [#release] it.
    boolean reserve(String tenant, Duration patience) throws InterruptedException {
        if (!places.tryAcquire(patience.toNanos(), TimeUnit.NANOSECONDS)) {
            return false;
        }
        boolean added = busy.add(tenant);
        if (!added) {
            places.release();
        }
        return added;
    }

    void release(String tenant) {
        busy.remove(tenant);
        places.release();
    }

    /// Starts work in a reserved place. Returns false if the workers are closed.
    boolean start(String tenant, Work work) {
        try {
            threads.execute(() -> run(tenant, work));
            return true;
        } catch (RejectedExecutionException e) {
            LOG.debug("the node stops", e);
            release(tenant);
            return false;
        }
    }

    private void run(String tenant, Work work) {
        try {
            work.run();
        } catch (CancellationException | StoreUnavailableException | InterruptedException e) {
            LOG.debug("work on the backup of tenant {} was interrupted", tenant, e);
        } finally {
            release(tenant);
        }
    }

    /// Starts nothing more, and returns whether the running tasks have ended in time.
    boolean finish(Duration patience) throws InterruptedException {
        threads.shutdown();
        return threads.awaitTermination(patience.toNanos(), TimeUnit.NANOSECONDS);
    }

    /// Interrupts the running tasks, and does not wait for them.
    @Override
    public void close() {
        threads.shutdownNow();
    }
}
