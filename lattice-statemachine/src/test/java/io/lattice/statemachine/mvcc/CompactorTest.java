package io.lattice.statemachine.mvcc;

import static io.lattice.statemachine.apply.Requests.command;
import static io.lattice.statemachine.apply.Requests.op;
import static io.lattice.statemachine.apply.Requests.put;
import static io.lattice.statemachine.apply.Requests.success;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.proto.command.Command;
import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.Proposal;
import io.lattice.proto.etcdserverpb.RequestOp;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.RocksStore;
import io.lattice.statemachine.storage.StoreOptions;
import io.lattice.statemachine.storage.WriteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CompactorTest {
    private static final int KEYSPACE = 1;

    @TempDir private Path directory;

    @Test
    void anExceptionThatNobodyForesawIsItsFailureAndEndsTheWaiting() {
        try (RocksStore store = RocksStore.open(directory.resolve("db"), StoreOptions.defaults())) {
            StoreMetadata empty = StoreMetadata.load(store);
            WriteBuffer buffer = store.newBuffer();
            // No event has an empty value: decoding it runs out of the array.
            buffer.put(Family.EVENTS, KeyCodec.event(KEYSPACE, 2, 0), new byte[0]);
            store.write(buffer);

            try (Compactor compactor = new Compactor(store, empty, () -> 0)) {
                CompletableFuture<Void> done = compactor.finished(KEYSPACE, 3);
                compactor.schedule(KEYSPACE, 3);

                assertThatThrownBy(() -> done.get(10, TimeUnit.SECONDS))
                        .isInstanceOf(ExecutionException.class)
                        .hasCauseInstanceOf(IndexOutOfBoundsException.class);
                assertThat(compactor.failure()).isInstanceOf(IndexOutOfBoundsException.class);
            }
        }
    }

    /// A crash in the midst of a revision with more changes than a batch.
    @Test
    void aCompactionThatEndsWithinItsLastRevisionIsResumed() throws Exception {
        int keys = 300;
        RequestOp[] puts = new RequestOp[keys];
        Arrays.setAll(puts, i -> op(put("key" + i, "v")));
        Command all = command(success(puts));
        CommandBatch twice =
                CommandBatch.newBuilder()
                        .addProposals(Proposal.newBuilder().addCommands(all).addCommands(all))
                        .build();
        Path directory = this.directory.resolve("db");
        try (StateStore store = StateStore.open(directory, StoreOptions.defaults())) {
            var _ = store.apply(new LogPosition(1, 0), twice, _ -> false);
        }
        try (RocksStore store = RocksStore.open(directory, StoreOptions.defaults())) {
            StoreMetadata state = StoreMetadata.load(store);
            byte[] last = KeyCodec.event(KEYSPACE, 3, keys - 1);
            byte[] event = Objects.requireNonNull(store.get(Family.EVENTS, last));
            write(store, last, new byte[0]);
            try (Compactor compactor = new Compactor(store, state, () -> 0)) {
                compactor.schedule(KEYSPACE, 3);
                assertThat(compactor.finished(KEYSPACE, 3)).failsWithin(Duration.ofSeconds(10));
            }
            write(store, last, event);

            try (Compactor compactor = new Compactor(store, state, () -> 0)) {
                compactor.schedule(KEYSPACE, 3);
                compactor.finished(KEYSPACE, 3).get(10, TimeUnit.SECONDS);
            }

            for (int sub = 0; sub < keys; sub++) {
                assertThat(store.get(Family.EVENTS, KeyCodec.event(KEYSPACE, 2, sub))).isNull();
            }
        }
    }

    private static void write(RocksStore store, byte[] key, byte[] value) {
        WriteBuffer buffer = store.newBuffer();
        buffer.put(Family.EVENTS, key, value);
        store.write(buffer);
    }
}
