package io.lattice.statemachine.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.statemachine.count.KeyCounts;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.RecordCache;
import io.lattice.statemachine.storage.RocksStore;
import io.lattice.statemachine.storage.StoreOptions;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class EntryBatchTest {
    @TempDir Path root;

    /// An entry may have thousands of deletions, and each tells of thousands of keys.
    @Test
    void keepsNoMoreChangesThanMemoryMayTake() {
        byte[] key = KeyCodec.keyspaceStart(1);
        try (RocksStore store = RocksStore.open(root, StoreOptions.defaults())) {
            EntryBatch batch =
                    new EntryBatch(
                            store,
                            new HeaderCache(16),
                            new RecordCache(0),
                            new KeyCounts(store),
                            store.newBuffer(),
                            StoreMetadata.load(store),
                            NoLeases.LINKS,
                            SweepLimits.DEFAULT,
                            0);
            batch.keepChanges();
            for (int i = 0; i < EntryBatch.CHANGES_MAX; i++) {
                batch.noteDeletion(2, key);
            }
            assertThat(batch.changes()).hasSize(EntryBatch.CHANGES_MAX);

            batch.note(3, key, RecordCodec.TOMBSTONE, null);

            assertThat(batch.changes()).as("they are looked up").isNull();
        }
    }
}
