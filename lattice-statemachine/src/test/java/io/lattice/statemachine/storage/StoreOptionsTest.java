package io.lattice.statemachine.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class StoreOptionsTest {
    /// All sizes are in MiB.
    @ParameterizedTest
    @CsvSource({
        "256, 1, 8, 8, 8",
        "384, 1, 13, 8, 12",
        "1024, 1, 146, 24, 32",
        "2048, 20, 12, 8, 3",
        "16384, 1, 1255, 24, 64",
        "114688, 1, 8935, 64, 448",
        "114688, 20, 446, 55, 22"
    })
    void theCachesFollowTheBudget(
            long budget, int groups, long blocks, long memtables, long records) {
        StoreOptions options = StoreOptions.forHeap((budget << 20) / 4, groups, 1024, 2);

        assertThat(options.blockCacheBytes() >> 20).isEqualTo(blocks);
        assertThat(options.memtableBytes() >> 20).isEqualTo(memtables);
        assertThat(options.recordCacheBytes() >> 20).isEqualTo(records);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 3, 20})
    void groupsThatOpenLaterAtMostDoubleTheCaches(int first) {
        assertThat(
                        IntStream.rangeClosed(1, 1_000)
                                .mapToDouble(open -> 1.0 / StoreOptions.shares(first, open))
                                .sum())
                .isBetween(1.9, 2.0);
        assertThat(StoreOptions.shares(first, first + 1)).isEqualTo(first + 1);
    }

    @Test
    void theManifestFileIsBounded() {
        NativeLibrary.load();
        try (Schema schema = new Schema(StoreOptions.defaults(), 0)) {
            assertThat(schema.database().maxManifestFileSize()).isEqualTo(4 << 20);
        }
    }
}
