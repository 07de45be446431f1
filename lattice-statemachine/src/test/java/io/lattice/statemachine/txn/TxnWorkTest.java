package io.lattice.statemachine.txn;

import static io.lattice.statemachine.apply.Requests.command;
import static io.lattice.statemachine.apply.Requests.compare;
import static io.lattice.statemachine.apply.Requests.del;
import static io.lattice.statemachine.apply.Requests.delete;
import static io.lattice.statemachine.apply.Requests.key;
import static io.lattice.statemachine.apply.Requests.nested;
import static io.lattice.statemachine.apply.Requests.op;
import static io.lattice.statemachine.apply.Requests.put;
import static io.lattice.statemachine.apply.Requests.range;
import static io.lattice.statemachine.apply.Requests.success;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.proto.etcdserverpb.Compare;
import io.lattice.proto.etcdserverpb.Compare.CompareResult;
import io.lattice.proto.etcdserverpb.Compare.CompareTarget;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.statemachine.Seeds;
import io.lattice.statemachine.apply.StoreDriver;
import io.lattice.statemachine.mvcc.ReadView;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// What transactions cost while they are applied, and how that is estimated.
final @Tag(Seeds.MODEL) class TxnWorkTest {
    private static final int KEYS = 3_000;
    private static final long LIMIT = 10_000;

    @TempDir Path root;

    private StoreDriver driver;

    @BeforeEach
    void open() {
        driver = StoreDriver.create(root);
    }

    @AfterEach
    void close() {
        driver.close();
    }

    static LongStream seeds() {
        return Seeds.ofModel(3);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void comparesInOnePassAgreeWithComparesOfEachKey(long seed) {
        Random random = new Random(seed);
        for (int round = 0; round < 40; round++) {
            driver.apply(command(put(letter(random), letter(random))));
            driver.apply(command(put(letter(random), letter(random))));
            driver.apply(command(delete(letter(random), "")));
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            List<Boolean> expected = new ArrayList<>();
            for (int i = random.nextInt(30); i >= 0; i--) {
                Compare compare = randomCompare(random);
                txn.addSuccess(nested(TxnRequest.newBuilder().addCompare(compare).build()));
                expected.add(holdsForEachKey(compare));
            }

            TxnResponse response = apply(txn.build());

            assertThat(response.getResponsesList())
                    .extracting(each -> each.getResponseTxn().getSucceeded())
                    .isEqualTo(expected);
        }
    }

    private static String letter(Random random) {
        return Character.toString('a' + random.nextInt(20));
    }

    private static Compare randomCompare(Random random) {
        CompareTarget target = CompareTarget.forNumber(random.nextInt(5));
        CompareResult result = CompareResult.forNumber(random.nextInt(4));
        int number = random.nextInt(random.nextBoolean() ? 3 : 100);
        Compare.Builder compare =
                target == CompareTarget.VALUE
                        ? Compare.newBuilder().setTarget(target).setValue(key(letter(random)))
                        : compare("a", target, result, number).toBuilder();
        String from = letter(random);
        String to = Character.toString(from.charAt(0) + random.nextInt(8) - 1);
        return compare.setResult(result)
                .setKey(key(from))
                .setRangeEnd(key(random.nextInt(8) == 0 ? "\0" : to))
                .build();
    }

    private boolean holdsForEachKey(Compare compare) {
        var range = range(compare.getKey().toStringUtf8(), compare.getRangeEnd().toStringUtf8());
        List<KeyValue> found =
                driver.read(query -> query.range(StoreDriver.KEYSPACE, range)).getKvsList();
        TxnRequest.Builder single = TxnRequest.newBuilder();
        for (var each : found.isEmpty() ? List.of(key("missing")) : keysOf(found)) {
            single.addCompare(compare.toBuilder().setKey(each).clearRangeEnd());
        }
        return driver.read(query -> query.readOnlyTxn(StoreDriver.KEYSPACE, single.build()))
                .getSucceeded();
    }

    private static List<ByteString> keysOf(List<KeyValue> found) {
        return found.stream().map(KeyValue::getKey).toList();
    }

    @Test
    void overlappingComparesReadEachKeyOnce() {
        fill();
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = 0; i < 500; i++) {
            txn.addCompare(allExist("k" + i));
        }

        assertThat(estimate(txn.build())).isBetween((long) KEYS, 2L * KEYS);
    }

    @Test
    void aCompareThatFailsAtTheFirstKeyCostsLittle() {
        fill();
        Compare noneExists = allExist("k").toBuilder().setResult(CompareResult.EQUAL).build();

        assertThat(estimate(TxnRequest.newBuilder().addCompare(noneExists).build()))
                .isLessThan(100);
    }

    @Test
    void everyDeletionOfARangeCountsAndTheEstimateStopsAtTheLimit() {
        fill();

        assertThat(estimate(repeated(del("k", "l"), 100))).isBetween(LIMIT + 1, LIMIT + 100);
    }

    @Test
    void storedValuesCountByTheirSize() {
        driver.apply(command(put("large", "x".repeat(1 << 20))));
        Compare value =
                Compare.newBuilder().setKey(key("large")).setTarget(CompareTarget.VALUE).build();
        RequestOp keep = op(put("large", "").toBuilder().setIgnoreValue(true).build());

        assertThat(estimate(repeated(nested(TxnRequest.newBuilder().addCompare(value).build()), 5)))
                .isBetween(5_000L, 6_000L);
        assertThat(estimate(success(keep))).isGreaterThan(LIMIT);
    }

    @Test
    void timeCountsWhereAScanReturnsNothing() {
        long[] elapsed = {0};

        long units = estimate(repeated(op(range("k", "l")), 100), () -> elapsed[0] += 3_000);

        assertThat(units).isEqualTo(12_000);
    }

    @Test
    void aResponseThatScansManyKeysIsLeftToTheScanThreads() {
        fill();
        var first = range("k", "l").toBuilder().setLimit(1);
        TxnRequest sorted =
                success(op(put("a", "")), op(first.clone().setMinModRevision(1).build()));

        assertThat(driver.apply(command(sorted))).isInstanceOf(Outcome.Unanswered.class);
        assertThat(estimate(sorted)).isLessThan(KEYS);
        assertThat(apply(success(op(first.build()))).getResponses(0).getResponseRange().getCount())
                .isEqualTo(KEYS);
    }

    private void fill() {
        driver.apply(IntStream.range(0, KEYS).mapToObj(i -> command(put("k" + i, ""))).toList());
    }

    private static Compare allExist(String from) {
        return compare(from, CompareTarget.VERSION, CompareResult.GREATER, 0).toBuilder()
                .setRangeEnd(key("l"))
                .build();
    }

    private static TxnRequest repeated(RequestOp operation, int times) {
        return TxnRequest.newBuilder().addAllSuccess(Collections.nCopies(times, operation)).build();
    }

    private TxnResponse apply(TxnRequest txn) {
        return (TxnResponse) ((Outcome.Applied) driver.apply(command(txn))).response();
    }

    private long estimate(TxnRequest txn) {
        return estimate(txn, () -> 0);
    }

    private long estimate(TxnRequest txn, LongSupplier elapsedUnits) {
        try (ReadView view = driver.store().view()) {
            return new TxnWork(txn)
                    .estimate(view.keyspace(StoreDriver.KEYSPACE), LIMIT, elapsedUnits);
        }
    }
}
