package io.lattice.gateway.rpc;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.internal.ThreadExecutorMap;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Finds the event loop of a call's connection, and runs tasks on it.
public final class CallLoop {
    private static final Logger LOG = LoggerFactory.getLogger(CallLoop.class);

    private CallLoop() {}

    /// Returns the loop of the call that is starting on this thread. gRPC's callbacks run on an event loop
    /// when the server has a direct executor. gRPC does not expose that loop, but Netty tracks it.
    public static EventExecutor current() {
        return Objects.requireNonNull(
                ThreadExecutorMap.currentExecutor(),
                "internal error: a call came outside of an event loop");
    }

    /// Returns an executor for the loop of the call that is starting on this thread. A task that is
    /// given to it on that loop runs at once.
    public static Executor direct() {
        EventExecutor loop = current();
        return task -> {
            if (loop.inEventLoop()) {
                task.run();
            } else {
                later(loop, task);
            }
        };
    }

    /// Queues a task, unless the loop has ended.
    public static void later(Executor loop, Runnable task) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("the event loop has ended, and the call with it", e);
        }
    }
}
