package io.lattice.statemachine.apply;

import static io.lattice.statemachine.apply.Requests.command;
import static io.lattice.statemachine.apply.Requests.key;
import static io.lattice.statemachine.apply.Requests.put;
import static io.lattice.statemachine.apply.Requests.range;
import static io.lattice.statemachine.apply.StoreDriver.KEYSPACE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.proto.authpb.User;
import io.lattice.proto.command.Command;
import io.lattice.proto.command.ImportStep;
import io.lattice.proto.command.LeaseTick;
import io.lattice.proto.etcdserverpb.HashKVResponse;
import io.lattice.proto.etcdserverpb.RangeRequest;
import io.lattice.proto.etcdserverpb.RangeResponse;
import io.lattice.proto.history.Boundary;
import io.lattice.proto.history.HistoryRecord;
import io.lattice.proto.history.KeyChange;
import io.lattice.proto.history.Users;
import io.lattice.proto.store.BackupMark;
import io.lattice.statemachine.Seeds;
import io.lattice.statemachine.auth.AuthState;
import io.lattice.statemachine.keyspace.FeatureLevel;
import io.lattice.statemachine.keyspace.Keyspace;
import io.lattice.statemachine.mvcc.ReadView;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.transfer.HistoryExport;
import io.lattice.statemachine.txn.Outcome;
import io.lattice.statemachine.txn.Refusal;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Imports through the log: they are exact, may be repeated, and keep clients out until they end.
@Tag(Seeds.MODEL)
class ImportTest {

    private static final ImportStep.Builder ARRIVE =
            ImportStep.newBuilder().setArrive(ImportStep.Arrive.newBuilder().setSource("test"));

    @TempDir Path root;

