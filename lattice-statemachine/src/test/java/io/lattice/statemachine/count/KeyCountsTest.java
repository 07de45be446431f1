package io.lattice.statemachine.count;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.RocksStore;
import io.lattice.statemachine.storage.StoreOptions;
import io.lattice.statemachine.storage.WriteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Blocks are counted and divided beside writes, and their counts are exact after each.
final class KeyCountsTest {
    private static final StoreOptions OPTIONS =
            new StoreOptions(8 << 20, 8 << 20, 1 << 20, 16, 2, 64);
    private static final byte[] VALUE = new byte[40];
    private static final int KEYS = 40_000;

    @TempDir Path root;

    private final TreeSet<byte[]> model = new TreeSet<>(Arrays::compareUnsigned);

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(ints = {1, 2, 3})
    void countsAreExactWhileTheyAreMade(int seed) {
        Random random = new Random(seed);
        try (RocksStore store = RocksStore.open(root, OPTIONS)) {
            fill(store);
            try (KeyCounts counts = new KeyCounts(store)) {
                counts.start();
                WriteBuffer buffer = store.newBuffer();
                for (int entry = 0; entry < 600; entry++) {
                    change(counts, buffer, random);
                    CountTree tree = counts.newest().tree();
                    if (tree != null) {
                        assertCounts(store, tree, random);
                    }
                }
                awaitRest(counts);

                for (int i = 0; i < 100; i++) {
                    assertCounts(store, tree(counts), random);
                }
                assertThat(counts.failure()).isNull();
            }
        }
    }

    @Test
    void blocksGoWithTheirKeys() {
        try (RocksStore store = RocksStore.open(root, OPTIONS)) {
            fill(store);
            try (KeyCounts counts = new KeyCounts(store)) {
                counts.start();
                awaitRest(counts);
                int before = tree(counts).blocks();

                WriteBuffer buffer = store.newBuffer();
                for (byte[] key : model) {
                    buffer.delete(Family.CURRENT, key);
                    counts.deleted(key);
                }
                counts.write(buffer);

                assertThat(before).isBetween(KEYS / 2 / 128, KEYS / 2 / 64);
                assertThat(tree(counts).blocks()).isEqualTo(1);
            }
        }
    }

    /// Who counts a part of a block reads its records.
    @ParameterizedTest(name = "before the start: {0}")
    @ValueSource(booleans = {true, false})
    void blocksOfLargeRecordsHaveFewKeys(boolean before) {
        byte[] record = new byte[300_000];
        try (RocksStore store = RocksStore.open(root, OPTIONS);
                KeyCounts counts = new KeyCounts(store)) {
            WriteBuffer buffer = store.newBuffer();
            if (!before) {
                counts.start();
                awaitRest(counts);
            }
            for (int i = 0; i < 100; i++) {
                buffer.clear();
                buffer.put(Family.CURRENT, key(i), record);
                counts.created(key(i), record.length);
                counts.write(buffer);
            }
            if (before) {
                counts.start();
            }

            await().until(() -> {
                CountTree tree = counts.newest().tree();
                return tree != null && tree.blocks() >= 4;
            });
            assertThat(tree(counts).count(key(0), key(100), (from, to) -> scan(store, from, to)))
                    .isEqualTo(100);
        }
    }

    /// The keys form three groups. Those of one group differ only after a long prefix.
    @Test
    void blocksBeginAtShortKeysHoweverLongTheirKeysAre() {
        try (RocksStore store = RocksStore.open(root, OPTIONS);
                KeyCounts counts = new KeyCounts(store)) {
            counts.start();
            WriteBuffer buffer = store.newBuffer();
            for (int i = 0; i < 3_000; i++) {
                byte[] key =
                        KeyCodec.current(1, ByteString.copyFromUtf8(i % 3 + "-".repeat(2_000) + i));
                buffer.put(Family.CURRENT, key, VALUE);
                counts.created(key, VALUE.length);
                model.add(key);
            }
            counts.write(buffer);
            awaitRest(counts);

            CountTree tree = tree(counts);
            assertThat(tree.blocks()).isEqualTo(3);
            assertThat(model)
                    .allMatch(key -> tree.block(key).from().length <= CountTree.BOUNDARY_BYTES_MAX);
            assertThat(tree.count(model.first(), model.last(), (from, to) -> scan(store, from, to)))
                    .isEqualTo(2_999);
        }
    }

    /// Every other key, half of them before the counting begins.
    private void fill(RocksStore store) {
        WriteBuffer buffer = store.newBuffer();
        for (int i = 0; i < KEYS; i += 2) {
            buffer.put(Family.CURRENT, key(i), VALUE);
            model.add(key(i));
        }
        store.write(buffer);
    }

    private static CountTree tree(KeyCounts counts) {
        CountTree tree = counts.newest().tree();
        if (tree == null) {
            throw new IllegalStateException("not counted yet");
        }
        return tree;
    }

    private static void awaitRest(KeyCounts counts) {
        await().until(() -> {
            CountTree tree = counts.newest().tree();
            return tree != null && tree.mostInBlock() <= KeyCounts.CROWDED_KEYS;
        });
    }

    /// Creates or deletes neighbours or scattered keys.
    private void change(KeyCounts counts, WriteBuffer buffer, Random random) {
        buffer.clear();
        boolean delete = random.nextInt(5) < 2;
        boolean scattered = random.nextBoolean();
        int first = random.nextInt(KEYS);
        for (int i = random.nextInt(400); i >= 0; i--) {
            byte[] key = key(scattered ? random.nextInt(KEYS) : (first + i) % KEYS);
            if (delete && model.remove(key)) {
                buffer.delete(Family.CURRENT, key);
                counts.deleted(key);
            } else if (!delete && model.add(key)) {
                buffer.put(Family.CURRENT, key, VALUE);
                counts.created(key, 1);
            }
        }
        counts.write(buffer);
    }

    private void assertCounts(RocksStore store, CountTree tree, Random random) {
        byte[] one = key(random.nextInt(KEYS));
        byte[] other = key(random.nextInt(KEYS));
        byte[] lower = Arrays.compareUnsigned(one, other) < 0 ? one : other;
        byte[] upper = lower == one ? other : one;

        assertThat(tree.count(lower, upper, (from, to) -> scan(store, from, to)))
                .isEqualTo(model.subSet(lower, upper).size());
    }

    private static long scan(RocksStore store, byte[] lower, byte[] upper) {
        long keys = 0;
        try (Cursor live = store.cursor(Family.CURRENT, lower, upper)) {
            while (live.valid()) {
                keys++;
                live.next();
            }
        }
        return keys;
    }

    private static byte[] key(int number) {
        return KeyCodec.current(1, ByteString.copyFromUtf8("k%06d".formatted(number)));
    }
}
