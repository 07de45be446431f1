package io.lattice.statemachine.raft;

import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.raft.CheckpointStorage.Checkpoint;
import io.lattice.statemachine.storage.DamagedFileException;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.ManifestFile;
import io.lattice.statemachine.storage.StorageException;
import io.lattice.statemachine.storage.TableFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Verifies the checksums of one running member's database and checkpoints. Damage in the database
/// makes the member damaged. A checkpoint that fails or is missing while the database is intact is
/// replaced.
///
/// Thread-safe. All work runs on the calling thread, and may take long.
public final class StoreVerifier {
    private static final Logger LOG = LoggerFactory.getLogger(StoreVerifier.class);

    private final Supplier<StateStore> store;
    private final CheckpointStorage storage;
    private final Checkpointer checkpointer;
    private final StoreDamage damage;

    StoreVerifier(
            Supplier<StateStore> store,
            CheckpointStorage storage,
            Checkpointer checkpointer,
            StoreDamage damage) {
        this.store = store;
        this.storage = storage;
        this.checkpointer = checkpointer;
        this.damage = damage;
    }

    /// Verifies the database and the newest checkpoint, unless the member is known to be damaged.
    ///
    /// @param verified receives the size of each verified file; it may block, or throw to stop
    /// @throws StoreUnavailableException if the store is closed or replaced meanwhile
    /// @throws IOException if the checkpoints cannot be listed, or a damaged one cannot be replaced
    public void verifyAll(LongConsumer verified) throws IOException {
        if (damage.isFound() || !damage.isIntact(store.get(), verified)) {
            return;
        }
        long expected = checkpointer.checkpointed();
        if (storage.newestIndex() < expected) {
            checkpointer.ensure(store.get(), expected);
        }
        Checkpoint newest = storage.newest().orElse(null);
        if (newest == null) {
            return;
        }
        try {
            verified.accept(ManifestFile.verify(newest.path()));
            for (Path file : FileTrees.list(newest.path())) {
                if (TableFile.isTable(file) && !isInDatabase(file)) {
                    TableFile.verify(file);
                    verified.accept(file.toFile().length());
                }
            }
        } catch (StorageException | UncheckedIOException e) {
            replace(newest, e, verified);
        }
    }

    private boolean isInDatabase(Path table) {
        try {
            return Files.isSameFile(table, storage.database().resolve(table.getFileName()));
        } catch (IOException e) {
            LOG.trace("{} is verified by itself", table, e);
            return false;
        }
    }

    /// Makes a checkpoint for another member, unless one on disk already reaches an entry.
    ///
    /// @throws IOException if this member is damaged, or no checkpoint can be made
    public void prepareSending(long index) throws IOException {
        requireUndamaged();
        checkpointer.ensure(store.get(), index);
    }

    private void requireUndamaged() throws IOException {
        StoreDamage.Found found = damage.found();
        if (found != null) {
            throw new IOException(
                    "this member cannot send a snapshot, because %s is damaged"
                            .formatted(found.cause().file()));
        }
    }

    /// Verifies a checkpoint that is about to be sent to another member.
    ///
    /// @throws IOException if it must not be sent. The next attempt finds its replacement, unless
    ///     the database is damaged too
    public void requireSendable(SnapshotInfo snapshot) throws IOException {
        requireUndamaged();
        Checkpoint checkpoint = storage.checkpointAt(snapshot.getTermIndex());
        try {
            checkpoint.verify();
        } catch (StorageException e) {
            replace(checkpoint, e, _ -> {});
            throw new IOException("the checkpoint " + checkpoint.path() + " is not intact", e);
        }
    }

    private void replace(Checkpoint checkpoint, RuntimeException failure, LongConsumer verified)
            throws IOException {
        StateStore current = store.get();
        // A checkpoint may be deleted while it is verified. Most of its tables are the database's.
        if (storage.has(checkpoint) && damage.isIntact(current, verified)) {
            LOG.warn(
                    "replacing a damaged checkpoint by a copy of the intact database: {} (no data is lost, but check this node's disk and its kernel log)",
                    failure instanceof DamagedFileException found
                            ? found.file()
                            : failure.getMessage());
            checkpointer.replace(current, checkpoint);
        }
    }
}
