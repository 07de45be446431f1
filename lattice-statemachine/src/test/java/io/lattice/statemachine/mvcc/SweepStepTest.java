package io.lattice.statemachine.mvcc;

import static io.lattice.statemachine.apply.Requests.command;
import static io.lattice.statemachine.apply.Requests.delete;
import static io.lattice.statemachine.apply.Requests.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.Proposal;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.apply.Requests;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.count.KeyCounts;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.RecordCache;
import io.lattice.statemachine.storage.RocksStore;
import io.lattice.statemachine.storage.StoreOptions;
import io.lattice.statemachine.storage.StoreReader;
import io.lattice.statemachine.storage.WriteBuffer;
import io.lattice.statemachine.watch.WatchHub;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SweepStepTest {
    private static final int KEYSPACE = 1;

    @TempDir Path root;

    private int entries;

    /// Notes up to where records are looked at.
    private record Watched(StoreReader store, List<byte[]> ends) implements StoreReader {
        @Override
        public byte @Nullable [] get(Family family, byte[] key) {
            return store.get(family, key);
        }

        @Override
        public byte @Nullable [] start(Family family, byte[] key, int bytes) {
            return store.start(family, key, bytes);
        }

        @Override
        public Cursor cursor(Family family, byte[] lower, byte[] upper) {
            if (family == Family.CURRENT) {
                ends.add(upper);
            }
            return store.cursor(family, lower, upper);
        }

        @Override
        public Cursor passingCursor(Family family, byte[] lower, byte[] upper) {
            throw new IllegalStateException("a step passes over little");
        }
    }

    private void apply(StateStore store, List<PutRequest> puts) {
        Proposal.Builder proposal = Proposal.newBuilder();
        puts.forEach(put -> proposal.addCommands(command(put)));
        apply(store, proposal);
    }

    private void apply(StateStore store, Proposal.Builder proposal) {
        var _ =
                store.apply(
                        new LogPosition(1, entries++),
                        CommandBatch.newBuilder().addProposals(proposal).build(),
                        _ -> false);
    }

    private static List<PutRequest> puts(String prefix, int count) {
        List<PutRequest> puts = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            puts.add(put(prefix + "%03d".formatted(i), "v"));
        }
        return puts;
    }

    /// Whoever deletes all and puts as much again has them in one piece, between what is still to be deleted.
    @Test
    void passesOverFewOfTheKeysThatWerePutSince() {
        try (StateStore store =
                StateStore.open(
                        root, StoreOptions.defaults(), new WatchHub(), new SweepLimits(2, 1))) {
            apply(store, puts("a", 1));
            apply(store, puts("z", 2));
            apply(store, Proposal.newBuilder().addCommands(command(delete("a", "zz"))));
            apply(store, puts("m", 100));
        }
        try (RocksStore store = RocksStore.open(root, StoreOptions.defaults())) {
            StoreMetadata state = StoreMetadata.load(store);
            assertThat(state.sweeps().isEmpty()).isFalse();
            List<byte[]> ends = new ArrayList<>();
            SweepStep step =
                    new SweepStep(
                            new Watched(store, ends),
                            store.newBuffer(),
                            new HeaderCache(16),
                            new RecordCache(0),
                            new KeyCounts(store),
                            NoLeases.LINKS);

            Sweeps after = step.write(state.sweeps(), state, 2, entries);

            assertThat(after.all().getFirst().getDeleted()).isEqualTo(1);
            assertThat(ends).hasSize(1);
            byte[] far = KeyCodec.current(KEYSPACE, Requests.key("m010"));
            assertThat(Arrays.compareUnsigned(ends.getFirst(), far)).isNegative();
        }
    }

    /// The compactor finds an older put by the event of the one after it.
    @Test
    void leavesNothingOfKeysWhoseDeletionIsCompacted() {
        try (StateStore store =
                StateStore.open(
                        root, StoreOptions.defaults(), new WatchHub(), new SweepLimits(2, 1))) {
            apply(store, puts("a", 3));
            apply(store, puts("a", 2));
            apply(store, Proposal.newBuilder().addCommands(command(delete("a", "b"))));
        }
        try (RocksStore store = RocksStore.open(root, StoreOptions.defaults())) {
            long behindDeletion = StoreMetadata.load(store).keyspace(KEYSPACE).revision() + 1;
            WriteBuffer buffer = store.newBuffer();
            byte[] compacted = ByteBuffer.allocate(Long.BYTES).putLong(behindDeletion).array();
            buffer.put(Family.META, KeyCodec.compactRevision(KEYSPACE), compacted);
            store.write(buffer);
            StoreMetadata state = StoreMetadata.load(store);
            buffer.clear();
            SweepStep step =
                    new SweepStep(
                            store,
                            buffer,
                            new HeaderCache(16),
                            new RecordCache(0),
                            new KeyCounts(store),
                            NoLeases.LINKS);

            Sweeps after = step.write(state.sweeps(), state, 10, entries);
            store.write(buffer);
            try (Compactor compactor = new Compactor(store, state.withSweeps(after), () -> 0)) {
                compactor.finished(KEYSPACE, behindDeletion).join();
            }

            assertThat(after.isEmpty()).isTrue();
            for (Family family : List.of(Family.CURRENT, Family.EVENTS, Family.VERSIONS)) {
                try (Cursor all =
                        store.cursor(
                                family,
                                KeyCodec.keyspaceStart(KEYSPACE),
                                KeyCodec.keyspaceEnd(KEYSPACE))) {
                    assertThat(all.valid()).as("%s has something", family).isFalse();
                }
            }
        }
    }
}
