package io.lattice.raft;

import io.lattice.raft.write.Pauses;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Schedules delayed callbacks on the Raft ticker, the thread that runs the periodic work of all
/// groups.
///
/// @param guard runs a callback and handles anything that it throws
/// @param stopping whether the node is stopping, in which case callbacks may be dropped
record TickerPauses(
        ScheduledExecutorService ticker, Consumer<Runnable> guard, BooleanSupplier stopping)
        implements Pauses {
    private static final Logger LOG = LoggerFactory.getLogger(TickerPauses.class);

    @Override
    public long nanos() {
        return System.nanoTime();
    }

    @Override
    public void later(long nanos, Runnable callback) {
        try {
            var _ = ticker.schedule(() -> guard.accept(callback), nanos, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            if (!stopping.getAsBoolean()) {
                throw e;
            }
            LOG.debug("nothing comes after a pause any more: the node stops", e);
        }
    }
}
