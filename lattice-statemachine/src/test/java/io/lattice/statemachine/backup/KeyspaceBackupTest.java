package io.lattice.statemachine.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.CommandBatch;
import io.lattice.proto.command.Proposal;
import io.lattice.proto.etcdserverpb.AlarmRequest;
import io.lattice.proto.etcdserverpb.AlarmType;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseRevokeRequest;
import io.lattice.proto.etcdserverpb.PutRequest;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.statemachine.Seeds;
import io.lattice.statemachine.apply.LogPosition;
import io.lattice.statemachine.apply.ModelRequests;
import io.lattice.statemachine.apply.StateStore;
import io.lattice.statemachine.apply.StoreDriver;
import io.lattice.statemachine.bbolt.BoltException;
import io.lattice.statemachine.bbolt.BoltWriter;
import io.lattice.statemachine.lease.LeaseReader;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.query.QueryExecutor;
import io.lattice.statemachine.storage.StoreOptions;
import io.lattice.statemachine.txn.Outcome;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class KeyspaceBackupTest {
    private static final int KEYSPACE = StoreDriver.KEYSPACE;
    private static final int STEPS = 120;
    private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

    @TempDir Path root;

    static LongStream seeds() {
        return Seeds.ofModel(12);
    }

    /// A snapshot of a store, with its digest.
    private Path save(ReadView view) throws IOException {
        Path path = root.resolve("snapshot.db");
        KeyspaceSnapshot contents = new KeyspaceSnapshot(view, KEYSPACE, "3.7.0", () -> {});
        MessageDigest sha256 = SnapshotFile.sha256();
        try (OutputStream out = Files.newOutputStream(path)) {
            BoltWriter.write(
                    contents, BoltWriter.measure(contents), new DigestOutputStream(out, sha256));
            out.write(sha256.digest());
        }
        return path;
    }

    private KeyspaceRestore.Restored restore(Path path, Path directory, long bump)
            throws IOException {
        try (SnapshotFile file = SnapshotFile.open(path)) {
            assertThat(file.digest(true)).hasSize(32);
            return KeyspaceRestore.run(file, directory, KEYSPACE, bump);
        }
    }

    private static Command lease(Random random) {
        Command.Builder command = Command.newBuilder().setKeyspace(KEYSPACE);
        long id = 1 + random.nextInt(4);
        switch (random.nextInt(4)) {
            case 0 ->
                    command.setLeaseGrant(
                            LeaseGrantRequest.newBuilder().setID(id).setTTL(100 + id));
            case 1 -> command.setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id));
            default ->
                    command.setPut(
                            PutRequest.newBuilder()
                                    .setKey(
                                            ByteString.copyFromUtf8(
                                                    "a".repeat(random.nextInt(3) + 1)))
                                    .setLease(id));
        }
        return command.build();
    }

    /// All that a client could see of a keyspace.
    private static List<Object> contents(StateStore store) {
        List<Object> seen = new ArrayList<>();
        RangeRequest.Builder all = RangeRequest.newBuilder().setKey(ZERO).setRangeEnd(ZERO);
        try (ReadView view = store.view()) {
            QueryExecutor query = new QueryExecutor(view);
            long newest = view.revision(KEYSPACE);
            long oldest = view.compactRevision(KEYSPACE);
            seen.add(oldest);
            seen.add(view.alarms(KEYSPACE));
            for (long revision = Math.max(1, oldest); revision <= newest; revision++) {
                seen.add(query.range(KEYSPACE, all.setRevision(revision).build()));
                seen.add(query.hashKv(KEYSPACE, revision));
            }
            view.scanHistory(
                    KEYSPACE,
                    Math.max(0, oldest) + 1,
                    newest,
                    change ->
                            seen.add(
                                    List.of(
                                            change.revision(),
                                            change.userKey(),
                                            ByteString.copyFrom(change.record()),
                                            change.isCreation())));
            LeaseReader leases = new LeaseReader(view, KEYSPACE);
            for (long id : leases.ids().stream().sorted().toList()) {
                seen.add(List.of(id, leases.find(id), leases.keys(id)));
            }
        }
        return seen;
    }

    /// Compactions, deletions that are written bit by bit, and leases included. What came back goes on like the original.
    @ParameterizedTest(name = "seed {0}")
    @Tag(Seeds.MODEL)
    @MethodSource("seeds")
    void aRestoredKeyspaceIsTheSameAndGoesOnTheSame(long seed) throws IOException {
        Random random = new Random(seed);
        ModelRequests requests = new ModelRequests(random);
        SweepLimits limits = new SweepLimits(1 + random.nextInt(6), 1 + random.nextInt(3), 1 << 20);
        try (StoreDriver driver = StoreDriver.create(root.resolve("original"), limits)) {
            for (int step = 0; step < STEPS; step++) {
                driver.apply(next(driver.store(), requests, random));
                driver.disturb(random, 60);
            }
            Path directory = root.resolve("restored");
            Path file;
            try (ReadView view = driver.store().view()) {
                file = save(view);
            }

            restore(file, directory, 0);

            try (StateStore restored = StateStore.open(directory, StoreOptions.defaults())) {
                assertThat(contents(restored)).isEqualTo(contents(driver.store()));
                while (driver.isSweeping()) {
                    driver.step();
                }
                for (int step = 1; step < STEPS; step++) {
                    Command command = next(driver.store(), requests, random);
                    assertThat(apply(restored, step, command))
                            .as("%s", command)
                            .isEqualTo(driver.apply(command));
                    while (driver.isSweeping()) {
                        driver.step();
                    }
                }
                assertThat(contents(restored)).isEqualTo(contents(driver.store()));
            }
        }
    }

    @Test
    void aHistoryThatIsLoadedAsTablesIsTheSame() throws IOException {
        Random random = new Random(1);
        try (StoreDriver driver =
                StoreDriver.create(root.resolve("original"), SweepLimits.DEFAULT)) {
            for (int step = 0; step < 40; step++) {
                byte[] value = new byte[200_000];
                random.nextBytes(value);
                PutRequest.Builder put =
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("a"))
                                .setValue(ByteString.copyFrom(value));
                driver.apply(Command.newBuilder().setKeyspace(KEYSPACE).setPut(put).build());
                driver.apply(lease(random));
            }

            try (ReadView view = driver.store().view()) {
                restore(save(view), root.resolve("restored"), 0);
            }

            try (StateStore restored =
                    StateStore.open(root.resolve("restored"), StoreOptions.defaults())) {
                assertThat(contents(restored)).isEqualTo(contents(driver.store()));
            }
        }
    }

    private static Command next(StateStore store, ModelRequests requests, Random random) {
        try (ReadView view = store.view()) {
            return random.nextInt(4) == 0
                    ? lease(random)
                    : requests.command(KEYSPACE, view.revision(KEYSPACE));
        }
    }

    private static Outcome apply(StateStore store, long index, Command command) {
        CommandBatch batch =
                CommandBatch.newBuilder()
                        .addProposals(Proposal.newBuilder().addCommands(command))
                        .build();
        return store.apply(new LogPosition(1, index), batch, _ -> true).getFirst().getFirst();
    }

    @Test
    void aRaisedRevisionLeavesTheKeysAndCompactsTheRest() throws IOException {
        Path directory = root.resolve("restored");
        Path file = saveSome();

        KeyspaceRestore.Restored restored = restore(file, directory, 1_000);

        assertThat(restored.revision()).isEqualTo(1_004);
        try (StateStore store = StateStore.open(directory, StoreOptions.defaults());
                ReadView view = store.view()) {
            assertThat(view.revision(KEYSPACE)).isEqualTo(1_004);
            assertThat(view.compactRevision(KEYSPACE)).isEqualTo(1_004);
            assertThat(view.alarms(KEYSPACE)).hasSize(1);
            RangeRequest all = RangeRequest.newBuilder().setKey(ZERO).setRangeEnd(ZERO).build();
            assertThat(new QueryExecutor(view).range(KEYSPACE, all).getKvsList())
                    .extracting(
                            kv -> kv.getKey().toStringUtf8() + "=" + kv.getValue().toStringUtf8())
                    .containsExactly("a=3", "b=2");
            // Such a revision is kept, though nothing happened at it.
            assertThat(summary(save(view)).revision()).isEqualTo(1_004);
        }
    }

    @Test
    void aRevisionThatLeavesNoRoomForWritesIsRefused() throws IOException {
        Path file = saveSome();

        assertThatThrownBy(() -> restore(file, root.resolve("restored"), Long.MAX_VALUE))
                .isInstanceOf(BoltException.class)
                .hasMessageContaining(
                        "cannot restore revision 4 with a --bump-revision of "
                                + Long.MAX_VALUE
                                + ": the resulting revision must not exceed ");
    }

    @Test
    void theSummaryCountsLivingKeys() throws IOException {
        SnapshotSummary summary = summary(saveSome());

        assertThat(summary.revision()).isEqualTo(4);
        assertThat(summary.keys()).isEqualTo(2);
        assertThat(summary.version()).isEqualTo("3.7.0");
    }

    private static SnapshotSummary summary(Path path) throws IOException {
        try (SnapshotFile file = SnapshotFile.open(path)) {
            return SnapshotSummary.of(file);
        }
    }

    /// a=1, b=2, a=3 and an alarm.
    private Path saveSome() throws IOException {
        try (StoreDriver driver = StoreDriver.create(root.resolve("some"))) {
            for (String put : List.of("a1", "b2", "a3")) {
                PutRequest request =
                        PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8(put.substring(0, 1)))
                                .setValue(ByteString.copyFromUtf8(put.substring(1)))
                                .build();
                driver.apply(Command.newBuilder().setKeyspace(KEYSPACE).setPut(request).build());
            }
            AlarmRequest alarm =
                    AlarmRequest.newBuilder()
                            .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                            .setAlarm(AlarmType.NOSPACE)
                            .setMemberID(300)
                            .build();
            driver.apply(Command.newBuilder().setKeyspace(KEYSPACE).setAlarm(alarm).build());
            try (ReadView view = driver.store().view()) {
                return save(view);
            }
        }
    }

    @Test
    void aFlippedBitIsNoticedByTheDigest() throws IOException {
        Path path = saveSome();
        byte[] content = Files.readAllBytes(path);
        content[content.length / 2] ^= 1;
        Files.write(path, content);

        try (SnapshotFile file = SnapshotFile.open(path)) {
            assertThatThrownBy(() -> file.digest(true))
                    .isInstanceOf(BoltException.class)
                    .hasMessageContaining("but it ends with");
            assertThat(file.digest(false)).hasSize(32);
        }
    }

    @Test
    void aDatabaseWithoutDigestIsTakenOnlyWhenAskedTo() throws IOException {
        Path path = saveSome();
        Files.write(path, new byte[480], StandardOpenOption.APPEND);

        try (SnapshotFile file = SnapshotFile.open(path)) {
            assertThatThrownBy(() -> file.digest(true))
                    .isInstanceOf(BoltException.class)
                    .hasMessageContaining("512 bytes follow its last page instead of 32");
            assertThat(file.digest(false)).hasSize(32);
        }
    }
}
