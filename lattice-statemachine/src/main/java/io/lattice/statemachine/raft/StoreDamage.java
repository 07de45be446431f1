package io.lattice.statemachine.raft;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
import io.lattice.statemachine.storage.DamagedFileException;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Decides what follows from a failure of one member's store, and remembers whether the store is
/// damaged. Damage leaves the process running for as long as it can apply entries. Any other
/// failure of a read ends it. Thread-safe.
///
/// An empty marker file makes the next start verify the whole store before it is used.
final class StoreDamage {
    private static final Logger LOG = LoggerFactory.getLogger(StoreDamage.class);

    /// How long a process that damage forces to exit keeps running. It sends a few health reports
    /// in that time, from which the other members learn the reason.
    private static final Duration EXIT_DELAY = Duration.ofSeconds(1);

    private final Path marker;
    private final ApplyListener listener;
    private final AtomicReference<@Nullable Path> file = new AtomicReference<>();

    /// Whether the exit has been delayed. Guarded by this.
    private boolean delayed;

    StoreDamage(Path marker, ApplyListener listener) {
        this.marker = marker;
        this.listener = listener;
    }

    /// Returns the first damaged file that was found, or null.
    @Nullable Path file() {
        return file.get();
    }

    /// Handles a failed read of the store.
    void report(StorageException failure) {
        if (failure instanceof DamagedFileException damage) {
            record(damage);
        } else if (String.valueOf(failure.getMessage()).contains("Too many open files")) {
            LOG.warn("the store cannot be read for lack of file descriptors", failure);
        } else {
            listener.failed("the store can't be read", failure);
        }
    }

    private void record(DamagedFileException damage) {
        if (!file.compareAndSet(null, damage.file())) {
            return;
        }
        try {
            FileTrees.replace(marker, "");
        } catch (IOException e) {
            LOG.warn("after a restart, the damage has to be found again", e);
        }
        LOG.error("this member stops leading and serving: {}", damage.getMessage());
    }

    /// Ends the process after a failure. If damage has caused it, the message names the file and
    /// the repair.
    void fail(String what, Throwable cause) {
        for (Throwable each : Throwables.getCausalChain(cause)) {
            if (each instanceof DamagedFileException damage) {
                record(damage);
                delayExit();
                listener.failed(what + ": " + damage.getMessage(), cause);
                return;
            }
        }
        listener.failed(what, cause);
    }

    private synchronized void delayExit() {
        if (!delayed) {
            delayed = true;
            Uninterruptibles.sleepUninterruptibly(EXIT_DELAY);
        }
    }

    /// Returns whether damage was found, by this process or an earlier one.
    boolean isMarked() {
        return file() != null || FileTrees.existsUnchecked(marker);
    }

    /// Forgets the damage, because the whole store has passed a verification.
    void clear() throws IOException {
        Files.deleteIfExists(marker);
        file.set(null);
        LOG.info("the store in {} is no longer damaged", marker.getParent());
    }
}
