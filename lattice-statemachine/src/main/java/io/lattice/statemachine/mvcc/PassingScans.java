package io.lattice.statemachine.mvcc;

import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.PassingReader;
import org.jspecify.annotations.Nullable;

/// Reads the keys and the history of one keyspace in a [ReadView], and evicts nothing from RocksDB's
/// block cache. One thread owns it.
public final class PassingScans implements AutoCloseable {
    private final ReadView view;
    private final PassingReader store;
    private final Sweeps sweeps;
    private final int keyspace;

    /// Receives the changes of a scan in revision order.
    @FunctionalInterface
    public interface ChangeSink {
        /// Receives a change with its sub-revision, and returns whether to continue.
        ///
        /// @param written false for a deletion that a sweep has yet to write
        boolean accept(int sub, Change change, boolean written);
    }

    PassingScans(ReadView view, PassingReader store, Sweeps sweeps, int keyspace) {
        this.view = view;
        this.store = store;
        this.sweeps = sweeps;
        this.keyspace = keyspace;
    }

    /// Scans like [KeyReader#scanWithoutValues].
    public void keys(KeyRange range, long revision, KeyReader.Sink sink) {
        long at = VisibleKeys.orLatest(revision, view.revision(keyspace));
        var _ = new VisibleKeys(store, sweeps).scan(range, at, RecordPart.STORED, sink);
    }

    /// Scans the changes from a revision up to the main revision `toMain` (both inclusive).
    ///
    /// @param behind the key of the change before `from`; it matters only if that change was not
    ///     written
    public void changes(Revision from, byte[] behind, long toMain, ChangeSink sink) {
        byte[] lower = KeyCodec.event(keyspace, from.main(), from.sub());
        try (Cursor events =
                store.cursor(Family.EVENTS, lower, KeyCodec.event(keyspace, toMain + 1, 0))) {
            view.scanEvents(
                    events,
                    keyspace,
                    from,
                    behind,
                    toMain,
                    (main, sub, event) ->
                            sink.accept(sub, Change.ofEvent(keyspace, main, event), true),
                    (main, sub, key) -> sink.accept(sub, Change.ofDeletion(main, key), false));
        }
    }

    /// Returns the same record as [ReadView#recordBefore].
    public byte @Nullable [] recordBefore(Change change) {
        return view.recordBefore(store, change);
    }

    /// Returns the main revision of the last deletion of a key that does not exist at a revision.
    /// Returns 0 if there is none, or if a compaction has removed it.
    public long lastDeletion(byte[] key, long revision) {
        byte[] unswept = StoredKeys.at(store, key, revision);
        if (unswept != null) {
            return sweeps.all().get(sweeps.hiding(key, unswept, revision)).getRevision();
        }
        try (Cursor versions =
                store.cursor(
                        Family.VERSIONS,
                        KeyCodec.newestVersionAt(key, revision),
                        KeyCodec.behindVersions(key))) {
            return versions.valid() ? KeyCodec.mainOfVersion(versions.key()) : 0;
        }
    }

    @Override
    public void close() {
        store.close();
    }
}
