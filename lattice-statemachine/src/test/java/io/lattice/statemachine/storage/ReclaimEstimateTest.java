package io.lattice.statemachine.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Ints;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReclaimEstimateTest {
    private static final int RECORDS = 1_000;
    private static final int VALUE_BYTES = 10_000;
    private static final byte[] LOWER = Ints.toByteArray(0);
    private static final byte[] UPPER = Ints.toByteArray(RECORDS);

    @TempDir Path directory;

    @Test
    void garbageCountsOnlyWhileThereIsRoomForIt() {
        try (RocksStore store = RocksStore.open(directory, StoreOptions.defaults())) {
            Random random = new Random(1);
            WriteBuffer puts = store.newBuffer();
            for (int i = 0; i < RECORDS; i++) {
                byte[] value = new byte[VALUE_BYTES];
                random.nextBytes(value);
                puts.put(Family.EVENTS, Ints.toByteArray(i), value);
            }
            store.write(puts);
            store.flush();
            long all = (long) RECORDS * VALUE_BYTES;
            assertThat(ReclaimEstimate.bytes(store, LOWER, UPPER, all / 2)).isGreaterThan(all);

            WriteBuffer deletions = store.newBuffer();
            for (int i = RECORDS / 10; i < RECORDS; i++) {
                deletions.delete(Family.EVENTS, Ints.toByteArray(i));
            }
            store.write(deletions);

            assertThat(ReclaimEstimate.bytes(store, LOWER, UPPER, Long.MAX_VALUE))
                    .isGreaterThan(all);
            assertThat(ReclaimEstimate.bytes(store, LOWER, UPPER, all / 2))
                    .isBetween(all / 10, all / 2);
        }
    }

    @Test
    void theRefusalNamesTheWorkAndTheDisk() {
        assertThatThrownBy(() -> DiskRoom.reserve(directory, 1L << 60, "the work"))
                .hasMessageContaining("the work needs", directory.toString(), "Free some space");
    }
}
