package io.lattice.statemachine.raft;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// Creates single-thread executors for a Raft group's infrequent background work. A node may host
/// hundreds of groups, so the thread starts on demand and exits after 10 idle seconds.
public final class OnDemandThread {
    private static final long IDLE_SECONDS = 10;

    private OnDemandThread() {}

    /// Returns an executor that runs tasks one at a time, in order, on a daemon thread with the
    /// given name.
    public static ExecutorService named(String name) {
        ThreadPoolExecutor executor =
                new ThreadPoolExecutor(
                        1,
                        1,
                        IDLE_SECONDS,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(),
                        Thread.ofPlatform().name(name).daemon().factory());
        executor.allowCoreThreadTimeOut(true);
        return executor;
    }
}
