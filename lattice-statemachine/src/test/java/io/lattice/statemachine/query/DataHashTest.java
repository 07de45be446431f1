package io.lattice.statemachine.query;

import static io.lattice.statemachine.apply.Requests.command;
import static io.lattice.statemachine.apply.Requests.compact;
import static io.lattice.statemachine.apply.Requests.delete;
import static io.lattice.statemachine.apply.Requests.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.lattice.proto.command.AuthCommand;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.Proposal;
import io.lattice.proto.etcdserverpb.AuthRoleAddRequest;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.storage.DamagedStoreException;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.KeyCodec;
import io.lattice.statemachine.storage.NotInMemoryException;
import io.lattice.statemachine.storage.RocksStore;
import io.lattice.statemachine.storage.StoreOptions;
import io.lattice.statemachine.storage.StoreSnapshot;
import io.lattice.statemachine.storage.WriteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// That a replica with other data has other hashes is what the comparison of members rests on. That equal ones have the same is
/// shown by `SweepModelTest`.
final class DataHashTest {
    private static final int KEYSPACE = 1;
    private static final long REVISION = 7;
    private static final StoreOptions OPTIONS =
            new StoreOptions(8 << 20, 8 << 20, 1 << 20, 16, 2, 64);

    @TempDir Path root;

    private List<Integer> sound;

    @BeforeEach
    void fill() {
        List<Command> commands =
                List.of(
                        command(put("a", "1")),
                        command(put("b", "2")),
                        command(put("a", "3")),
                        command(put("c", "4")),
                        command(delete("b", "")),
                        command(put("c", "5")),
                        compact(4),
                        Command.newBuilder()
                                .setKeyspace(KEYSPACE)
                                .setAuth(
                                        AuthCommand.newBuilder()
                                                .setRoleAdd(
                                                        AuthRoleAddRequest.newBuilder()
                                                                .setName("app")))
                                .build());
        try (StateStore store = StateStore.open(root, OPTIONS)) {
            for (int i = 0; i < commands.size(); i++) {
                CommandBatch batch =
                        CommandBatch.newBuilder()
                                .addProposals(Proposal.newBuilder().addCommands(commands.get(i)))
                                .build();
                var _ = store.apply(new LogPosition(1, i), batch, _ -> false);
            }
            store.compacted(KEYSPACE, 4).join();
        }
        sound = hashes(2);
    }

    @Test
    void partsCoverAllKeysAndChanges() {
        // There are users and roles, two keys live, and the changes 3, 4, 5, 6 and 7 are left.
        assertThat(hashes(1)).hasSize(1 + 2 + 5).doesNotHaveDuplicates();
        assertThat(hashes(2)).hasSize(1 + 1 + 3);
        assertThat(hashes(100)).hasSize(1 + 2);
    }

    @Test
    void aChangedValueOfALiveKeyShows() {
        byte[] key = KeyCodec.current(KEYSPACE, utf8("a"));
        damage((store, buffer) -> flip(store, buffer, Family.CURRENT, key));

        assertThat(hashes(2)).isNotEqualTo(sound);
    }

    @Test
    void aChangedValueInTheHistoryShows() {
        byte[] key = KeyCodec.event(KEYSPACE, 5, 0);
        damage((store, buffer) -> flip(store, buffer, Family.EVENTS, key));

        assertThat(hashes(2)).isNotEqualTo(sound);
    }

    @Test
    void aMissingKeyShows() {
        damage((_, buffer) -> buffer.delete(Family.CURRENT, KeyCodec.current(KEYSPACE, utf8("c"))));

        assertThat(hashes(2)).isNotEqualTo(sound);
    }

    /// It lies in the history only.
    @Test
    void aDamagedLargeValueCannotBeHashed() {
        byte[] key = KeyCodec.current(KEYSPACE, utf8("large"));
        byte[] change = KeyCodec.event(KEYSPACE, REVISION + 1, 0);
        putLarge();
        assertThat(hashes(2, REVISION + 1)).hasSizeGreaterThan(sound.size());

        damage((store, buffer) -> flip(store, buffer, Family.CURRENT, key));
        assertThatThrownBy(() -> hashes(2, REVISION + 1))
                .isInstanceOf(DamagedStoreException.class)
                .hasMessageContaining("has 40000 bytes, expected 40001");

        damage((_, buffer) -> buffer.delete(Family.EVENTS, change));
        assertThatThrownBy(() -> hashes(2, REVISION + 1)).isInstanceOf(DamagedStoreException.class);
    }

