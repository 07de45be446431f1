package io.lattice.raft;

import io.lattice.raft.write.Pauses;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs on the Raft ticker what is due after a pause.
///
/// @param guard runs it, whatever it throws
/// @param stopping whether nothing has to come any more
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
