package io.lattice.statemachine.mvcc;

import static io.lattice.statemachine.apply.Requests.command;
import static io.lattice.statemachine.apply.Requests.delete;
import static io.lattice.statemachine.apply.Requests.put;
import static io.lattice.statemachine.apply.Requests.range;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.statemachine.apply.StoreDriver;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.StoreReader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LiveRecordsTest {
    private static final int KEYSPACE = StoreDriver.KEYSPACE;
    private static final String SMALL = "v".repeat(LiveRecords.OUT_OF_LINE_BYTES - 1);
    private static final String LARGE = "v".repeat(LiveRecords.OUT_OF_LINE_BYTES);

    @TempDir Path root;

    @Test
    void aLargeValueLiesInItsChangeOnlyAndIsFoundThere() {
        try (StoreDriver driver = StoreDriver.create(root)) {
            driver.apply(command(put("small", SMALL)));
            assertThat(format(driver)).isEqualTo(1);

            driver.apply(command(put("large", LARGE)));

            assertThat(stored(driver, "small")).hasSize(RecordCodec.HEADER_BYTES + SMALL.length());
            assertThat(stored(driver, "large")).hasSize(RecordCodec.HEADER_BYTES + Integer.BYTES);
            for (String key : new String[] {"small", "large"}) {
                KeyValue found = driver.read(query -> query.range(KEYSPACE, range(key))).getKvs(0);
                assertThat(found.getVersion()).isOne();
                assertThat(found.getValue().toStringUtf8())
                        .isEqualTo(key.equals("small") ? SMALL : LARGE);
            }
        }
    }

    @Test
    void aRangeGivesEachKeyItsOwnValueAcrossBatches() {
        try (StoreDriver driver = StoreDriver.create(root)) {
            // The keys are written in another order than they are read in.
            Map<String, String> expected = new TreeMap<>();
            List<Command> puts = new ArrayList<>();
            for (int i = 0; i < 1_200; i++) {
                String key = "k" + Integer.reverse(i);
                expected.put(key, i % 3 == 0 ? key : key + LARGE);
                puts.add(command(put(key, expected.get(key))));
            }
            driver.apply(puts);

            RangeResponse found = driver.read(query -> query.range(KEYSPACE, range("k", "l")));

            assertThat(found.getKvsList())
                    .extracting(kv -> kv.getValue().toStringUtf8())
                    .containsExactlyElementsOf(expected.values());
        }
    }

    /// An earlier version would answer with an empty value.
    @Test
    void earlierVersionsRefuseAStoreThatHasHadOne() {
        try (StoreDriver driver = StoreDriver.create(root)) {
            driver.apply(command(put("large", LARGE)));
            assertThat(format(driver)).isEqualTo(3);

            driver.restart();
            driver.apply(command(delete("\0", "\0")));
            while (driver.isSweeping()) {
                driver.step();
            }

            assertThat(format(driver)).isEqualTo(3);
        }
    }

    private static byte[] stored(StoreDriver driver, String key) {
        return read(
                driver, Family.CURRENT, KeyCodec.current(KEYSPACE, ByteString.copyFromUtf8(key)));
    }

    private static int format(StoreDriver driver) {
        return KeyCodec.getInt(read(driver, Family.META, KeyCodec.formatVersion()), 0);
    }

    private static byte[] read(StoreDriver driver, Family family, byte[] key) {
        try (ReadView view = driver.store().view()) {
            StoreReader store = view.stored();
            byte[] found = store.get(family, key);
            assertThat(found).isNotNull();
            return found;
        }
    }
}
