package org.apache.ratis.server.impl;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;

/// Lets a follower's log writer respond to the leader after its fsync. Ratis would wake a thread of
/// a pool for that. Thread-safe.
@NullMarked
final class DirectResponse {
    private DirectResponse() {}

    /// Runs `respond` on the thread that completes `stored`. If nothing is left to store, as for a
    /// heartbeat, the pool runs it: it may wait for the log's lock, and the caller is an event loop.
    /// Ratis calls this hook (`patches.txt`).
    static <T> CompletableFuture<T> whenStored(
            CompletableFuture<T> stored, BiConsumer<T, Throwable> respond, Executor pool) {
        Thread caller = Thread.currentThread();
        return stored.whenCompleteAsync(
                respond,
                task -> {
                    if (Thread.currentThread().equals(caller)) {
                        pool.execute(task);
                    } else {
                        task.run();
                    }
                });
    }
}
