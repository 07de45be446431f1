package io.lattice.statemachine.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.lattice.proto.authpb.Role;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.mvccpb.KeyValue;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.bbolt.BoltException;
import io.lattice.statemachine.bbolt.BoltWriter;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.mvcc.HistoryWriter;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.query.QueryExecutor;
import io.lattice.statemachine.storage.RocksStore;
import io.lattice.statemachine.storage.StoreOptions;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Loading a snapshot while it arrives.
class StreamedRestoreTest {
    private static final int KEYSPACE = 1;

    @TempDir Path root;
    private int downloads;
    private boolean valuesWereInTheFile;

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 700})
    void theHistoryIsReadOnceAndNeverReachesTheTemporaryFile(int keys) throws IOException {
        assertThat(restore(snapshot(keys))).isEqualTo(records(keys));
        assertThat(downloads).isEqualTo(1);
        assertThat(valuesWereInTheFile).isFalse();
        assertThat(root.resolve("temporary")).doesNotExist();
    }

    @ParameterizedTest
    @CsvSource({"0, 1, false", "9, 1, false", "9, 100, false", "9, 1, true"})
    void aRoleThatLooksLikeADeletionStaysARole(int keys, long revision, boolean withAnother)
            throws IOException {
        byte[] name = EtcdSchema.revision(new Revision(revision, 0), true);

        assertThat(
                        restore(
                                withAnother
                                        ? snapshot(keys, name, new byte[] {'z'})
                                        : snapshot(keys, name)))
                .isEqualTo(records(keys));

        assertThat(downloads).isEqualTo(2);
        try (StateStore store = StateStore.open(root.resolve("store"), StoreOptions.defaults());
                ReadView view = store.view()) {
            assertThat(view.auth(KEYSPACE).roles()).contains(role(name));
            List<Revision> changes = new ArrayList<>();
            view.passChanges(KEYSPACE, 0, 1_000, (at, _, _) -> changes.add(at));
            assertThat(changes).hasSize(keys);
        }
    }

    /// The offsets are those of a leaf's id, kind, count and overflow, and of its first key's position.
    @ParameterizedTest
    @ValueSource(ints = {0, 8, 11, 15, 23})
    void aDamagedLeafIsNamed(int offset) throws IOException {
        byte[] snapshot = snapshot(9);
        snapshot[3 * 4096 + offset] = 0x70;

        assertThatThrownBy(() -> restore(snapshot))
                .isInstanceOf(BoltException.class)
                .hasMessageContaining("page 3");
    }

    private static Role role(byte[] name) {
        return Role.newBuilder().setName(ByteString.copyFrom(name)).build();
    }

    private static List<KeyValue> records(int count) {
        return IntStream.range(0, count)
                .mapToObj(i ->
                        KeyValue.newBuilder()
                                .setKey(ByteString.copyFromUtf8("%04d".formatted(i)))
                                .setCreateRevision(i + 2)
                                .setModRevision(i + 2)
                                .setVersion(1)
                                .setValue(ByteString.copyFromUtf8("value".repeat(1 + i % 5 * 500)))
                                .build())
                .toList();
    }

    private static byte[] snapshot(int keys, byte[]... roles) throws IOException {
        BoltWriter.Contents contents =
                writer -> {
                    writer.bucket(EtcdSchema.AUTH_ROLES);
                    for (byte[] name : roles) {
                        writer.put(name, role(name).toByteArray());
                    }
                    writer.bucket(EtcdSchema.KEY);
                    for (KeyValue record : records(keys)) {
                        writer.put(
                                EtcdSchema.revision(
                                        new Revision(record.getModRevision(), 0), false),
                                record.toByteArray());
                    }
                    writer.bucket(EtcdSchema.META);
                    writer.put(
                            EtcdSchema.FINISHED_COMPACTION.getBytes(StandardCharsets.UTF_8),
                            EtcdSchema.revision(new Revision(0, 0), false));
                };
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        BoltWriter.write(contents, BoltWriter.measure(contents), bytes);
        return bytes.toByteArray();
    }

    private List<KeyValue> restore(byte[] snapshot) throws IOException {
        Path temporary = root.resolve("temporary");
        KeyspaceRestore.Source source =
                out -> {
                    downloads++;
                    for (int at = 0; at < snapshot.length; at += 5_000) {
                        out.write(snapshot, at, Math.min(5_000, snapshot.length - at));
                    }
                    valuesWereInTheFile =
                            Files.readString(temporary, StandardCharsets.ISO_8859_1)
                                    .contains("value");
                };
        try (RocksStore store = RocksStore.open(root.resolve("store"), StoreOptions.defaults());
                HistoryWriter writer = new HistoryWriter(store, KEYSPACE)) {
            KeyspaceRestore.Loaded loaded =
                    KeyspaceRestore.stream(source, temporary, writer, KEYSPACE);
            writer.finish(loaded.counters(), loaded.droppedUpTo());
        }
        ByteString zero = ByteString.copyFrom(new byte[1]);
        try (StateStore store = StateStore.open(root.resolve("store"), StoreOptions.defaults());
                ReadView view = store.view()) {
            return new QueryExecutor(view)
                    .range(
                            KEYSPACE,
                            RangeRequest.newBuilder().setKey(zero).setRangeEnd(zero).build())
                    .getKvsList();
        }
    }
}
