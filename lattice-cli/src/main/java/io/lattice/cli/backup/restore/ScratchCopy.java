package io.lattice.cli.backup.restore;

import io.lattice.cli.terminal.Progress;
import io.lattice.server.backup.objects.FileFailures;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.backup.KeyspaceSnapshot;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.StoreOptions;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/// A tenant's data in a temporary store, from which it can be read, exported or saved. The history
/// that its compaction frees is gone, so two copies of one point hold the same records.
public final class ScratchCopy implements Closeable {

    private final Scratch scratch;
    private final StateStore store;
    private final ReadView view;
    private final int keyspace;

    /// Creates the store of a copy.
    interface Maker {
        /// Creates the store in a directory that does not exist yet.
        ///
        /// @param snapshot a path for a temporary file
        void make(Path database, Path snapshot) throws IOException;
    }

    private ScratchCopy(Scratch scratch, StateStore store, int keyspace) {
        this.scratch = scratch;
        this.store = store;
        this.keyspace = keyspace;
        store.compacted(keyspace, store.keyspaces().get(keyspace).compactRevision()).join();
        // Only the view of a later entry shows what the compaction has removed.
        store.advance(new LogPosition(store.applied().term(), store.applied().index() + 1));
        this.view = store.view();
    }

    static ScratchCopy make(Path workDirectory, int keyspace, Maker maker) throws IOException {
        Scratch scratch = Scratch.in(workDirectory);
        try {
            Path database = scratch.resolve("db");
            maker.make(database, scratch.resolve("snapshot"));
            return new ScratchCopy(
                    scratch, StateStore.open(database, StoreOptions.defaults()), keyspace);
        } catch (IOException | RuntimeException e) {
            scratch.close();
            FileFailures.throwIfOfDisk(e, "--work-dir", workDirectory);
            throw e;
        }
    }

    /// Returns the data. The view is valid until the copy is closed.
    public ReadView view() {
        return view;
    }

    public int keyspace() {
        return keyspace;
    }

    /// Writes the data as an etcd snapshot to a file that only its owner can read. The file appears
    /// whole or not at all.
    ///
    /// @param carried the documents with which a restored cluster's catalog begins, and the [DataOrigin]
    public void save(Path file, Map<String, String> carried, Progress progress) throws IOException {
        Path unfinished = file.resolveSibling(file.getFileName() + ".part");
        Files.deleteIfExists(unfinished);
        FileTrees.createPrivateFile(unfinished);
        try {
            try (OutputStream out =
                    new BufferedOutputStream(Files.newOutputStream(unfinished), 1 << 20)) {
                // The history is traversed twice.
                progress.begin("writing " + file.getFileName(), 2 * changes());
                new KeyspaceSnapshot(
                                view,
                                keyspace,
                                KeyspaceSnapshot.PORTABLE_VERSION,
                                () -> progress.advance(1))
                        .carrying(carried)
                        .writeFile(out);
            }
            FileTrees.sync(unfinished);
            FileTrees.moveOver(unfinished, file.toAbsolutePath());
        } catch (IOException e) {
            FileFailures.throwIfOfDisk(e, "--output", file);
            throw e;
        } finally {
            Files.deleteIfExists(unfinished);
        }
    }

    /// Returns an estimate of the number of stored changes.
    long changes() {
        return store.estimatedChanges();
    }

    @Override
    public void close() throws IOException {
        view.close();
        store.close();
        scratch.close();
    }
}
