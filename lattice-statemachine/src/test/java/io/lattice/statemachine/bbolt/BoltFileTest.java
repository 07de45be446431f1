package io.lattice.statemachine.bbolt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BoltFileTest {
    private static final int PAGE_BYTES = 4096;

    @TempDir Path folder;

    /// Buckets with records, as text.
    private static final class Contents {
        private final Map<String, Map<String, String>> buckets = new TreeMap<>();

        Contents with(String bucket, Map<String, String> records) {
            buckets.put(bucket, new TreeMap<>(records));
            return this;
        }

        void writeTo(BoltWriter writer) throws IOException {
            for (var bucket : buckets.entrySet()) {
                writer.bucket(bucket.getKey());
                for (var record : bucket.getValue().entrySet()) {
                    writer.put(bytes(record.getKey()), bytes(record.getValue()));
                }
            }
        }

        byte[] file() throws IOException {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            BoltWriter.Layout layout = BoltWriter.measure(this::writeTo);
            BoltWriter.write(this::writeTo, layout, out);
            assertThat(out.size()).isEqualTo((int) layout.bytes());
            return out.toByteArray();
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    private Path file(byte[] content) throws IOException {
        return Files.write(folder.resolve("file.db"), content);
    }

    private static Map<String, Map<String, String>> read(Path path) throws IOException {
        Map<String, Map<String, String>> found = new TreeMap<>();
        try (BoltFile file = BoltFile.open(path)) {
            for (String bucket : file.buckets()) {
                Map<String, String> records = new TreeMap<>();
                file.read(bucket, (key, value) -> records.put(text(key), text(value)));
                found.put(bucket, records);
            }
        }
        return found;
    }

    /// Long keys, of which a branch has room for four, make several levels.
    private static Map<String, String> deep(int records) {
        Map<String, String> made = new TreeMap<>();
        for (int i = 0; i < records; i++) {
            made.put("%0900d".formatted(i), "value " + i);
        }
        return made;
    }

    private static Contents awkward() {
        return new Contents()
                .with("deep", deep(300))
                .with("empty", Map.of())
                .with("large", Map.of("a", "1", "b", "x".repeat(3 * PAGE_BYTES), "c", "", "d", "2"))
                .with("one", Map.of("k", "v"));
    }

    @Test
    void whatIsWrittenIsReadAgain() throws IOException {
        Contents contents = awkward();

        Path path = file(contents.file());

        assertThat(read(path)).isEqualTo(contents.buckets);
    }

    @Test
    void recordsThatJustFitAPageAndThatJustDoNot() throws IOException {
        for (int bytes = PAGE_BYTES - 40; bytes < PAGE_BYTES; bytes++) {
            Contents contents =
                    new Contents().with("b", Map.of("1", "a", "2", "x".repeat(bytes), "3", "b"));

            assertThat(read(file(contents.file()))).isEqualTo(contents.buckets);
        }
    }

    @Test
    void keysHaveToAscend() {
        BoltWriter.Contents wrong =
                writer -> {
                    writer.bucket("b");
                    writer.put(bytes("2"), bytes(""));
                    writer.put(bytes("1"), bytes(""));
                };

        assertThatThrownBy(() -> BoltWriter.measure(wrong))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void contentsThatChangeAreNoticed() throws IOException {
        BoltWriter.Layout measured = BoltWriter.measure(awkward()::writeTo);
        Contents others = awkward().with("deep", deep(400));

        assertThatThrownBy(() ->
                        BoltWriter.write(others::writeTo, measured, new ByteArrayOutputStream()))
                .isInstanceOf(IllegalStateException.class);
    }

    @Test
    void aCutFileIsRefusedWhereverItEnds() throws IOException {
        byte[] whole = new Contents().with("b", deep(30)).file();

        for (int bytes = 0; bytes < whole.length; bytes += 500) {
            Path cut = file(Arrays.copyOf(whole, bytes));

            assertThatThrownBy(() -> read(cut))
                    .isInstanceOf(BoltException.class)
                    .hasMessageContaining(
                            bytes < 80
                                    ? "is not an etcd snapshot"
                                    : "it is cut short: it has " + bytes);
        }
    }

    @Test
    void somethingElseIsNoDatabase() throws IOException {
        Path text = file("hello ".repeat(5_000).getBytes(StandardCharsets.UTF_8));

        assertThatThrownBy(() -> BoltFile.open(text))
                .isInstanceOf(BoltException.class)
                .hasMessageContaining("its 30000 bytes contain no valid bbolt meta page");
    }

    @Test
    void oneMetaPageIsEnough() throws IOException {
        Contents contents = awkward();
        byte[] file = contents.file();
        Arrays.fill(file, 0, PAGE_BYTES, (byte) 0);

        assertThat(read(file(file))).isEqualTo(contents.buckets);
    }

    /// Else some thousand entries that are all of a page could make it thousands of times as large.
    @Test
    void entriesThatOverlapAreDamage() throws IOException {
        byte[] file =
                new Contents()
                        .with("b", Map.of("a", "1".repeat(1_500), "b", "2".repeat(1_500)))
                        .file();
        int page = 3 * PAGE_BYTES;
        int value = PageFormat.HEADER_BYTES + 2 * PageFormat.ELEMENT_BYTES + 1;
        ByteBuffer.wrap(file)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(page + PageFormat.HEADER_BYTES + 12, PAGE_BYTES - value);

        assertThatThrownBy(() -> read(file(file)))
                .isInstanceOf(BoltException.class)
                .hasMessageContaining("the entries of page 3 overlap");
    }

    /// A file may have holes that take no room on the disk.
    @Test
    void aSmallFileThatClaimsALargeValueIsRefusedBeforeItIsRead() throws IOException {
        byte[] file = new Contents().with("b", Map.of("a", "1".repeat(1_500), "b", "2")).file();
        int page = 3 * PAGE_BYTES;
        int pages = 1 << 20;
        ByteBuffer bytes = ByteBuffer.wrap(file).order(ByteOrder.LITTLE_ENDIAN);
        for (int meta = 0; meta < 2; meta++) {
            ByteBuffer whole =
                    bytes.slice(meta * PAGE_BYTES, PAGE_BYTES).order(ByteOrder.LITTLE_ENDIAN);
            whole.putLong(PageFormat.PAGES_AT, pages);
            whole.putLong(PageFormat.CHECKSUM_AT, PageFormat.checksum(whole));
        }
        int second = page + PageFormat.HEADER_BYTES + PageFormat.ELEMENT_BYTES;
        bytes.putInt(page + PageFormat.OVERFLOW_AT, pages - 4).putInt(second + 12, 2_000_000_000);
        Path path = file(file);
        try (RandomAccessFile longer = new RandomAccessFile(path.toFile(), "rw")) {
            longer.setLength((long) pages * PAGE_BYTES);
        }

        assertThatThrownBy(() -> read(path))
                .isInstanceOf(BoltException.class)
                .hasMessageContaining(
                        "has a key or value of 2000000000 bytes, which exceeds the limit of ");
    }

    /// Damage that no check can see, as in a value, may give other records; all else is told as what it is.
    @Test
    void damageOfAnyKindIsReportedOrHarmless() throws IOException {
        byte[] whole = awkward().file();
        long seed = Long.getLong("bolt.seed", 1);
        Random random = new Random(seed);
        int refused = 0;

        for (int round = 0; round < 1_500; round++) {
            byte[] damaged = whole.clone();
            int page = 3 + random.nextInt(whole.length / PAGE_BYTES - 3);
            // Most of the structure is in front.
            int at = page * PAGE_BYTES + random.nextInt(random.nextBoolean() ? 48 : PAGE_BYTES);
            for (int i = random.nextInt(4); i >= 0 && at + i < damaged.length; i--) {
                damaged[at + i] = (byte) random.nextInt();
            }
            Path path = file(damaged);
            try {
                assertThat(read(path)).as("seed %d, round %d", seed, round).isNotEmpty();
            } catch (BoltException e) {
                assertThat(e).hasMessageStartingWith(path + " is damaged: ");
                refused++;
            }
        }

        assertThat(refused).isGreaterThan(400);
    }
}
