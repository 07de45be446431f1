package io.lattice.statemachine.raft;

import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.apply.StoreUnavailableException;
import io.lattice.statemachine.keyspace.Keyspaces;
import io.lattice.statemachine.raft.CheckpointStorage.Checkpoint;
import io.lattice.statemachine.storage.DamagedFileException;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.StorageException;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Holds the store that one member has open. It opens that store at a start, and replaces it when a
/// snapshot is installed or a repair is complete. Afterwards the newest checkpoint always matches
/// the store's position, because Ratis replays from there.
///
/// Any thread may get the store. One thread at a time opens, replaces or closes it.
final class LiveStore {
    private static final Logger LOG = LoggerFactory.getLogger(LiveStore.class);

    private final CheckpointStorage storage;
    private final Checkpointer checkpointer;
    private final StoreDamage damage;
    private final Supplier<StateStore> opener;
    private volatile @Nullable StateStore store;

    /// The keyspaces (per-tenant state) of the previous store, for use while no store is open.
    private volatile Keyspaces lastKeyspaces = Keyspaces.NONE;

    /// Creates the holder, without a store.
    ///
    /// @param opener opens the live database
    LiveStore(
            CheckpointStorage storage,
            Checkpointer checkpointer,
            StoreDamage damage,
            Supplier<StateStore> opener) {
        this.storage = storage;
        this.checkpointer = checkpointer;
        this.damage = damage;
        this.opener = opener;
    }

    /// Returns the store, or null while none is open.
    @Nullable StateStore find() {
        return store;
    }

    /// Returns the store.
    ///
    /// @throws StoreUnavailableException while none is open
    StateStore get() {
        StateStore current = store;
        if (current == null) {
            throw new StoreUnavailableException("a snapshot is being installed");
        }
        return current;
    }

    /// Returns the newest keyspaces that are known, even while no store is open.
    Keyspaces keyspaces() {
        StateStore current = store;
        return current == null ? lastKeyspaces : current.keyspaces();
    }

    /// Opens the store that the previous process has left.
    ///
    /// @throws DamagedFileException if damage keeps it from being opened, or the log does not continue it
    void open(LogExtent log) throws IOException {
        storage.recover();
        boolean created = FileTrees.list(storage.database()).isEmpty();
        Optional<Checkpoint> newest = storage.newest();
        StateStore opened = opener.get();
        if (newest.isPresent() && newest.get().position().index() > opened.applied().index()) {
            // The previous process did not finish installing this snapshot. The receiver's
            // verification may be long ago.
            LOG.warn(
                    "{} ends before the checkpoint {}, and is replaced by it. Either its files were deleted, or the installation of a snapshot was interrupted."
                            + " The node catches up from there by itself. If files were"
                            + " deleted, find out what did it.",
                    storage.database(),
                    newest.get().path().getFileName());
            opened.close();
            newest.get().verify();
            if (damage.isMarked()) {
                damage.beginRepair(storage.database());
            }
            storage.replaceDatabase(newest.get());
            opened = opener.get();
        }
        store = opened;
        storage.requireContinued(opened.applied().index(), log.first());
        if (created) {
            // A power cut must not look like a deletion.
            FileTrees.sync(storage.database().resolveSibling(""));
        }
        boolean intactAgain = damage.isMarked() && damage.isIntact(opened, _ -> {});
        matchCheckpoint(opened, intactAgain);
        if (intactAgain) {
            damage.clear(false);
        } else if (created && log.committed() >= 0 && !damage.isFound()) {
            damage.noteRefilled(storage.database());
        }
    }

    /// Replaces the store. No checkpoint may be made meanwhile.
    ///
    /// @param rebuilt true to use the database that [StoreRepair] has built, and false to use the
    ///     snapshot that Ratis has moved into place
    void replace(boolean rebuilt) throws IOException {
        close();
        boolean damaged = damage.isFound();
        if (damaged) {
            damage.beginRepair(storage.database());
        }
        if (rebuilt) {
            storage.adoptNewDatabase();
        } else {
            storage.recover();
            storage.replaceDatabase(
                    storage.newest().orElseThrow(() -> new IOException("the snapshot is gone")));
        }
        StateStore opened = opener.get();
        store = opened;
        matchCheckpoint(opened, rebuilt);
        if (damaged) {
            damage.clear(true);
        }
    }

    /// Makes a checkpoint unless the newest one has the store's position.
    ///
    /// @param distrusted whether the present checkpoints may share files with a damaged database
    private void matchCheckpoint(StateStore opened, boolean distrusted) throws IOException {
        if (opened.applied().index() < 0) {
            return;
        }
        if (distrusted) {
            checkpointer.supersedeAll(opened);
        } else if (storage.newestIndex() < opened.applied().index()) {
            checkpointer.checkpoint(opened);
        }
    }

    /// Closes the store, if one is open.
    void close() {
        StateStore old = store;
        if (old == null) {
            return;
        }
        lastKeyspaces = old.keyspaces();
        store = null;
        try {
            old.close();
        } catch (StorageException e) {
            if (!damage.isFound() && !(e instanceof DamagedFileException)) {
                throw e;
            }
            // The store has reported the damage, and the log has what was not flushed.
            LOG.debug("a damaged store was closed without a flush", e);
        }
    }
}
