package io.lattice.statemachine.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.command.Command;
import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.Proposal;
import io.lattice.statemachine.Seeds;
import io.lattice.statemachine.apply.RandomCommands;
import io.lattice.statemachine.apply.Requests;
import io.lattice.statemachine.apply.StoreDriver;
import io.lattice.statemachine.apply.StoredBytes;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.storage.StoreOptions;
import io.lattice.statemachine.txn.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Replicas that have one log store the same, byte for byte, and give the same answers as one that applies it without a break:
/// whenever they restart, crash or get another's snapshot, whatever memory they have, and if they go on with what the first
/// version of Lattice left. [Seeds] has how to play one again.
final @Tag(Seeds.MODEL) class SchedulesTest {
    private static final int ENTRIES = 50;
    private static final int REPLICAS = 2;

    @TempDir Path root;

    private final List<LogEntryProto> log = new ArrayList<>();
    private final Map<Long, List<List<Outcome>>> outcomes = new HashMap<>();

    static LongStream seeds() {
        return Seeds.ofModel(24);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void allReplicasStoreTheSame(long seed) {
        try {
            play(new Random(seed), seed % 5 == 0);
        } catch (IOException | RuntimeException | AssertionError e) {
            throw new AssertionError("-Dmodel.seed=" + seed + " plays this schedule again", e);
        }
    }

    /// The process ends between two parts of an entry that ticks and begins to delete many keys.
    @Test
    void anEntryIsGoneOnWithAsIfItHadNeverBeenLeft() throws IOException {
        SweepLimits limits = new SweepLimits(2, 1, 1);
        Random random = new Random(0);
        try (Replica steady = open(0, random, limits);
                Replica crashing = open(1, random, limits)) {
            List<Command> puts = new ArrayList<>();
            for (int i = 0; i < 5; i++) {
                puts.add(Requests.command(Requests.put("k" + i, "v")));
            }
            append(batch(puts));
            steady.apply();
            crashing.apply();
            Command tick;
            try (ReadView view = steady.store().view()) {
                tick = RandomCommands.nextTick(view, term());
            }
            append(
                    batch(
                            List.of(
                                    tick,
                                    Requests.command(Requests.delete("k", "l")),
                                    Requests.command(Requests.put("x", "v")))));
            steady.apply();
            crashing.crashWhileApplying(1);
            assertThat(crashing.isUpToDate()).isFalse();
            crashing.apply();

            assertThat(steady.store().isSweeping()).isTrue();
            assertThat(StoredBytes.of(crashing.store())).isEqualTo(StoredBytes.of(steady.store()));
        }
    }

    private static CommandBatch batch(List<Command> commands) {
        return CommandBatch.newBuilder()
                .addProposals(Proposal.newBuilder().setOrigin(1).addAllCommands(commands))
                .build();
    }

    private void play(Random random, boolean fromFirstRelease) throws IOException {
        SweepLimits limits = randomLimits(random);
        RandomCommands commands = new RandomCommands(random, random.nextInt(3) > 0);
        List<Replica> replicas = new ArrayList<>();
        try (Replica steady = open(0, random, limits)) {
            for (int i = 1; i <= REPLICAS; i++) {
                replicas.add(open(i, random, limits));
            }
            if (fromFirstRelease) {
                beginWithFirstRelease(steady, replicas.getFirst());
            }
            for (int end = log.size() + ENTRIES; log.size() < end; ) {
                append(random, steady, commands);
                steady.apply();
                for (Replica replica : replicas) {
                    step(random, replica, replicas);
                }
            }
            if (fromFirstRelease || random.nextBoolean()) {
                // Its store has been swept at another pace.
                finishSweeps(steady);
            }

            List<String> expected = StoredBytes.of(steady.store());
            for (Replica replica : replicas) {
                while (!replica.isUpToDate()) {
                    replica.apply();
                }
                assertThat(StoredBytes.of(replica.store())).isEqualTo(expected);
                assertThat(replica.store().leaseCount()).isEqualTo(steady.store().leaseCount());
            }
        } finally {
            for (Replica replica : replicas) {
                replica.close();
            }
        }
    }

    /// Mostly so that few keys are many: their deletion is written bit by bit, and entries in parts.
    private static SweepLimits randomLimits(Random random) {
        return random.nextInt(5) == 0
                ? SweepLimits.DEFAULT
                : new SweepLimits(
                        1 + random.nextInt(8), 1 + random.nextInt(4), 100 + random.nextInt(1_000));
    }

    private Replica open(int origin, Random random, SweepLimits limits) throws IOException {
        StoreOptions options =
                new StoreOptions(
                        8 << 20,
                        4 << 20,
                        random.nextBoolean() ? 0 : 1 << 20,
                        8 << random.nextInt(8),
                        2,
                        64);
        return new Replica(
                origin, root.resolve("replica-" + origin), options, limits, log, outcomes);
    }

    private void beginWithFirstRelease(Replica steady, Replica heir) throws IOException {
        for (CommandBatch batch : FirstRelease.log()) {
            append(batch);
            steady.apply();
        }
        Path left = root.resolve("left");
        FirstRelease.copyStore(left);
        heir.replaceStore(left);
        assertThat(heir.store().applied().index()).isEqualTo(FirstRelease.STORED);
    }

    private void append(Random random, Replica steady, RandomCommands commands) {
        if (random.nextInt(20) == 0) {
            // Ratis' own entries, as when the members change.
            log.add(entry().build());
            return;
        }
        List<Command> chosen;
        try (ReadView view = steady.store().view()) {
            chosen = commands.next(view, term());
        }
        int cut = random.nextInt(chosen.size() + 1);
        append(
                CommandBatch.newBuilder()
                        .addProposals(proposal(random, chosen.subList(0, cut)))
                        .addProposals(proposal(random, chosen.subList(cut, chosen.size())))
                        .setSyncLater(random.nextBoolean())
                        .build());
    }

    private static Proposal.Builder proposal(Random random, List<Command> commands) {
        return Proposal.newBuilder()
                .setOrigin(1 + random.nextInt(REPLICAS))
                .addAllCommands(commands);
    }

    private void append(CommandBatch batch) {
        log.add(
                entry().setStateMachineLogEntry(
                                StateMachineLogEntryProto.newBuilder()
                                        .setLogData(batch.toByteString()))
                        .build());
    }

    private LogEntryProto.Builder entry() {
        return LogEntryProto.newBuilder().setTerm(term()).setIndex(log.size());
    }

    private long term() {
        return StoreDriver.termOf(log.size());
    }

    private static void step(Random random, Replica replica, List<Replica> others)
            throws IOException {
        switch (random.nextInt(90)) {
            case 0 -> replica.restart();
            case 1, 2, 3, 4 -> replica.crashWhileApplying(random.nextInt(6));
            case 5, 6 -> replica.install(others.get(random.nextInt(others.size())));
            default -> {
                // Some fall behind, and catch up.
                for (int i = random.nextInt(4); i > 0 && !replica.isUpToDate(); i--) {
                    replica.apply();
                }
            }
        }
    }

    private void finishSweeps(Replica steady) {
        boolean sweeping = true;
        while (sweeping) {
            Command tick;
            try (ReadView view = steady.store().view()) {
                tick = RandomCommands.nextTick(view, term());
            }
            append(
                    CommandBatch.newBuilder()
                            .addProposals(Proposal.newBuilder().addCommands(tick))
                            .build());
            steady.apply();
            try (ReadView view = steady.store().view()) {
                sweeping = view.isSweeping();
            }
        }
    }
}
