package io.lattice.statemachine.query;

import static io.lattice.statemachine.apply.Requests.command;
import static io.lattice.statemachine.apply.Requests.op;
import static io.lattice.statemachine.apply.Requests.put;
import static io.lattice.statemachine.apply.Requests.range;
import static io.lattice.statemachine.apply.Requests.success;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Message;
import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.RangeRequest.SortOrder;
import io.lattice.statemachine.apply.ModelRequests;
import io.lattice.statemachine.apply.StoreDriver;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import io.lattice.statemachine.txn.RefusalException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// What is answered later is what applying answers at once, whatever has happened since.
final class AppliedAnswerTest {
    private static final int STEPS = 300;
    private static final int LATER_MAX = 10;

    @TempDir Path root;

    private int compared;

    static LongStream seeds() {
        Long single = Long.getLong("answer.seed");
        return single != null ? LongStream.of(single) : LongStream.range(0, 10);
    }

    /// @param before revision before it
    /// @param answer that applying gave
    /// @param compacted revision right after it
    private record Write(Command command, long before, Message answer, long compacted) {}

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void anAnswerThatIsMadeLaterIsTheSame(long seed) {
        Random random = new Random(seed);
        ModelRequests requests = new ModelRequests(random);
        SweepLimits limits = new SweepLimits(1 + random.nextInt(6), 1 + random.nextInt(3), 1 << 20);
        List<Write> writes = new ArrayList<>();
        try (StoreDriver driver = StoreDriver.create(root.resolve("store"), limits)) {
            for (int step = 0; step < STEPS; step++) {
                long before = revision(driver);
                Command command = requests.command(StoreDriver.KEYSPACE, before);
                Outcome outcome = driver.apply(command);
                if (outcome instanceof Outcome.Applied(var answer, _) && !command.hasCompact()) {
                    writes.add(new Write(command, before, answer, compacted(driver)));
                }
                for (int age = random.nextInt(3);
                        age < LATER_MAX && age < writes.size();
                        age += 4) {
                    check(driver, writes.get(writes.size() - 1 - age), random);
                }
            }
        }
        assertThat(compared).isGreaterThan(STEPS / 2);
    }

    @Test
    void whoAskedForTooMuchLearnsThatItsWriteWasApplied() {
        Command command =
                command(
                        success(
                                op(put("b", "2")),
                                op(
                                        range("a", "c").toBuilder()
                                                .setSortOrder(SortOrder.DESCEND)
                                                .build())));
        try (StoreDriver driver = StoreDriver.create(root.resolve("store"))) {
            driver.apply(command(put("a", "1")));
            long before = revision(driver);
            driver.apply(command);

            assertThatThrownBy(() ->
                            driver.read(query ->
                                    query.applied(
                                            StoreDriver.KEYSPACE, command, before, 1, () -> false)))
                    .isInstanceOf(ResponseTooLargeException.class)
                    .hasMessageStartingWith("lattice: the request was applied, but ")
                    .hasMessageContaining("sorting this range needs");
        }
    }

    private static long revision(StoreDriver driver) {
        try (var view = driver.store().view()) {
            return view.revision(StoreDriver.KEYSPACE);
        }
    }

    private static long compacted(StoreDriver driver) {
        try (var view = driver.store().view()) {
            return view.compactRevision(StoreDriver.KEYSPACE);
        }
    }

    private void check(StoreDriver driver, Write write, Random random) {
        try {
            driver.read(query -> {
                LongAnswer answer =
                        query.applied(
                                StoreDriver.KEYSPACE,
                                write.command,
                                write.before,
                                1 << 20,
                                () -> false);
                long bytes = answer.bytes();
                assertThat(WholeAnswer.of(answer, random.nextInt(1, 60)))
                        .as("%s after %d", write.command, write.before)
                        .isEqualTo(write.answer);
                assertThat(bytes).isEqualTo(write.answer.getSerializedSize());
                return bytes;
            });
            compared++;
        } catch (RefusalException e) {
            assertThat(e.refusal()).isEqualTo(Refusal.ANSWER_LOST);
            assertThat(compacted(driver)).isGreaterThan(write.compacted);
        }
    }
}
