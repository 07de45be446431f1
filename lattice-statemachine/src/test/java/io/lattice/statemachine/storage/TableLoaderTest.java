package io.lattice.statemachine.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TableLoaderTest {
    @TempDir Path directory;

    private static byte[] value(int number) {
        byte[] value = new byte[64 << 10];
        new Random(number).nextBytes(value);
        return value;
    }

    private static void load(TableLoader loader, int from, int to) {
        for (int number = from; number < to; number++) {
            loader.put(KeyCodec.lease(1, number), value(number));
        }
        loader.publish();
    }

    /// The counts are less than a batch, exactly one, exactly one table, and several tables.
    @ParameterizedTest
    @ValueSource(ints = {1, 32, 160, 333})
    void publishedKeysAreThereAfterAFlush(int count) {
        try (RocksStore store = RocksStore.open(directory, StoreOptions.defaults());
                TableLoader loader = new TableLoader(store, Family.LEASES)) {
            load(loader, 0, count);
            load(loader, count, count + 1);
            load(loader, count + 1, 2 * count + 1);
            store.flush();
        }

        try (RocksStore store = RocksStore.open(directory, StoreOptions.defaults())) {
            for (int number = 0; number <= 2 * count; number++) {
                assertThat(store.get(Family.LEASES, KeyCodec.lease(1, number)))
                        .isEqualTo(value(number));
            }
        }
        assertThat(directory).isDirectoryNotContaining("glob:**/loading-*");
    }

    @Test
    void aFailureOfTheWritingThreadReachesTheOwner() throws IOException {
        try (RocksStore store = RocksStore.open(directory, StoreOptions.defaults());
                TableLoader loader = new TableLoader(store, Family.LEASES)) {
            Files.createDirectory(directory.resolve("loading-0"));

            assertThatThrownBy(() -> load(loader, 0, 40))
                    .isInstanceOf(StorageException.class)
                    .hasMessageContaining("loading-0");
            assertThatThrownBy(loader::publish).isInstanceOf(StorageException.class);
            assertThat(store.get(Family.LEASES, KeyCodec.lease(1, 39))).isNull();
        }
    }
}
