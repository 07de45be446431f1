package io.lattice.statemachine.lease;

import static io.lattice.statemachine.lease.LeaseStore.grant;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.CompactionRequest;
import io.lattice.proto.etcdserverpb.DeleteRangeRequest;
import io.lattice.proto.etcdserverpb.DeleteRangeResponse;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.proto.etcdserverpb.TxnRequest;
import io.lattice.proto.etcdserverpb.TxnResponse;
import io.lattice.statemachine.Seeds;
import io.lattice.statemachine.apply.StoreDriver;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Counts of thousands of keys against a plain count of what lived when: whatever changed them, at every revision that can be
/// read, within transactions, while keys of ranges and of revoked leases are being deleted, and after restarts. [Seeds]
/// has how to play one again.
@Tag("faults")
final class CountModelTest {
    private static final int STEPS = 40;
    private static final int KEYS = 8_000;
    private static final int FILLED_MAX = 2_000;
    private static final int[] KEYSPACES = {1, 2, 70_000};
    private static final ByteString TO_THE_END = ByteString.copyFrom(new byte[1]);

    @TempDir Path root;

    private final Map<Integer, Lives> model = new TreeMap<>();
    private Random random = new Random(0);

    static LongStream seeds() {
        return Seeds.ofModel(1);
    }

    /// From which revision to which the keys of a keyspace have lived.
    private static final class Lives {
        private static final long STILL = Long.MAX_VALUE;

        private final List<List<long[]>> all = new ArrayList<>();
        private final Map<Integer, Long> leases = new TreeMap<>();
        private final List<Long> granted = new ArrayList<>();
        private long revision = 1;
        private long compacted = -1;

        Lives() {
            for (int key = 0; key < KEYS; key++) {
                all.add(new ArrayList<>(1));
            }
        }

        boolean lives(int key) {
            return !all.get(key).isEmpty() && all.get(key).getLast()[1] == STILL;
        }

        void put(int key, long at, long lease) {
            if (!lives(key)) {
                all.get(key).add(new long[] {at, STILL});
            }
            leases.put(key, lease);
        }

        int delete(int from, int to, long at) {
            int deleted = 0;
            for (int key = from; key < Math.min(to, KEYS); key++) {
                if (lives(key)) {
                    all.get(key).getLast()[1] = at;
                    leases.remove(key);
                    deleted++;
                }
            }
            return deleted;
        }

        long count(int from, int to, long at) {
            long count = 0;
            for (int key = from; key < Math.min(to, KEYS); key++) {
                for (long[] life : all.get(key)) {
                    count += life[0] <= at && at < life[1] ? 1 : 0;
                }
            }
            return count;
        }
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void countsAreThoseOfThePlainCount(long seed) throws Exception {
        random = new Random(seed);
        for (int keyspace : KEYSPACES) {
            model.put(keyspace, new Lives());
        }

        try (StoreDriver driver = StoreDriver.create(root, randomLimits())) {
            LeaseStore store = new LeaseStore(driver);
            for (int step = 0; step < STEPS; step++) {
                applyEntry(driver, store);
                for (int keyspace : KEYSPACES) {
                    for (int i = 0; i < 3; i++) {
                        checkCount(driver, keyspace);
                    }
                }
                driver.disturb(random, 25);
            }
        }
    }

    /// Deletions that take several entries, and entries that take several parts.
    private SweepLimits randomLimits() {
        return new SweepLimits(
                1 + random.nextInt(200), 20 + random.nextInt(400), 1 << (14 + random.nextInt(10)));
    }

    private void applyEntry(StoreDriver driver, LeaseStore store) {
        List<Command> commands = new ArrayList<>();
        List<Object> expected = new ArrayList<>();
        for (int i = random.nextInt(4); i >= 0; i--) {
            int keyspace = KEYSPACES[random.nextInt(2) * random.nextInt(KEYSPACES.length)];
            Lives lives = model.get(keyspace);
            switch (random.nextInt(12)) {
                case 0, 1 -> commands.add(delete(keyspace, lives, expected));
                case 2 -> compact(keyspace, lives, commands, expected);
                case 3, 4 -> revoke(keyspace, lives, commands, expected);
                case 5 -> commands.add(takenBack(keyspace, lives, expected));
                default -> commands.add(txn(keyspace, lives, commands, expected));
            }
        }
        commands.add(store.tick(0, 1));

        List<Outcome> outcomes = driver.apply(commands);

        for (int i = 0; i < expected.size(); i++) {
            assertThat(essence(outcomes.get(i))).as("command %d", i).isEqualTo(expected.get(i));
        }
    }