    @Test
    void aMissingRoleShows() {
        damage((_, buffer) -> buffer.delete(Family.META, KeyCodec.authRole(KEYSPACE, "app")));

        assertThat(hashes(2)).isNotEqualTo(sound);
    }

    @Test
    void usersAndRolesAreComparedAtOneAuthRevision() {
        try (StateStore store = StateStore.open(root, OPTIONS);
                ReadView view = store.view()) {
            long newest = view.auth(KEYSPACE).revision();

            assertThat(DataHash.of(view, KEYSPACE, 0, new DataPart.Users(newest), false, 1, 1))
                    .isPresent();
            assertThat(DataHash.of(view, KEYSPACE, 0, new DataPart.Users(newest - 1), false, 1, 1))
                    .isEmpty();
        }
    }

    @Test
    void aPartThatHoldsFarMoreThanItShouldIsNotHashed() {
        DataPart changes = new DataPart.Changes(0, REVISION + 1);
        try (StateStore store = StateStore.open(root, OPTIONS);
                ReadView view = store.view()) {
            assertThat(DataHash.of(view, KEYSPACE, REVISION, changes, true, 4, 1 << 20)).isEmpty();
            assertThat(DataHash.of(view, KEYSPACE, REVISION, changes, true, 5, 1 << 20))
                    .isPresent();
        }
    }

    /// It goes on all the time, and would fill the cache with all data and its history.
    @Test
    void hashingLeavesNothingInTheBlockCache() {
        byte[] key = KeyCodec.current(KEYSPACE, utf8("a"));
        byte[] change = KeyCodec.event(KEYSPACE, REVISION, 0);
        byte[] largeValue = KeyCodec.event(KEYSPACE, REVISION + 1, 0);
        putLarge();
        try (StateStore store = StateStore.open(root, OPTIONS);
                ReadView view = store.view()) {
            StoreSnapshot stored = (StoreSnapshot) view.stored();
            DataPart part = DataPart.FIRST;
            while (part != null) {
                part = DataHash.beginning(view, KEYSPACE, REVISION + 1, part, false, 2, 1).rest();
            }

            assertNotInMemory(stored, Family.CURRENT, key);
            assertNotInMemory(stored, Family.EVENTS, change);
            assertNotInMemory(stored, Family.EVENTS, largeValue);
            assertThat(stored.get(Family.CURRENT, key))
                    .isNotNull()
                    .isEqualTo(stored.getInMemory(Family.CURRENT, key));
        }
    }

    private static void assertNotInMemory(StoreSnapshot stored, Family family, byte[] key) {
        assertThatThrownBy(() -> stored.getInMemory(family, key))
                .isInstanceOf(NotInMemoryException.class);
    }

    private void putLarge() {
        try (StateStore store = StateStore.open(root, OPTIONS)) {
            Command large = command(put("large", "v".repeat(40_000)));
            CommandBatch batch =
                    CommandBatch.newBuilder()
                            .addProposals(Proposal.newBuilder().addCommands(large))
                            .build();
            var _ = store.apply(new LogPosition(1, 100), batch, _ -> false);
        }
    }

    private static ByteString utf8(String text) {
        return ByteString.copyFromUtf8(text);
    }

    private static void flip(RocksStore store, WriteBuffer buffer, Family family, byte[] key) {
        byte[] value = Objects.requireNonNull(store.get(family, key)).clone();
        value[value.length - 1] ^= 1;
        buffer.put(family, key, value);
    }

    private void damage(BiConsumer<RocksStore, WriteBuffer> change) {
        try (RocksStore store = RocksStore.open(root, OPTIONS)) {
            WriteBuffer buffer = store.newBuffer();
            change.accept(store, buffer);
            store.write(buffer);
            store.flush();
        }
    }

    private List<Integer> hashes(int records) {
        return hashes(records, REVISION);
    }

    private List<Integer> hashes(int records, long revision) {
        List<Integer> hashes = new ArrayList<>();
        try (StateStore store = StateStore.open(root, OPTIONS);
                ReadView view = store.view()) {
            DataPart part = DataPart.FIRST;
            while (part != null) {
                DataHash.Hashed hashed =
                        DataHash.beginning(view, KEYSPACE, revision, part, true, records, 1 << 20);
                hashes.add(hashed.hash());
                part = hashed.rest();
            }
        }
        return hashes;
    }
}