    static LongStream seeds() {
        return Seeds.ofModel(8);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void aCopyInPiecesAnswersLikeTheReference(long seed) throws IOException {
        Random random = new Random(seed);
        ModelRequests requests = new ModelRequests(random);
        ReferenceKeyspace model = new ReferenceKeyspace();
        try (StoreDriver source =
                        StoreDriver.create(
                                root.resolve("source"), new SweepLimits(1 + random.nextInt(4), 1));
                StoreDriver target =
                        StoreDriver.create(root.resolve("target"), new SweepLimits(2, 1, 400))) {
            step(target, ARRIVE);
            for (int round = 0; round < 6; round++) {
                long from = round == 0 ? 0 : model.revision() + 1;
                for (int i = 0; i < 30; i++) {
                    Command command = requests.command(KEYSPACE, model.revision());
                    var _ = model.accepts(command);
                    source.apply(command);
                    if (random.nextInt(4) == 0) {
                        source.step();
                    }
                }
                send(target, export(source, from), random);
                BackupMark.Builder hold =
                        BackupMark.newBuilder()
                                .setVersion(round + 1)
                                .setHeld(true)
                                .setRevision(model.revision());
                source.apply(
                        Command.newBuilder().setKeyspace(KEYSPACE).setBackupMark(hold).build());
            }
            open(target, 0);
            for (int i = 0; i < 20; i++) {
                Command command = requests.command(KEYSPACE, model.revision());
                assertThat(target.apply(command) instanceof Outcome.Applied)
                        .isEqualTo(model.accepts(command));
            }

            for (long revision = Math.max(1, model.compacted());
                    revision <= model.revision();
                    revision++) {
                RangeRequest all = range("\0", "\0").toBuilder().setRevision(revision).build();
                RangeResponse found = target.read(query -> query.range(KEYSPACE, all));
                HashKVResponse hash =
                        target.read(query -> query.hashKv(KEYSPACE, all.getRevision()));
                assertThat(found).isEqualTo(model.range(all));
                assertThat(hash.getHash()).isEqualTo(model.hash(revision));
            }
            try (StoreDriver replica = target.replica(root.resolve("replica"))) {
                assertThat(StoredBytes.of(finished(replica).store()))
                        .isEqualTo(StoredBytes.of(finished(target).store()));
            }
        }
    }

    private static StoreDriver finished(StoreDriver driver) {
        while (driver.isSweeping()) {
            driver.step();
        }
        return driver;
    }

    private static List<HistoryRecord> export(StoreDriver source, long from) throws IOException {
        List<HistoryRecord> records = new ArrayList<>();
        try (ReadView view = source.store().view()) {
            HistoryExport export = new HistoryExport(view, KEYSPACE, records::add);
            if (from == 0) {
                export.all();
            } else {
                export.changes(from);
                export.end(false);
            }
        }
        return records;
    }

    /// Sends records in pieces of any size, some of them twice, with crashes in between.
    private static void send(StoreDriver target, List<HistoryRecord> records, Random random)
            throws IOException {
        int sent = 0;
        while (sent < records.size()) {
            int end = Math.min(records.size(), sent + 1 + random.nextInt(12));
            Command piece = commandOf(append(target, records.subList(sent, end)));
            assertThat(target.apply(Collections.nCopies(1 + random.nextInt(2), piece)))
                    .allMatch(Outcome.Applied.class::isInstance);
            target.disturb(random, 40);
            sent = end;
        }
    }

    @Test
    void anArrivingKeyspaceServesNobodyAndOpensOnlyAtABoundary() {
        try (StoreDriver driver = StoreDriver.create(root)) {
            step(driver, ARRIVE);
            step(driver, append(driver, List.of(change(5, "a", 0, 0))));

            assertThat(driver.apply(command(put("k", "v")))).isEqualTo(refused(Refusal.ARRIVING));
            assertThatThrownBy(() -> driver.read(query -> query.range(KEYSPACE, range("a"))))
                    .hasMessageContaining("serves no clients");
            assertThat(open(driver, 0)).isEqualTo(refused(Refusal.IMPORT_INCOMPLETE));

            step(driver, append(driver, List.of(boundary(7))));
            assertThat(((Outcome.Applied) open(driver, 100)).revision()).isEqualTo(107);
            assertThat(((Outcome.Applied) open(driver, 100)).revision()).isEqualTo(107);
            assertThat(driver.store().keyspaces().get(KEYSPACE).compactRevision()).isEqualTo(107);
            assertThat(step(driver, append(driver, List.of(boundary(200)))))
                    .isEqualTo(refused(Refusal.NOT_ARRIVING));
            assertThat(step(driver, ARRIVE)).isEqualTo(refused(Refusal.NOT_EMPTY));
        }
    }

    @Test
    void badRecordsAndASecondImporterChangeNothing() {
        try (StoreDriver driver = StoreDriver.create(root)) {
            step(driver, ARRIVE);
            ImportStep.Builder first = append(driver, List.of(change(5, "a", 0, 0), boundary(6)));
            step(driver, first);
            Keyspace before = driver.store().keyspaces().get(KEYSPACE);

            for (HistoryRecord bad :
                    List.of(
                            change(6, "b", 0, 0),
                            change(8, "", 0, 0),
                            change(8, "b", 0, 9),
                            boundary(6),
                            HistoryRecord.getDefaultInstance())) {
                assertThat(step(driver, append(driver, List.of(change(7, "b", 0, 0), bad))))
                        .isEqualTo(refused(Refusal.BAD_IMPORT));
            }
            first.getAppendBuilder().setImporter(2);
            assertThat(step(driver, first)).isEqualTo(refused(Refusal.IMPORT_CONFLICT));
            assertThat(driver.store().keyspaces().get(KEYSPACE)).isEqualTo(before);
        }
    }

    @Test
    void leasesWithKeysOutlastTheImportAndThenGetTheirWholeTtl() throws IOException {
        try (StoreDriver driver = StoreDriver.create(root)) {
            step(driver, ARRIVE);
            step(
                    driver,
                    append(
                            driver,
                            List.of(
                                    change(2, "a", 7, 60),
                                    change(3, "b", 8, 60),
                                    change(4, "b", 0, 0),
                                    boundary(4))));

            pass(driver, Duration.ofDays(2));
            driver.crash();
            assertThat(driver.store().leaseCount(KEYSPACE)).isEqualTo(1);
            assertThat(driver.store().keyspaces().get(KEYSPACE).revision()).isEqualTo(4);

            open(driver, 0);
            pass(driver, Duration.ofSeconds(59));
            assertThat(count(driver, "a")).isEqualTo(1);
            pass(driver, Duration.ofSeconds(1));
            assertThat(count(driver, "a")).isZero();
            assertThat(count(driver, "b")).isEqualTo(1);
        }
    }

    @Test
    void aStandbyOpensWithoutItsUnfinishedRevisionAndItsUnusedLeases() throws IOException {
        List<HistoryRecord> whole =
                List.of(
                        change(2, "a", 7, 60),
                        change(3, "b", 8, 60),
                        change(4, "b", 0, 0),
                        boundary(4),
                        change(5, "c", 0, 0));
        List<HistoryRecord> unfinished = new ArrayList<>();
        for (String name : List.of("a", "b", "d", "b", "e")) {
            HistoryRecord.Builder record =
                    (name.equals("a") ? change(6, name, 0, 0) : change(6, name, 9, 60)).toBuilder();
            record.getChangeBuilder().setSub(unfinished.size()).setDeleted(name.equals("a"));
            unfinished.add(record.build());
        }
        ImportStep.Builder open = ImportStep.newBuilder();
        open.getOpenBuilder().setDropUnfinishedRevision(true).setDropUnusedLeases(true);
        try (StoreDriver driver = StoreDriver.create(root, new SweepLimits(2, 2))) {
            step(driver, ARRIVE);
            step(driver, append(driver, whole));
            assertThat(step(driver, open)).isEqualTo(refused(Refusal.IMPORT_INCOMPLETE));
            raiseLevel(driver);

            driver.apply(List.of(commandOf(append(driver, unfinished)), commandOf(open)));
            while (driver.store().keyspaces().get(KEYSPACE).isArriving()) {
                assertThat(driver.apply(Collections.nCopies(2, commandOf(open))))
                        .allMatch(Outcome.Applied.class::isInstance);
                driver.crash();
            }

            RangeResponse all = driver.read(query -> query.range(KEYSPACE, range("\0", "\0")));
            assertThat(all.getCount()).isEqualTo(3);
            assertThat(all.getKvsList())
                    .map(found -> found.getModRevision())
                    .containsExactly(2L, 4L, 5L);
            assertThat(export(driver, 6)).noneMatch(HistoryRecord::hasChange);
            assertThat(driver.store().leaseCount(KEYSPACE)).isEqualTo(1);
            pass(driver, Duration.ofSeconds(60));
            assertThat(count(driver, "a")).isZero();
        }
    }

    @Test
    void anotherCopyReplacesAStandbyButNeverAServingKeyspace() throws IOException {
        ImportStep.Builder replace = ImportStep.newBuilder();
        replace.getArriveBuilder().setSource("other").setReplace(true);
        try (StoreDriver driver = StoreDriver.create(root, new SweepLimits(2, 1))) {
            step(driver, ARRIVE);
            step(
                    driver,
                    append(
                            driver,
                            List.of(change(5, "a", 7, 60), change(6, "b", 0, 0), boundary(6))));
            ImportStep.Builder late = append(driver, List.of(boundary(7)));
            assertThat(step(driver, replace)).isEqualTo(refused(Refusal.IMPORT_CONFLICT));
            raiseLevel(driver);

            do {
                step(driver, replace);
                driver.crash();
                assertThat(open(driver, 0)).isEqualTo(refused(Refusal.IMPORT_INCOMPLETE));
                assertThat(step(driver, late)).isEqualTo(refused(Refusal.IMPORT_CONFLICT));
            } while (driver.store().keyspaces().get(KEYSPACE).residence().getDiscarding());
            step(driver, append(driver, List.of(change(2, "c", 0, 0), boundary(2))));
            open(driver, 0);

            assertThat(export(driver, 0)).containsExactly(change(2, "c", 0, 0), boundary(2));
            assertThat(count(driver, "a")).isZero();
            assertThat(step(driver, replace)).isEqualTo(refused(Refusal.NOT_EMPTY));
        }
    }

    private static void raiseLevel(StoreDriver driver) {
        Command.Builder raise = Command.newBuilder();
        raise.getRaiseLevelBuilder().setLevel(FeatureLevel.IDENTITIES);
        driver.apply(raise.build());
    }

    @Test
    void importedUsersProtectTheKeyspaceBeforeItOpens() {
        try (StoreDriver driver = StoreDriver.create(root)) {
            Users.Builder users =
                    Users.newBuilder()
                            .setEnabled(true)
                            .setRevision(9)
                            .addUsers(User.newBuilder().setName(key("root")));
            step(driver, ARRIVE);
            step(
                    driver,
                    append(
                            driver,
                            List.of(
                                    HistoryRecord.newBuilder().setUsers(users).build(),
                                    boundary(1))));
            driver.restart();

            AuthState auth = driver.store().keyspaces().get(KEYSPACE).auth();
            assertThat(auth.enabled()).isTrue();
            assertThat(auth.revision()).isEqualTo(9);
            assertThat(auth.user("root")).isNotNull();
        }
    }

    private static long count(StoreDriver driver, String name) {
        return driver.read(query -> query.range(KEYSPACE, range(name))).getCount();
    }

    private static void pass(StoreDriver driver, Duration time) {
        LeaseTick.Builder tick =
                LeaseTick.newBuilder().setTerm(1).setElapsedMs(time.toMillis()).setRevokeMax(100);
        try (ReadView view = driver.store().view()) {
            tick.setNumber(view.leaseClock().ticks() + 1);
        }
        driver.apply(Command.newBuilder().setLeaseTick(tick).build());
    }

    private static HistoryRecord change(long revision, String name, long lease, long ttl) {
        return HistoryRecord.newBuilder()
                .setChange(
                        KeyChange.newBuilder()
                                .setRevision(revision)
                                .setKey(key(name))
                                .setCreateRevision(revision)
                                .setVersion(1)
                                .setLease(lease)
                                .setLeaseTtl(ttl))
                .build();
    }

    private static HistoryRecord boundary(long revision) {
        return HistoryRecord.newBuilder()
                .setBoundary(Boundary.newBuilder().setRevision(revision).setCompactRevision(-1))
                .build();
    }

    private static ImportStep.Builder append(StoreDriver driver, List<HistoryRecord> records) {
        long imports = driver.store().keyspaces().get(KEYSPACE).residence().getImports();
        return ImportStep.newBuilder()
                .setAppend(
                        ImportStep.Append.newBuilder()
                                .setImports(imports)
                                .setImporter(1)
                                .addAllRecords(records));
    }

    private static Outcome open(StoreDriver driver, long bump) {
        return step(
                driver,
                ImportStep.newBuilder().setOpen(ImportStep.Open.newBuilder().setBump(bump)));
    }

    private static Outcome step(StoreDriver driver, ImportStep.Builder step) {
        return driver.apply(commandOf(step));
    }

    private static Command commandOf(ImportStep.Builder step) {
        return Command.newBuilder().setKeyspace(KEYSPACE).setImportStep(step).build();
    }

    private static Outcome refused(Refusal refusal) {
        return new Outcome.Refused(refusal);
    }
}