    /// Counts, numbers of deleted keys, a refusal, or else the revision.
    private static Object essence(Outcome outcome) {
        return switch (outcome) {
            case Outcome.Unanswered _ -> throw new AssertionError("the answer is small");
            case Outcome.Refused(var refusal) -> refusal;
            case Outcome.Applied(TxnResponse txn, _) ->
                    txn.getResponsesList().stream()
                            .filter(r -> r.hasResponseRange() || r.hasResponseDeleteRange())
                            .map(r ->
                                    r.hasResponseRange()
                                            ? r.getResponseRange().getCount()
                                            : r.getResponseDeleteRange().getDeleted())
                            .toList();
            case Outcome.Applied(DeleteRangeResponse deletion, _) -> deletion.getDeleted();
            case Outcome.Applied(_, long revision) -> revision;
        };
    }

    private Command delete(int keyspace, Lives lives, List<Object> expected) {
        int from = random.nextInt(KEYS);
        int to = from + random.nextInt(random.nextInt(4) == 0 ? KEYS : 500);
        long deleted = lives.delete(from, to, lives.revision + 1);
        lives.revision += deleted > 0 ? 1 : 0;
        expected.add(deleted);
        return Command.newBuilder()
                .setKeyspace(keyspace)
                .setDeleteRange(deletion(from, to))
                .build();
    }

    private static DeleteRangeRequest deletion(int from, int to) {
        return DeleteRangeRequest.newBuilder().setKey(key(from)).setRangeEnd(key(to)).build();
    }

    private void compact(int keyspace, Lives lives, List<Command> commands, List<Object> expected) {
        long at = Math.max(1, lives.revision - random.nextInt(20));
        if (at > lives.compacted) {
            lives.compacted = at;
            expected.add(lives.revision);
            commands.add(
                    Command.newBuilder()
                            .setKeyspace(keyspace)
                            .setCompact(CompactionRequest.newBuilder().setRevision(at))
                            .build());
        }
    }

    private void revoke(int keyspace, Lives lives, List<Command> commands, List<Object> expected) {
        if (lives.granted.isEmpty()) {
            return;
        }
        long lease = lives.granted.remove(random.nextInt(lives.granted.size()));
        List<Integer> attached =
                lives.leases.entrySet().stream()
                        .filter(entry -> entry.getValue() == lease)
                        .map(Map.Entry::getKey)
                        .toList();
        attached.forEach(key -> lives.delete(key, key + 1, lives.revision + 1));
        lives.revision += attached.isEmpty() ? 0 : 1;
        expected.add(lives.revision);
        commands.add(LeaseStore.revoke(keyspace, lease));
    }

    /// Changes many keys, and then finds that it can't be done.
    private Command takenBack(int keyspace, Lives lives, List<Object> expected) {
        int there = random.nextInt(KEYS);
        for (int i = 0; i < 100 && !lives.lives(there); i++) {
            there = random.nextInt(KEYS);
        }
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        txn.addSuccess(RequestOp.newBuilder().setRequestDeleteRange(deletion(there, there + 900)));
        for (int i = 0; i < 300; i++) {
            txn.addSuccess(put(there + 1 + random.nextInt(KEYS), 0));
        }
        txn.addSuccess(
                RequestOp.newBuilder()
                        .setRequestPut(
                                PutRequest.newBuilder().setKey(key(there)).setIgnoreValue(true)));
        expected.add(Refusal.KEY_NOT_FOUND);
        return Command.newBuilder().setKeyspace(keyspace).setTxn(txn).build();
    }

