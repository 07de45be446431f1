package io.lattice.statemachine.query;

import static io.lattice.statemachine.apply.Requests.command;
import static io.lattice.statemachine.apply.Requests.put;
import static io.lattice.statemachine.apply.Requests.range;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeRequest.SortOrder;
import io.lattice.proto.etcdserverpb.RangeRequest.SortTarget;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.statemachine.Seeds;
import io.lattice.statemachine.apply.StoreDriver;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LongAnswerTest {
    private static final long SEED = Seeds.single();
    private static final int KEYS = 60;
    private static final int WRITES = 400;

    private final Random random = new Random(SEED);

    @TempDir Path root;

    private StoreDriver driver;

    @BeforeEach
    void fill() {
        driver = StoreDriver.create(root);
        for (int i = 0; i < WRITES; i++) {
            String key = "k%02d".formatted(random.nextInt(KEYS));
            driver.apply(
                    random.nextInt(6) == 0
                            ? Command.newBuilder()
                                    .setKeyspace(StoreDriver.KEYSPACE)
                                    .setDeleteRange(
                                            DeleteRangeRequest.newBuilder()
                                                    .setKey(ByteString.copyFromUtf8(key)))
                                    .build()
                            : command(put(key, "v".repeat(random.nextInt(200)) + i % 7)));
        }
    }

    @AfterEach
    void close() {
        driver.close();
    }

    @Test
    void partsMakeTheAnswerThatIsMadeAtOnce() {
        for (int i = 0; i < 500; i++) {
            RangeRequest request = randomRange();
            // Some sorts take many passes.
            long sortBytes = random.nextBoolean() ? 1 << 20 : 2_000;

            RangeResponse expected = driver.read(q -> q.range(StoreDriver.KEYSPACE, request));
            Message answer =
                    driver.read(q ->
                            WholeAnswer.of(
                                    q.longRange(
                                            StoreDriver.KEYSPACE, request, sortBytes, () -> false),
                                    random.nextInt(1, 3_000)));

            assertThat(answer).as("seed %d, %s", SEED, request).isEqualTo(expected);
        }
    }

    @Test
    void partsMakeTheAnswerOfATransaction() {
        for (int i = 0; i < 50; i++) {
            TxnRequest.Builder request = TxnRequest.newBuilder();
            for (int range = random.nextInt(4); range > 0; range--) {
                request.addSuccess(RequestOp.newBuilder().setRequestRange(randomRange()));
            }

            TxnResponse expected =
                    driver.read(q -> q.readOnlyTxn(StoreDriver.KEYSPACE, request.build()));
            Message answer =
                    driver.read(q ->
                            WholeAnswer.of(
                                    q.longTxn(
                                            StoreDriver.KEYSPACE,
                                            request.build(),
                                            1 << 20,
                                            () -> false),
                                    1_000));

            assertThat(answer).as("seed %d", SEED).isEqualTo(expected);
        }
    }

    @Test
    void whatNeedsTooManyPassesIsRefused() {
        RangeRequest request = range("k", "l").toBuilder().setSortTarget(SortTarget.VALUE).build();

        assertThatThrownBy(() ->
                        driver.read(
                                q -> q.longRange(StoreDriver.KEYSPACE, request, 10, () -> false)))
                .isInstanceOf(ResponseTooLargeException.class)
                .hasMessageContaining("Request a smaller range");
    }

    @Test
    void whatIsNotWantedAnyMoreEnds() {
        RangeRequest request = range("k", "l");

        assertThatThrownBy(() ->
                        driver.read(q ->
                                q.longRange(StoreDriver.KEYSPACE, request, 1 << 20, () -> true)))
                .isInstanceOf(ReadStoppedException.class);
    }

    @Test
    void answersWithinABoundOnly() {
        RangeRequest request = range("k", "l");
        long held = 100;

        assertThat(driver.<Boolean>read(q -> q.range(StoreDriver.KEYSPACE, request, held) == null))
                .isTrue();
        assertThat(
                        driver.<Boolean>read(
                                q -> q.range(StoreDriver.KEYSPACE, request, 1 << 20) == null))
                .isFalse();
    }

    private RangeRequest randomRange() {
        int from = random.nextInt(KEYS);
        int to = from + random.nextInt(-2, KEYS);
        RangeRequest.Builder request =
                range("k%02d".formatted(from), "k%02d".formatted(to)).toBuilder()
                        .setSortTarget(SortTarget.forNumber(random.nextInt(5)))
                        .setSortOrder(SortOrder.forNumber(random.nextInt(3)))
                        .setKeysOnly(random.nextInt(4) == 0)
                        .setCountOnly(random.nextInt(20) == 0);
        if (random.nextBoolean()) {
            request.setLimit(random.nextInt(-1, 30));
        }
        if (random.nextInt(3) == 0) {
            request.setRevision(random.nextInt(1, 300));
        }
        if (random.nextInt(4) == 0) {
            request.setMinModRevision(random.nextInt(300));
        }
        if (random.nextInt(4) == 0) {
            request.setMaxCreateRevision(random.nextInt(300));
        }
        if (random.nextInt(10) == 0) {
            request.clearRangeEnd();
        }
        return request.build();
    }
}
