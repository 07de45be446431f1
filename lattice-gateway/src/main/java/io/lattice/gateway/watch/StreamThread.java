package io.lattice.gateway.watch;

import io.lattice.gateway.admission.ClientId;
import io.lattice.gateway.admission.LoopTurns;
import io.lattice.gateway.rpc.CallLoop;
import io.netty.util.concurrent.EventExecutor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs tasks on the single thread that owns a watch stream, which is the event loop of the
/// stream's connection. Sending from that thread needs no handoff to another thread, and everything
/// sent in one iteration of the loop is flushed together.
final class StreamThread {
    private static final Logger LOG = LoggerFactory.getLogger(StreamThread.class);

    private final EventExecutor executor;
    private final LoopTurns turns;
    private final ClientId client;

    private StreamThread(EventExecutor executor, ClientId client) {
        this.executor = executor;
        this.turns = LoopTurns.of(executor);
        this.client = client;
    }

    /// Returns the event loop on which the caller runs, for the client whose call it is handling.
    static StreamThread current() {
        return new StreamThread(CallLoop.current(), ClientId.current());
    }

    /// Repeats a step while it returns true and the client's turn on the loop lasts. Must be called on the
    /// stream's thread.
    ///
    /// @param resume runs in the client's next turn if this one has ended first
    /// @return whether the step has returned false
    boolean repeat(BooleanSupplier step, Runnable resume) {
        LoopTurns.Turn turn = turns.turnOf(client);
        long began = turns.now();
        while (turn.isOpen()) {
            boolean more = step.getAsBoolean();
            began = turn.charge(began);
            if (!more) {
                return true;
            }
        }
        turn.await(resume);
        return false;
    }

    /// Runs a task immediately if the caller is on the stream's thread, and otherwise queues it.
    /// Never throws because the connection is gone.
    void run(Runnable part) {
        if (executor.inEventLoop()) {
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
