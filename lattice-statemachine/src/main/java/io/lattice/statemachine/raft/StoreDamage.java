package io.lattice.statemachine.raft;

import com.google.common.base.Throwables;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.metrics.Count;
import io.lattice.statemachine.storage.DamagedFileException;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Decides what follows from a failure of one member's store, and remembers whether the store is
/// damaged. A damaged member applies entries for as long as it can. After that it is *stalled*: it
/// keeps storing the log and voting, and [StoreRepair] either replaces its store or ends the process.
/// Any other failure of the store ends the process at once. Thread-safe.
///
/// An empty marker file makes the next start verify the whole store before it is used. Its time is
/// that of the detection.
final class StoreDamage {
    private static final Logger LOG = LoggerFactory.getLogger(StoreDamage.class);

    private final Path marker;
    private final RepairRecord record;
    private final ApplyListener listener;
    private final AtomicReference<@Nullable Found> found = new AtomicReference<>();
    private final AtomicReference<@Nullable Stall> stall = new AtomicReference<>();

    /// The first damage that was found.
    ///
    /// @param repeated whether it was found within a day of a repair
    record Found(DamagedFileException cause, boolean repeated) {}

    /// Why entries are no longer applied, and since when.
    record Stall(String what, Throwable cause, long sinceNanos) {}

    StoreDamage(Path marker, RepairRecord record, ApplyListener listener) {
        this.marker = marker;
        this.record = record;
        this.listener = listener;
    }

    @Nullable Found found() {
        return found.get();
    }

    boolean isFound() {
        return found.get() != null;
    }

    @Nullable Stall stall() {
        return stall.get();
    }

    boolean isStalled() {
        return stall.get() != null;
    }

    /// Handles a failed read of the store.
    void report(StorageException failure) {
        if (failure instanceof DamagedFileException damage) {
            note(damage);
        } else if (String.valueOf(failure.getMessage()).contains("Too many open files")) {
            LOG.warn(
                    "cannot read the store, because the process has too many open files. Raise its limit on open files.",
                    failure);
        } else {
            listener.failed("the store can't be read", failure);
        }
    }

    /// Verifies a database, and reports the first failure.
    boolean isIntact(StateStore database, LongConsumer verified) {
        try {
            database.verify(verified);
            return true;
        } catch (StorageException e) {
            report(e);
            return false;
        }
    }

    private void note(DamagedFileException damage) {
        if (isFound()) {
            return;
        }
        boolean repeated = record.isRecentAt(mark());
        if (found.compareAndSet(null, new Found(damage, repeated))) {
            LOG.error(
                    "this member stops leading and serving: {} is damaged ({}). Check this node's disk. The member normally repairs itself, and `lattice status` says whether it does. See LatticeStoreDamaged in docs/troubleshooting.md.",
                    damage.file(),
                    damage.finding());
        }
    }

    /// Creates the marker unless it exists, and returns its time.
    private synchronized Instant mark() {
        try {
            if (FileTrees.exists(marker)) {
                return Files.getLastModifiedTime(marker).toInstant();
            }
            FileTrees.replace(marker, "");
        } catch (IOException e) {
            LOG.warn(
                    "could not mark the store as damaged on disk. After a restart, this member will not know of the damage until it detects it again."
                            + " Check this node's disk and its free space.",
                    e);
        }
        return Instant.now();
    }

    /// Handles a failure after which the store takes no more entries. The member stalls if damage
    /// explains the failure, and otherwise the process ends.
    void fail(String what, Throwable cause) {
        for (Throwable each : Throwables.getCausalChain(cause)) {
            if (each instanceof DamagedFileException damage) {
                note(damage);
                stop(what, cause);
                return;
            }
        }
        listener.failed(what, cause);
    }

    /// Stalls a damaged member. The apply thread may still finish an entry that is already committed.
    void stopForRepair() {
        stop("the store can't be repaired", Objects.requireNonNull(found.get()).cause());
    }

    /// Stalls the member, whether or not it is damaged.
    void stop(String what, Throwable cause) {
        stall.compareAndSet(null, new Stall(what, cause, System.nanoTime()));
    }

    /// Returns whether damage was found, by this process or an earlier one.
    boolean isMarked() throws IOException {
        return isFound() || FileTrees.exists(marker);
    }

    /// Keeps the evidence, before the damaged database is replaced.
    void beginRepair(Path database) {
        Found damage = found.get();
        record.begin(
                damage == null
                        ? new DamagedFileException(
                                database, "an earlier process has logged the finding", null)
                        : damage.cause(),
                database);
    }

    /// Records as a repair that a start has found the database gone, and that the checkpoints and the log replace it.
    synchronized void noteRefilled(Path database) throws IOException {
        record.begin(database + ": it was gone");
        clear(true);
    }

    /// Forgets the damage, because the open database has passed a verification.
    ///
    /// @param replaced whether this process has replaced the database
    synchronized void clear(boolean replaced) throws IOException {
        if (replaced || record.isPending()) {
            record.complete();
            Count.STORE_REPAIRS.increment();
            LOG.warn(
                    "this member has repaired its store, and serves again. Check the disk. The evidence is in {}",
                    record.folder());
        } else {
            LOG.info("the store in {} is no longer damaged", marker.getParent());
        }
        Files.deleteIfExists(marker);
        FileTrees.sync(marker.resolveSibling(""));
        stall.set(null);
        found.set(null);
    }
}
