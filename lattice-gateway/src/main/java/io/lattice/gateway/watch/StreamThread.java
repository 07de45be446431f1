package io.lattice.gateway.watch;

import io.lattice.gateway.rpc.CallLoop;
import io.netty.util.concurrent.EventExecutor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs tasks on the single thread that owns a watch stream, which is the event loop of the
/// stream's connection. Sending from that thread needs no handoff to another thread, and everything
/// sent in one iteration of the loop is flushed together.
final class StreamThread {
    private static final Logger LOG = LoggerFactory.getLogger(StreamThread.class);

    private final ScheduledExecutorService executor;
    private final BooleanSupplier inside;

    /// Wraps an executor.
    ///
    /// @param executor a single-threaded executor
    /// @param inside reports whether the caller is on the executor's thread
    StreamThread(ScheduledExecutorService executor, BooleanSupplier inside) {
        this.executor = executor;
        this.inside = inside;
    }

    /// Returns the event loop on which the caller runs.
    static StreamThread current() {
        EventExecutor loop = CallLoop.current();
        return new StreamThread(loop, loop::inEventLoop);
    }

    /// Runs a task immediately if the caller is on the stream's thread, and otherwise queues it.
    /// Never throws because the connection is gone.
    void run(Runnable part) {
        if (inside.getAsBoolean()) {
            part.run();
        } else {
            later(part);
        }
    }

    /// Queues a task to run after the current one.
    void later(Runnable part) {
        try {
            executor.execute(part);
        } catch (RejectedExecutionException e) {
            // The loop ends with the server, and the stream with it.
            LOG.debug("a watch stream's event loop has ended", e);
        }
    }

    /// Schedules a task to run after a delay.
    Future<?> schedule(Runnable part, long nanos) {
        return executor.schedule(part, nanos, TimeUnit.NANOSECONDS);
    }
}
