package io.lattice.statemachine.raft;

import static io.lattice.statemachine.apply.Requests.delete;
import static io.lattice.statemachine.apply.Requests.op;
import static io.lattice.statemachine.apply.Requests.put;
import static io.lattice.statemachine.apply.Requests.success;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lattice.proto.command.Command;
import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.LeaseTick;
import io.lattice.proto.command.Proposal;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.mvcc.StoreMetadata;
import io.lattice.statemachine.storage.RocksStore;
import io.lattice.statemachine.storage.StoreOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.ratis.server.raftlog.RaftLog;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// When what was applied leaves the memory.
class CheckpointerTest {
    private static final StoreOptions OPTIONS =
            new StoreOptions(8 << 20, 64 << 20, 1 << 20, 16, 2, 64);
    private static final int KEYS_PER_TXN = 1_000;

    @TempDir Path root;
    private final List<Throwable> failures = new ArrayList<>();
    private CheckpointStorage storage;
    private StateStore store;
    private Checkpointer checkpointer;
    private long index;

    @BeforeEach
    void open() throws IOException {
        storage = new CheckpointStorage(root);
        storage.discardUnfinished();
        storage.recover();
        store = StateStore.open(storage.database(), OPTIONS);
        checkpointer =
                new Checkpointer(
                        storage,
                        new LogBounds(1_000_000, 0, () -> 1),
                        new Checkpointer.Owner() {
                            @Override
                            public boolean isInForce(StateStore one) {
                                return true;
                            }

                            @Override
                            public RaftLog log() {
                                throw new IllegalStateException("there is no checkpoint");
                            }

                            @Override
                            public Path segments() {
                                return root;
                            }

                            @Override
                            public void failed(Throwable cause) {
                                failures.add(cause);
                            }
                        });
    }

    @AfterEach
    void close() {
        checkpointer.close();
        store.close();
        assertThat(failures).isEmpty();
    }

    @Test
    void aTransactionCountsAsItsOperations() {
        for (int txn = 0; txn < Checkpointer.FLUSH_COMMANDS / KEYS_PER_TXN; txn++) {
            assertThat(durable()).isEqualTo(-1);
            apply(puts(txn));
        }

        await().until(() -> durable() == index);
    }

    @Test
    void theEndOfALongDeletionIsFlushed() {
        for (int txn = 0; txn < 40; txn++) {
            // The checkpointer is not told, because it would flush these.
            store.apply(new LogPosition(1, ++index), batchOf(puts(txn)), _ -> false);
        }
        apply(Command.newBuilder().setKeyspace(1).setDeleteRange(delete("k", "l")));
        assertThat(durable()).isEqualTo(-1);

        while (store.isSweeping()) {
            apply(Command.newBuilder().setLeaseTick(LeaseTick.getDefaultInstance()));
        }

        await().until(() -> durable() == index);
    }

    @Test
    void noOldCheckpointKeepsWhatWasReclaimed() throws IOException {
        for (int round = 0; round < 3; round++) {
            for (int key = 0; key < 100; key++) {
                apply(
                        Command.newBuilder()
                                .setKeyspace(1)
                                .setPut(put("k" + key, "v".repeat(1_000) + round)));
            }
            checkpointer.checkpoint(store);
        }
        Set<String> former = tables(storage.newest().orElseThrow().path());
        apply(Command.newBuilder().setKeyspace(1).setDeleteRange(delete("k", "l")));
        store.flush();
        store.reclaim(1);

        checkpointer.renew(store);

        try (Stream<Path> kept = Files.list(storage.getSnapshotDir().toPath())) {
            assertThat(kept).containsExactly(storage.newest().orElseThrow().path());
        }
        assertThat(tables(storage.newest().orElseThrow().path()))
                .doesNotContainAnyElementsOf(former);
    }

    private static Set<String> tables(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(".sst"))
                    .collect(Collectors.toSet());
        }
    }

    private static Command.Builder puts(int txn) {
        return Command.newBuilder()
                .setKeyspace(1)
                .setTxn(
                        success(
                                IntStream.range(txn * KEYS_PER_TXN, (txn + 1) * KEYS_PER_TXN)
                                        .mapToObj(i -> op(put("k%05d".formatted(i), "")))
                                        .toArray(RequestOp[]::new)));
    }

    private static CommandBatch batchOf(Command.Builder command) {
        return CommandBatch.newBuilder()
                .addProposals(Proposal.newBuilder().addCommands(command))
                .build();
    }

    private void apply(Command.Builder command) {
        CommandBatch batch = batchOf(command);
        LogPosition position = new LogPosition(1, ++index);
        store.apply(position, batch, _ -> false);
        checkpointer.applied(store, position, batch, batch.getSerializedSize());
    }

    /// The last entry that a crash would leave.
    private long durable() {
        try (RocksStore copy = RocksStore.openReadOnly(storage.database(), OPTIONS)) {
            return StoreMetadata.load(copy).index();
        }
    }
}
