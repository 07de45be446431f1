package io.lattice.it.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.it.Needs;
import io.lattice.it.cluster.Command;
import io.lattice.it.cluster.Tools;
import io.lattice.statemachine.bbolt.BoltWriter;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// bbolt itself opens what [BoltWriter] writes, checks it, and deletes all records in random order.
@Tag(Needs.GO)
class RealBoltTest {
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final long SEED = Long.getLong("lattice.seed", 1);
    private static final int PAGE_BYTES = 4096;

    @TempDir Path directory;

    /// The sizes of a record.
    private record Sizes(int key, int value) {}

    /// A branch has room for 123 revisions, etcd's keys. A leaf takes two of these records, so a
    /// deletion leaves it too small, and bbolt merges it with a sibling.
    @Test
    void historiesAroundTheSizesThatFillABranch() throws IOException {
        IntStream counts = IntStream.concat(IntStream.range(242, 252), IntStream.range(486, 496));

        assertSound(counts.mapToObj(n -> Collections.nCopies(n, new Sizes(17, 1500))).toList());
    }

    /// A branch has room for four, three, two, one or none of these keys. The counts yield trees
    /// with up to three or four levels of branches.
    @ParameterizedTest
    @ValueSource(ints = {1000, 1300, 2024, 2025, 4064, 4065})
    void everyCountOfLongKeys(int keyBytes) throws IOException {
        Sizes sizes = new Sizes(keyBytes, 700);

        assertSound(IntStream.range(0, 56).mapToObj(n -> Collections.nCopies(n, sizes)).toList());
    }

    /// bbolt doesn't insert keys above 32 KiB, but it reads and deletes them.
    @Test
    void keysOfManyPages() throws IOException {
        assertSound(
                Stream.of(32_768, 100_000)
                        .map(bytes -> Collections.nCopies(9, new Sizes(bytes, 0)))
                        .toList());
    }

    @Test
    void manySmallRecordsAndManyBuckets() throws IOException {
        List<List<Sizes>> buckets = new ArrayList<>(Collections.nCopies(600, List.of()));
        buckets.add(Collections.nCopies(70_000, new Sizes(4, 0)));

        assertSound(buckets);
    }

    @Test
    void randomSizes() throws IOException {
        Random random = new Random(SEED);
        List<List<Sizes>> buckets = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            buckets.add(
                    Stream.generate(() -> new Sizes(4 + randomSize(random), randomSize(random)))
                            .limit(random.nextInt(200))
                            .toList());
        }

        assertSound(buckets);
    }

    private static int randomSize(Random random) {
        return random.nextInt(3 * PAGE_BYTES >> random.nextInt(8));
    }

    private void assertSound(List<List<Sizes>> buckets) throws IOException {
        Path file = directory.resolve("db");
        BoltWriter.Contents contents = writer -> write(buckets, writer);
        try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
            BoltWriter.write(contents, BoltWriter.measure(contents), out);
        }

        Command.Result checked =
                Command.run(
                        LIMIT,
                        List.of(
                                Tools.pinned("boltcheck").toString(),
                                "-seed=" + SEED,
                                file.toString()));

        assertThat(checked.exit()).as("seed %d: %s", SEED, checked.err()).isZero();
        assertThat(checked.out().lines())
                .containsExactlyElementsOf(
                        IntStream.range(0, buckets.size())
                                .mapToObj(i -> "db " + name(i) + " " + buckets.get(i).size())
                                .toList());
    }

    private static void write(List<List<Sizes>> buckets, BoltWriter writer) throws IOException {
        for (int i = 0; i < buckets.size(); i++) {
            writer.bucket(name(i));
            int number = 0;
            for (Sizes sizes : buckets.get(i)) {
                writer.put(
                        ByteBuffer.allocate(sizes.key).putInt(number++).array(),
                        new byte[sizes.value]);
            }
        }
    }

    private static String name(int bucket) {
        return "bucket%04d".formatted(bucket);
    }
}
