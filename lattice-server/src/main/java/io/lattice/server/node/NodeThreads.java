package io.lattice.server.node;

import io.lattice.gateway.admission.FairExecutor;
import io.lattice.raft.connections.Processors;
import io.lattice.raft.polls.PeriodicTask;
import io.lattice.server.config.LatticeConfig;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// The thread pools that all groups of a node share, and the polls that last as long as the node.
/// Thread-safe.
final class NodeThreads implements AutoCloseable {
    /// The maximum number of reads that may wait for a thread. Further reads are rejected.
    private static final int SCANS_WAITING_MAX = 10_000;

    private static final int WATCH_HISTORY_THREADS = 2;

    /// There are two because measuring the tenants' storage may flush a store.
    private static final int SCHEDULER_THREADS = 2;

    private final ScheduledExecutorService watchHistory =
            Executors.newScheduledThreadPool(WATCH_HISTORY_THREADS, named("lattice-watch-"));
    private final ScheduledExecutorService scheduler =
            Executors.newScheduledThreadPool(SCHEDULER_THREADS, named("lattice-looks-"));
    private final List<PeriodicTask> polls = new CopyOnWriteArrayList<>();
    private final ExecutorService scans;
    private final FairExecutor fairScans;
    private final FairExecutor fairHistory;

    /// Creates the pools. With a control plane, no tenant may occupy all threads of a pool.
    NodeThreads(LatticeConfig config) {
        int scanThreads = Math.max(2, Processors.usable());
        int spare =
                config.controlPlane().mode() == LatticeConfig.ControlPlaneMode.STANDALONE ? 0 : 1;
        this.scans =
                new ThreadPoolExecutor(
                        scanThreads,
                        scanThreads,
                        0,
                        TimeUnit.SECONDS,
                        new ArrayBlockingQueue<>(SCANS_WAITING_MAX),
                        named("lattice-scan-"));
        this.fairScans =
                new FairExecutor(scans, scanThreads, scanThreads - spare, SCANS_WAITING_MAX);
        // The limit on watch streams already bounds the number of queued history reads.
        this.fairHistory =
                new FairExecutor(
                        watchHistory,
                        WATCH_HISTORY_THREADS,
                        WATCH_HISTORY_THREADS - spare,
                        Integer.MAX_VALUE);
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

    /// Returns the threads of [#watchHistory], scheduled fairly among tenants.
    FairExecutor fairHistory() {
        return fairHistory;
    }

    /// Returns the threads for potentially long reads, scheduled fairly among tenants.
    FairExecutor fairScans() {
        return fairScans;
    }

    /// Keeps any tenant from occupying all threads of a pool from now on.
    void share() {
        fairScans.share();
        fairHistory.share();
    }

    /// Runs a poll until the threads are closed. A poll that fails is logged and runs again.
    void repeat(String name, Duration pause, Runnable poll) {
        PeriodicTask task = PeriodicTask.logged(scheduler, name, pause, poll::run);
        polls.add(task);
        task.start();
    }

    @Override
    public void close() {
        polls.forEach(PeriodicTask::stop);
        scans.shutdownNow();
        watchHistory.shutdownNow();
        scheduler.shutdownNow();
    }
}