    /// Puts and deletes, and counts in between.
    private Command txn(int keyspace, Lives lives, List<Command> commands, List<Object> expected) {
        long lease = 0;
        if (random.nextInt(3) == 0) {
            lease = 1 + lives.revision * 4 + random.nextInt(4);
            if (!lives.granted.contains(lease)) {
                lives.granted.add(lease);
                commands.add(grant(keyspace, lease, 1_000));
                expected.add(lives.revision);
            }
        }
        long before = lives.revision;
        boolean scattered = random.nextBoolean();
        int first = random.nextInt(KEYS);
        List<Object> counts = new ArrayList<>();
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = random.nextInt(FILLED_MAX); i >= 0; i--) {
            int key = scattered ? random.nextInt(KEYS) : (first + i) % KEYS;
            txn.addSuccess(put(key, lease));
            lives.put(key, before + 1, lease);
            if (random.nextInt(300) == 0) {
                int from = random.nextInt(KEYS);
                int to = from + random.nextInt(300);
                txn.addSuccess(RequestOp.newBuilder().setRequestDeleteRange(deletion(from, to)));
                counts.add((long) lives.delete(from, to, before + 1));
            }
            if (random.nextInt(300) == 0) {
                int from = random.nextInt(KEYS);
                int to = random.nextInt(KEYS);
                long oldest = Math.max(1, lives.compacted);
                long at =
                        random.nextBoolean()
                                ? before + 1
                                : oldest + random.nextLong(before - oldest + 1);
                // With a limit: a response with thousands of keys is built after the entry, and
                // AppliedAnswerTest checks that.
                txn.addSuccess(
                        RequestOp.newBuilder()
                                .setRequestRange(
                                        range(from, to)
                                                .setRevision(at > before ? 0 : at)
                                                .setLimit(1 + random.nextInt(3))
                                                .setCountOnly(random.nextBoolean())));
                counts.add(lives.count(from, to, at));
            }
        }
        lives.revision = before + 1;
        expected.add(counts);
        return Command.newBuilder().setKeyspace(keyspace).setTxn(txn).build();
    }

    private static RequestOp put(int key, long lease) {
        return RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder().setKey(key(key)).setLease(lease))
                .build();
    }

    private void checkCount(StoreDriver driver, int keyspace) {
        Lives lives = model.get(keyspace);
        int from = random.nextInt(4) == 0 ? 0 : random.nextInt(KEYS);
        int to = random.nextInt(3) == 0 ? KEYS : random.nextInt(KEYS);
        long oldest = Math.max(1, lives.compacted);
        long at =
                random.nextInt(3) == 0
                        ? lives.revision
                        : oldest + random.nextLong(lives.revision - oldest + 1);
        RangeRequest.Builder request = range(from, to).setRevision(at);
        if (to == KEYS) {
            request.setRangeEnd(TO_THE_END);
        }
        long expected = lives.count(from, to, at);
        int limit = 1 + random.nextInt(3);

        RangeResponse counted =
                driver.read(q -> q.range(keyspace, request.setCountOnly(true).build()));
        RangeRequest some = request.setCountOnly(false).setLimit(limit).build();
        RangeResponse page = driver.read(q -> q.range(keyspace, some));
        long streamed =
                driver.read(q -> {
                    long count = 0;
                    Iterator<RangeResponse> chunks = q.rangeStream(keyspace, some, 1_000);
                    while (chunks.hasNext()) {
                        count = chunks.next().getCount();
                    }
                    return count;
                });

        assertThat(counted.getCount())
                .as("%d to %d at %d of %d", from, to, at, lives.revision)
                .isEqualTo(expected);
        assertThat(page.getCount()).isEqualTo(expected);
        assertThat(page.getMore()).isEqualTo(expected > limit);
        assertThat(streamed).isEqualTo(expected);
    }

    private static RangeRequest.Builder range(int from, int to) {
        return RangeRequest.newBuilder().setKey(key(from)).setRangeEnd(key(to));
    }

    private static ByteString key(int number) {
        return ByteString.copyFromUtf8("k%06d".formatted(number));
    }
}
