package io.lattice.raft.health;

import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.raft.StoreVerifier;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Verifies the files of all stores of this node in rounds, so that damage is found even if nobody
/// reads it. One thread serves all groups, so the rate is the node's.
public final class Scrubber implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);

    private static final Duration ROUND_PAUSE = Duration.ofSeconds(15);

    /// The average rate. Each file is read at full speed, and the pause follows it.
    private static final long BYTES_PER_SECOND = 4L << 20;

    /// Opening a file costs about as much as verifying this many bytes.
    private static final long FILE_BYTES_MIN = 128L << 10;

    private static final Duration CLOSE_WAIT = Duration.ofSeconds(5);

    private final Supplier<List<StoreVerifier>> stores;
    private final Thread thread =
            Thread.ofPlatform().name("lattice-scrubber").daemon().unstarted(this::run);

    /// The verified bytes for which the thread has yet to pause. Used only by that thread.
    private long unpausedBytes;

    /// Creates the scrubber, without starting it.
    ///
    /// @param stores supplies the verifiers of the groups that are open
    public Scrubber(Supplier<List<StoreVerifier>> stores) {
        this.stores = stores;
    }

    /// Starts the thread.
    ///
    /// @param died is called if the thread fails
    public void start(Consumer<Throwable> died) {
        thread.setUncaughtExceptionHandler((_, e) -> died.accept(e));
        thread.start();
    }

    private void run() {
        try {
            while (true) {
                sleep(ROUND_PAUSE);
                unpausedBytes = 0;
                stores.get().forEach(this::verify);
            }
        } catch (CancellationException e) {
            LOG.debug("the node stops", e);
        }
    }

    private void verify(StoreVerifier store) {
        try {
            store.verifyAll(this::pace);
        } catch (StoreUnavailableException e) {
            LOG.debug("a snapshot is being installed, or the group is closed", e);
        } catch (IOException | UncheckedIOException e) {
            LOG.warn(
                    "a checkpoint was not verified or replaced; the next round tries again. If it repeats, check this node's disk and its free space.",
                    e);
        }
    }

    /// Pauses in whole seconds, so that small files cause no frequent wakeups.
    private void pace(long bytes) {
        unpausedBytes += Math.max(bytes, FILE_BYTES_MIN);
        sleep(Duration.ofSeconds(unpausedBytes / BYTES_PER_SECOND));
        unpausedBytes %= BYTES_PER_SECOND;
    }

    private static void sleep(Duration pause) {
        try {
            Thread.sleep(pause);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException("the verification was interrupted");
        }
    }

    /// Stops the thread, and waits briefly for it to leave RocksDB's native code.
    @Override
    public void close() {
        thread.interrupt();
        try {
            if (thread.isAlive() && !thread.join(CLOSE_WAIT)) {
                LOG.warn(
                        "a file is still being verified while the node stops. No action is needed, but if it repeats, check whether this node's disk is slow.");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
