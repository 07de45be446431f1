package io.lattice.server.node;

import io.lattice.gateway.admission.FairExecutor;
import io.lattice.raft.connections.Processors;
import io.lattice.raft.polls.PeriodicTask;
import io.lattice.server.config.LatticeConfig;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// The thread pools that all groups of a node share, and the polls that last as long as the node.
/// Thread-safe.
final class NodeThreads implements AutoCloseable {
    /// The maximum number of reads that may wait for a thread. Further reads are rejected.
    private static final int SCANS_WAITING_MAX = 10_000;

    private static final int WATCH_HISTORY_THREADS = 2;

    private static final int RENEWAL_THREADS = 3;

    /// There are two because measuring the tenants' storage may flush a store.
    private static final int SCHEDULER_THREADS = 2;

    private final ScheduledThreadPoolExecutor watchHistory =
            new ScheduledThreadPoolExecutor(WATCH_HISTORY_THREADS, named("lattice-watch-"));
    private final ScheduledExecutorService scheduler =
            Executors.newScheduledThreadPool(SCHEDULER_THREADS, named("lattice-looks-"));
    private final List<PeriodicTask> polls = new CopyOnWriteArrayList<>();
    private final int scanThreads = Math.max(2, Processors.usable());

    /// The additional thread is for other clients while one client's reads occupy the processors.
    private final ThreadPoolExecutor scans = pool(scanThreads + 1, named("lattice-scan-"));

    /// Runs the reads of clients that have many. The two fair executors bound the work on it.
    private final ExecutorService bulk =
            pool(scanThreads + 1 + WATCH_HISTORY_THREADS, LowPriority.of(named("lattice-bulk-")));

    private final ExecutorService renewals = pool(RENEWAL_THREADS, named("lattice-renewals-"));
    private final FairExecutor fairScans =
            new FairExecutor(scans, bulk, scanThreads + 1, scanThreads, SCANS_WAITING_MAX);

    // The limits on watch streams and on keepalives already bound these queues.
    private final FairExecutor fairHistory =
            new FairExecutor(
                    watchHistory,
                    bulk,
                    WATCH_HISTORY_THREADS,
                    WATCH_HISTORY_THREADS,
                    Integer.MAX_VALUE);
    private final FairExecutor fairRenewals =
            new FairExecutor(renewals, RENEWAL_THREADS, RENEWAL_THREADS - 1, Integer.MAX_VALUE);

    /// Creates the pools. With a control plane, no tenant may occupy all threads of a pool.
    NodeThreads(LatticeConfig config) {
        // A thread that a bulk thread starts would inherit its priority.
        var _ = scans.prestartAllCoreThreads();
        var _ = watchHistory.prestartAllCoreThreads();
        if (config.controlPlane().mode() != LatticeConfig.ControlPlaneMode.STANDALONE) {
            share();
        }
    }

    private static ThreadPoolExecutor pool(int size, ThreadFactory threads) {
        return new ThreadPoolExecutor(
                size, size, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), threads);
    }

    private static ThreadFactory named(String prefix) {
        return Thread.ofPlatform().name(prefix, 0).daemon().factory();
    }

    /// Returns the threads for background tasks, such as lease ticks.
    ScheduledExecutorService scheduler() {
        return scheduler;
    }

    /// Returns the threads that read the history for unsynced watchers.
    ScheduledExecutorService watchHistory() {
        return watchHistory;
    }

    /// Returns the threads of [#watchHistory], scheduled fairly among tenants and clients.
    FairExecutor fairHistory() {
        return fairHistory;
    }

    /// Returns the threads for potentially long reads, scheduled fairly among tenants and clients.
    FairExecutor fairScans() {
        return fairScans;
    }

    /// Returns the threads that check and batch lease renewals. No read of keys waits for them.
    FairExecutor fairRenewals() {
        return fairRenewals;
    }

    /// Keeps any tenant from occupying all threads of a pool from now on.
    void share() {
        fairScans.share(scanThreads - 1);
        fairHistory.share(WATCH_HISTORY_THREADS - 1);
        fairRenewals.share(RENEWAL_THREADS - 1);
    }

    /// Runs a poll until the threads are closed. A poll that fails is logged and runs again.
    void repeat(String name, Duration pause, Runnable poll) {
        repeat(name, () -> pause, poll);
    }

    /// Does the same with pauses that vary.
    void repeat(String name, Supplier<Duration> pause, Runnable poll) {
        PeriodicTask task = PeriodicTask.logged(scheduler, name, pause, poll::run);
        polls.add(task);
        task.start();
    }

    @Override
    public void close() {
        polls.forEach(PeriodicTask::stop);
        scans.shutdownNow();
        bulk.shutdownNow();
        renewals.shutdownNow();
        watchHistory.shutdownNow();
        scheduler.shutdownNow();
    }
}
