package io.lattice.statemachine.raft;

import io.lattice.proto.command.CommandBatch;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.keyspace.Keyspaces;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.storage.DamagedFileException;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.StoreOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.util.function.CheckedConsumer;
import org.jspecify.annotations.Nullable;

/// Rebuilds a Raft group's state while Ratis is not running the group, so that the state can seed
/// another cluster. This is how a node is forced to start a cluster of its own. It applies the
/// whole log, including entries that are not known to be committed, to a copy of the state, and
/// resets the copy's position to the start of a fresh log. The copy does not keep the replicated
/// member list. All work runs on the calling thread.
public final class OfflineState {
    private OfflineState() {}

    /// Reads the entries of a Raft log.
    public interface LogReader {
        /// Returns the index of the log's first entry, or -1 if the log is empty.
        long first();

        /// Returns whether some entries may be missing. Nothing after the first gap is applied then.
        boolean isDamaged();

        /// Passes the log's entries to the sink in order.
        void read(Consumer<LogEntryProto> sink) throws IOException;
    }

    /// Applies all entries of a log, including those not known to be committed, and writes the
    /// result to a separate store. That store's applied position is index 0 in term 0: the first
    /// entry of a log, in a term before that of any leader.
    ///
    /// @param directory the directory of the group's state
    /// @param target the directory of the resulting store, which must not exist yet
    /// @param check may refuse the state at the end of the log
    /// @return the position of the last entry that was applied
    /// @throws DamagedFileException if the store is damaged, and its checkpoints and the log cannot replace it
    public static LogPosition copyWhole(
            Path directory,
            StoreOptions options,
            LogReader log,
            Path target,
            CheckedConsumer<ReadView, IOException> check)
            throws IOException {
        LogPosition end;
        Path replayed = target.resolveSibling(target.getFileName() + ".replayed");
        CheckpointStorage storage = new CheckpointStorage(directory);
        try (StateStore store = openIntact(storage, options, log.first()).store()) {
            store.checkpoint(replayed);
        }
        storage.discardNewDatabase();
        // Replay into a copy. The original must stay usable by the former cluster, which may
        // overwrite uncommitted entries.
        try (StateStore store = StateStore.open(replayed, options)) {
            read(log, store, entry -> apply(store, entry));
            try (ReadView view = store.view()) {
                check.accept(view);
            }
            end = store.applied();
            store.checkpoint(target);
        }
        FileTrees.delete(replayed);
        if (end.index() < 0) {
            throw new IOException(
                    "this node has not received any data yet, so there is nothing to force. Run `lattice recover` to find a node that has the data.");
        }
        RestoredState.rewind(target, options, /* keepMembers= */ false);
        return end;
    }

    /// Applies a whole log to a state that is a temporary copy, and passes the result to a reader.
    ///
    /// @param knownIndex an entry that is known to be committed, or -1
    /// @throws DamagedFileException if the store is damaged, and its checkpoints and the log cannot replace it
    public static void replay(
            Path directory, LogReader log, long knownIndex, Consumer<Replayed> reader)
            throws IOException {
        CheckpointStorage storage = new CheckpointStorage(directory);
        Opened opened = openIntact(storage, StoreOptions.defaults(), log.first());
        try (StateStore store = opened.store();
                CommitMark mark = CommitMark.open(storage.commitMark(), Long.MAX_VALUE)) {
            long committedIndex = Math.max(knownIndex, mark == null ? -1 : mark.found());
            Keyspaces[] committed = {store.keyspaces()};
            read(
                    log,
                    store,
                    entry -> {
                        apply(store, entry);
                        // Without a record of what is committed, every entry may be.
                        if (entry.getIndex() <= committedIndex || committedIndex < 0) {
                            committed[0] = store.keyspaces();
                        }
                    });
            try (ReadView view = store.view()) {
                reader.accept(new Replayed(store.applied(), view, committed[0], opened.damage()));
            }
        }
    }

