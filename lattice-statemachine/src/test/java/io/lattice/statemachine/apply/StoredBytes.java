package io.lattice.statemachine.apply;

import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.StoreMetadata;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/// What is in a store, byte by byte. The hashes by which members are compared leave out leases and counters.
public final class StoredBytes {
    private StoredBytes() {}

    /// All keys and values of all column families, once what compactions have freed is gone. The store then takes the next log
    /// entry for an empty one.
    public static List<String> of(StateStore store) {
        awaitCompactions(store);
        LogPosition applied = store.applied();
        // For a view that shows what was freed.
        store.advance(new LogPosition(applied.term(), applied.index() + 1));
        List<String> all = new ArrayList<>();
        try (ReadView view = store.view()) {
            for (Family family : Family.values()) {
                try (Cursor cursor =
                        view.stored().cursor(family, new byte[0], KeyCodec.keyspaceStart(-1))) {
                    while (cursor.valid()) {
                        all.add(family + " " + hex(cursor.key()) + " " + hex(cursor.value()));
                        cursor.next();
                    }
                }
            }
        }
        return all;
    }

    private static void awaitCompactions(StateStore store) {
        try (ReadView view = store.view()) {
            StoreMetadata state = StoreMetadata.load(view.stored());
            for (Keyspace keyspace : state.keyspaces().all()) {
                long compacted = keyspace.compactRevision();
                store.compacted(keyspace.id(), state.sweeps().droppable(keyspace.id(), compacted))
                        .join();
            }
        }
    }

    private static String hex(byte[] bytes) {
        return HexFormat.of().formatHex(bytes);
    }
}
