package io.lattice.statemachine.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Flipped bits in each kind of file of a real database.
final class DamagedDatabaseTest {
    private static final byte[] KEY = "key".getBytes(UTF_8);
    private static final byte[] VALUE = "a value to be found".getBytes(UTF_8);
    private static final byte[] END = {'z'};

    @TempDir Path directory;
    private final List<StorageException> reported = new ArrayList<>();

    @BeforeEach
    void create() {
        try (RocksStore store = open()) {
            flush(store, KEY);
        }
    }

    private RocksStore open() {
        RocksStore store = RocksStore.open(directory, StoreOptions.SMALLEST);
        store.reportFailuresTo(reported::add);
        return store;
    }

    private static void flush(RocksStore store, byte[] key) {
        WriteBuffer buffer = store.newBuffer();
        buffer.put(Family.CURRENT, key, VALUE);
        store.write(buffer);
        store.flush();
    }

    private static void assertNames(Path file, String what, ThrowingCallable call) {
        assertThatThrownBy(call, what)
                .isInstanceOf(DamagedFileException.class)
                .hasMessageStartingWith(file + " is damaged")
                .hasMessageContaining("docs/replace-a-disk.md");
    }

    @Test
    void aFlipInAnyByteOfATableIsFoundAlthoughItsBlocksAreCached() throws IOException {
        try (RocksStore store = open()) {
            Path table = store.tables().getFirst();
            assertThat(store.get(Family.CURRENT, KEY)).isEqualTo(VALUE);

            for (int at = 0; at < Files.size(table); at++) {
                BitFlips.flip(table, at, at % 8);
                assertNames(table, "byte " + at, () -> store.verify(_ -> {}));
                BitFlips.flip(table, at, at % 8);
            }

            store.verify(_ -> {});
        }
    }

    @Test
    void everyKindOfReadReportsTheDamage() throws IOException {
        Path table = BitFlips.flipIn(directory, ".sst");

        try (RocksStore store = open()) {
            StoreSnapshot snapshot = store.snapshot();
            List<ThrowingCallable> reads =
                    List.of(
                            () -> snapshot.get(Family.CURRENT, KEY),
                            () -> snapshot.start(Family.CURRENT, KEY, 4),
                            () -> snapshot.getAll(Family.CURRENT, List.of(KEY)),
                            () -> {
                                try (Cursor cursor = snapshot.cursor(Family.CURRENT, KEY, END)) {
                                    cursor.valid();
                                }
                            });
            try {
                reads.forEach(read -> assertNames(table, "read " + reads.indexOf(read), read));
            } finally {
                snapshot.release();
            }

            assertThat(reported).hasSameSizeAs(reads);
        }
    }

    @Test
    void aCompactionThatMeetsDamageFailsTheNextWriteWithTheFilesName() throws IOException {
        Path table = BitFlips.flipIn(directory, ".sst");
        RocksStore store = open();
        flush(store, KEY);

        assertNames(table, "compaction", () -> store.reclaim(KEY, END));
        assertNames(table, "write", () -> flush(store, KEY));

        assertThat(reported).hasSize(2);
        store.close();
    }

    @Test
    void aMissingTableIsDamageButAnUnreadableOneIsNot() throws IOException {
        try (RocksStore store = open()) {
            Path table = store.tables().getFirst();

            Files.delete(table);
            assertNames(table, "missing", () -> store.verify(_ -> {}));

            Files.createSymbolicLink(table, table);
            assertThatThrownBy(() -> store.verify(_ -> {}))
                    .isExactlyInstanceOf(StorageException.class)
                    .hasMessageContaining(table.toString());
        }
    }

    @Test
    void aTableThatACompactionDeletesDuringTheVerificationIsNoDamage() {
        try (RocksStore store = open()) {
            flush(store, KEY);
            List<Path> before = store.tables();
            List<Long> verified = new ArrayList<>();

            store.verify(bytes -> {
                verified.add(bytes);
                if (verified.size() == 2) {
                    store.reclaim(KEY, END);
                }
            });

            assertThat(store.tables()).doesNotContainAnyElementsOf(before);
        }
    }

    @Test
    void aFlipInAnyBitOfCurrentOrTheManifestPreventsTheOpening() throws IOException {
        for (String kind : List.of("CURRENT", "MANIFEST")) {
            Path file = BitFlips.largest(directory, kind);
            for (int bit = 0; bit < 8 * Files.size(file); bit++) {
                BitFlips.flip(file, bit / 8, bit % 8);
                assertNames(file, "bit " + bit, () -> ManifestFile.verify(directory));
                BitFlips.flip(file, bit / 8, bit % 8);
            }

            BitFlips.flipIn(directory, kind);
            assertNames(file, kind, this::open);
            BitFlips.flipIn(directory, kind);
        }

        assertOpensWithItsData();
    }

    @Test
    void aManifestOfSeveralBlocksIsVerifiedWhileItIsInUse() throws IOException {
        try (RocksStore store = open()) {
            flush(store, new byte[50_000]);
            store.verify(_ -> {});
            Path manifest = BitFlips.largest(directory, "MANIFEST");

            BitFlips.flip(manifest, 70_000, 0);

            assertNames(manifest, "third block", () -> store.verify(_ -> {}));
        }
    }

    @Test
    void aManifestWhoseLastWriteWasInterruptedIsNoDamage() throws IOException {
        Path manifest = BitFlips.largest(directory, "MANIFEST");
        byte[] whole = Files.readAllBytes(manifest);

        for (int length = 1; length < whole.length; length++) {
            Files.write(manifest, Arrays.copyOf(whole, length));
            assertThat(ManifestFile.verify(directory)).isEqualTo(length);
        }
    }

    @Test
    void anUnreadableCurrentFileDoesNotMakeAnEmptyStore() throws IOException {
        Path current = directory.resolve("CURRENT");
        Files.delete(current);
        Files.createDirectory(current);

        assertThatThrownBy(this::open)
                .isExactlyInstanceOf(StorageException.class)
                .hasMessageContaining(current.toString());
    }

    @Test
    void noOtherFileAffectsTheData() throws IOException {
        for (Path file : FileTrees.list(directory)) {
            if (!file.getFileName().toString().matches("CURRENT|MANIFEST.*|.*\\.sst")
                    && Files.size(file) > 0) {
                BitFlips.flip(file, Files.size(file) / 2, 0);
            }
        }

        assertOpensWithItsData();
    }

    private void assertOpensWithItsData() {
        try (RocksStore store = open()) {
            assertThat(store.get(Family.CURRENT, KEY)).isEqualTo(VALUE);
        }
    }
}