    private static void read(LogReader log, StateStore store, Consumer<LogEntryProto> sink)
            throws IOException {
        log.read(entry -> {
            if (!log.isDamaged() || entry.getIndex() <= store.applied().index() + 1) {
                sink.accept(entry);
            }
        });
    }

    /// The state at the end of a log.
    ///
    /// @param view valid until the reader returns
    /// @param committed the keyspaces after the last entry that is known to be committed
    /// @param damage why the state had to be rebuilt from a checkpoint or from the log; null if the store is intact
    public record Replayed(
            LogPosition end,
            ReadView view,
            Keyspaces committed,
            @Nullable DamagedFileException damage) {}

    private record Opened(StateStore store, @Nullable DamagedFileException damage) {}

    /// Copies a folder, if it exists. The copy has symbolic links to RocksDB's tables, which never change.
    /// It omits the evidence of a repair, which may be unreadable.
    public static void shadow(Path source, Path target) throws IOException {
        FileTrees.createDirectories(target);
        for (Path entry : FileTrees.list(source)) {
            Path copy = target.resolve(entry.getFileName());
            if (entry.endsWith(RepairRecord.PENDING) || entry.endsWith(RepairRecord.COMPLETE)) {
                continue;
            }
            if (FileTrees.isDirectory(entry)) {
                shadow(entry, copy);
            } else if (CheckpointStorage.Checkpoint.isImmutable(entry)) {
                Files.createSymbolicLink(copy, entry.toAbsolutePath());
            } else {
                Files.copy(entry, copy);
            }
        }
    }

    /// Opens a verified state that the log continues. If the database is damaged, that is a new one beside it.
    private static Opened openIntact(
            CheckpointStorage storage, StoreOptions options, long firstEntry) throws IOException {
        try {
            return new Opened(verified(openNewest(storage, options), storage, firstEntry), null);
        } catch (DamagedFileException damage) {
            CheckpointStorage.Checkpoint base =
                    new OwnCheckpoints(storage, firstEntry, damage.file()).newestIntact(_ -> {});
            if (base == null && firstEntry != 0) {
                throw damage;
            }
            return new Opened(StateStore.open(storage.beginNewDatabase(base), options), damage);
        }
    }

    private static StateStore verified(
            StateStore store, CheckpointStorage storage, long firstEntry) {
        try {
            storage.requireContinued(store.applied().index(), firstEntry);
            store.verify(_ -> {});
            return store;
        } catch (RuntimeException e) {
            try (store) {
                throw e;
            }
        }
    }

    private static StateStore openNewest(CheckpointStorage storage, StoreOptions options)
            throws IOException {
        storage.recover();
        Optional<CheckpointStorage.Checkpoint> newest = storage.newest();
        StateStore opened = StateStore.open(storage.database(), options);
        if (newest.isPresent() && newest.get().position().index() > opened.applied().index()) {
            opened.close();
            newest.get().verify();
            storage.replaceDatabase(newest.get());
            opened = StateStore.open(storage.database(), options);
        }
        return opened;
    }

    /// Applies an entry without notifying anybody, unless the store has it already.
    static void apply(StateStore store, LogEntryProto entry) {
        long next = store.applied().index() + 1;
        if (entry.getIndex() < next) {
            return;
        }
        if (entry.getIndex() > next) {
            throw new IllegalStateException(
                    "the log continues with entry %d, but the state ends before entry %d. The data directory may be older than the log, or a log file is missing. Use another node's copy or a backup."
                            .formatted(entry.getIndex(), next));
        }
        LogPosition position = new LogPosition(entry.getTerm(), entry.getIndex());
        if (!entry.hasStateMachineLogEntry()) {
            store.advance(position);
            return;
        }
        try {
            CommandBatch batch = CommandCodec.decode(entry.getStateMachineLogEntry().getLogData());
            var _ = store.apply(position, batch, _ -> false);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
