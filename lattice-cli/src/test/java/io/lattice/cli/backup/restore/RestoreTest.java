package io.lattice.cli.backup.restore;

import static io.lattice.statemachine.apply.Requests.command;
import static io.lattice.statemachine.apply.Requests.compact;
import static io.lattice.statemachine.apply.Requests.put;
import static io.lattice.statemachine.apply.Requests.range;
import static io.lattice.statemachine.apply.StoreDriver.KEYSPACE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.lattice.cli.terminal.Progress;
import io.lattice.proto.command.Command;
import io.lattice.proto.etcdserverpb.LeaseGrantRequest;
import io.lattice.proto.etcdserverpb.LeaseRevokeRequest;
import io.lattice.server.backup.format.Link;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Provenance;
import io.lattice.server.backup.format.Segments;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.Upload;
import io.lattice.server.catalog.SeenNames;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.lease.LeaseReader;
import io.lattice.statemachine.mvcc.ClockSetbacks;
import io.lattice.statemachine.mvcc.SweepLimits;
import io.lattice.statemachine.query.QueryExecutor;
import io.lattice.statemachine.storage.Cursor;
import io.lattice.statemachine.storage.Family;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.KeyCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// What a restore does with times, leases, gaps, and missing or damaged objects.
class RestoreTest {

    private static final long START = 1_700_000_000;
    private static final RestoreTarget LATEST = new RestoreTarget.Latest();

    @TempDir Path root;

    private RecordedBackup backup;

    @BeforeEach
    void begin() throws IOException {
        backup = new RecordedBackup(root, SweepLimits.DEFAULT);
    }

    @AfterEach
    void end() {
        backup.close();
    }

    /// Makes the next revision at a time.
    private void putAt(long seconds) {
        backup.at(START + seconds);
        backup.driver.apply(command(put("k", "at " + seconds)));
    }

    private long revisionAt(long seconds) throws IOException {
        return backup.plan(new RestoreTarget.Time(START + seconds)).revision();
    }

    private String restored(RestoreTarget target) throws IOException {
        try (ScratchCopy copy = backup.restore(target)) {
            return new QueryExecutor(copy.view())
                    .range(KEYSPACE, range("k"))
                    .getKvs(0)
                    .getValue()
                    .toStringUtf8();
        }
    }

    @Test
    @Tag("faults")
    void compactedHistoryTakesNoSpaceUnlessItMustStayReadable() throws IOException {
        backup.base();
        Random random = new Random(1);
        byte[] value = new byte[750_000];
        for (int revision = 2; revision <= 45; revision++) {
            random.nextBytes(value);
            backup.driver.apply(command(put("k", Base64.getEncoder().encodeToString(value))));
            backup.driver.apply(compact(revision));
            backup.segment();
        }
        Path data = root.resolve("compacted");

        DataDirectory.restore(
                data,
                Map.of("g1", List.of(backup.plan(LATEST))),
                null,
                List.of(),
                0,
                false,
                Progress.NONE);

        try (Stream<Path> files = Files.walk(data)) {
            assertThat(files.mapToLong(file -> file.toFile().length()).sum()).isLessThan(5 << 20);
        }
        try (ScratchCopy copy = backup.archive.copy(backup.plan(LATEST), 10, Progress.NONE)) {
            var old = range("k").toBuilder().setRevision(10).build();
            assertThat(new QueryExecutor(copy.view()).range(KEYSPACE, old).getKvs(0).getVersion())
                    .isEqualTo(9);
        }
    }

    @Test
    void aFullWorkDirectoryIsNamed() {
        ScratchCopy.Maker full = (_, _) -> Files.write(Path.of("/dev/full"), new byte[1]);

        assertThatThrownBy(() -> ScratchCopy.make(root, KEYSPACE, full))
                .hasMessageStartingWith("--work-dir: the disk of %s is full", root);
    }

    @Test
    void aTimeMeansTheStateWhenThatSecondBegan() throws IOException {
        putAt(0);
        backup.base();
        putAt(3);
        putAt(3);
        putAt(7);
        backup.segment();
        putAt(7);
        backup.at(START + 100);
        backup.segment();
        backup.at(START + 200);
        backup.base();

        List<Long> found = new ArrayList<>();
        for (long seconds : new long[] {1, 3, 4, 7, 8, 50, 150, 5_000}) {
            found.add(revisionAt(seconds));
        }

        assertThat(found).containsExactly(2L, 2L, 4L, 4L, 6L, 6L, 6L, 6L);
        assertThatThrownBy(() -> revisionAt(0))
                .hasMessageContaining("the backup begins after 2023-11-14T22:13:20Z")
                .hasMessageContaining("the backup has revisions 2 to 6");
    }

    @Test
    void aClockThatJumpedAheadGivesAnErrorInsteadOfAnOldRevision() throws IOException {
        putAt(0);
        backup.base();
        putAt(5);
        putAt(9_000_000_000L);
        putAt(20);
        backup.at(START + 9_000_000_000L);
        backup.segment();

        assertThat(revisionAt(5)).isEqualTo(2);
        assertThatThrownBy(() -> revisionAt(30))
                .hasMessageContaining("times from revision 4 on are not known");
    }

    @Test
    void timesWithinAClockSetbackAreRefusedAfterTheClockHasCaughtUp() throws IOException {
        putAt(0);
        backup.base();
        putAt(5_000);
        backup.segment();
        putAt(20);
        backup.setbacks.addAll(
                ClockSetbacks.extended(List.of(), START + 5_000, START + 2, START + 20));
        backup.at(START + 5_000);
        backup.segment();
        putAt(6_000);
        ObjectName newest = backup.segment();

        assertThat(revisionAt(1)).isEqualTo(2);
        assertThat(revisionAt(5_500)).isEqualTo(4);
        assertThatThrownBy(() -> revisionAt(30))
                .hasMessageContaining(
                        "from 2023-11-14T22:13:22Z to 2023-11-14T22:23:40Z cannot be mapped to revisions");

        Files.write(backup.file(newest), new byte[0]);
        assertThat(revisionAt(1)).isEqualTo(2);
        assertThatThrownBy(() -> revisionAt(30)).hasMessageContaining("clock had jumped");
    }

    @Test
    void anEarlierTimelineIsChosenOnlyForPointsBeforeTheLaterOneBegan() throws IOException {
        putAt(0);
        backup.base();
        putAt(10);
        backup.segment();
        TimelineId later =
                new TimelineId("default", TimelineId.idAfter(List.of(RecordedBackup.TIMELINE)));
        ObjectName first = new ObjectName.Base(1, 3, START + 100, 0);
        ObjectName kept = new ObjectName.Base(9, 50, START + 900, 0);
        for (ObjectName name : List.of(first, kept)) {
            try (Upload upload = backup.archive.store().create(later.path(name))) {
                upload.commit();
            }
        }

        assertThat(backup.plan(LATEST).timeline()).isEqualTo(later);
        assertThat(backup.plan(new RestoreTarget.Time(START + 50)).timeline())
                .isEqualTo(RecordedBackup.TIMELINE);
        assertThat(backup.plan(new RestoreTarget.Revision(2)).timeline())
                .isEqualTo(RecordedBackup.TIMELINE);

        backup.archive.store().delete(later.path(first));
        assertThat(revisionAt(5)).isEqualTo(2);
        assertThatThrownBy(() -> revisionAt(500)).hasMessageContaining("the backup begins after");
        assertThatThrownBy(() -> backup.plan(new RestoreTarget.Revision(3)))
                .hasMessageContaining("does not contain revision 3");
    }

    @Test
    void aGapIsNeverBridged() throws IOException {
        putAt(0);
        backup.base();
        putAt(10);
        backup.segment();
        putAt(20);
        putAt(30);
        backup.skip();
        ObjectName.Base after = backup.base();
        putAt(40);
        backup.segment();

        assertThat(restored(LATEST)).isEqualTo("at 40");
        assertThat(revisionAt(10)).isEqualTo(2);
        assertThat(revisionAt(31)).isEqualTo(5);
        assertThat(backup.timeline().spans()).hasSize(2);
        assertThat(problems()).isEmpty();
        assertThatThrownBy(() -> revisionAt(25))
                .hasMessageContaining("has a gap")
                .hasMessageContaining("--revision 3,");
        assertThatThrownBy(() -> restored(new RestoreTarget.Revision(4)))
                .hasMessageContaining("--revision 3,");

        Files.delete(backup.file(after));
        assertThatThrownBy(() -> restored(LATEST))
                .hasMessageContaining("missing or still being written")
                .hasMessageContaining("--revision 3,");
        assertThat(problems()).hasSize(1);
    }

    enum Damage {
        MISSING,
        EMPTY,
        CUT,
        ALTERED,
        SWAPPED;

        void apply(Path file, Path other) throws IOException {
            byte[] bytes = Files.readAllBytes(file);
            switch (this) {
                case MISSING -> Files.delete(file);
                case EMPTY -> Files.write(file, new byte[0]);
                case CUT -> Files.write(file, Arrays.copyOf(bytes, bytes.length - 12));
                case ALTERED -> {
                    bytes[bytes.length - 20] ^= 1;
                    Files.write(file, bytes);
                }
                case SWAPPED -> Files.write(file, Files.readAllBytes(other));
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void aBadSegmentGivesItsNameAndTheLastGoodPoint(Damage damage) throws IOException {
        putAt(0);
        backup.base();
        putAt(10);
        ObjectName good = backup.segment();
        putAt(20);
        ObjectName bad = backup.segment();
        putAt(30);
        backup.segment();

        damage.apply(backup.file(bad), backup.file(good));

        for (RestoreTarget target : List.of(LATEST, new RestoreTarget.Revision(5))) {
            assertThatThrownBy(() -> restored(target))
                    .hasMessageContaining(bad.toString())
                    .hasMessageContaining("--revision 3,");
        }
        assertThatThrownBy(() -> restored(new RestoreTarget.Time(START + 25)))
                .hasMessageContaining("--revision 3,");
        assertThat(restored(new RestoreTarget.Revision(3))).isEqualTo("at 10");
        assertThat(problems()).singleElement().asString().contains(bad.toString());
    }

    @ParameterizedTest
    @EnumSource
    void anEarlierBaseStandsInForABadOne(Damage damage) throws IOException {
        putAt(0);
        ObjectName first = backup.base();
        putAt(10);
        ObjectName second = backup.base();
        putAt(20);
        ObjectName last = backup.segment();

        damage.apply(backup.file(second), backup.file(first));
        assertThat(restored(LATEST)).isEqualTo("at 20");

        damage.apply(backup.file(first), backup.file(last));
        assertThatThrownBy(() -> restored(LATEST))
                .hasMessageContaining("base")
                .hasMessageContaining("Nothing in timeline");
        assertThat(problems()).isNotEmpty();
    }

    @Test
    void nothingRemainsOfABaseThatTurnsOutToBeDamagedAtItsEnd() throws IOException {
        putAt(0);
        backup.base();
        grant(1, 600);
        for (int i = 0; i < 40; i++) {
            backup.driver.apply(
                    command(
                            put("k" + i % 2, "v".repeat(100_000 + i)).toBuilder()
                                    .setLease(i % 2)
                                    .build()));
        }
        ObjectName damaged = backup.base();
        List<ByteString> expected = restoredRecords();

        Damage.CUT.apply(backup.file(damaged), backup.file(damaged));

        assertThat(restoredRecords()).isEqualTo(expected);
    }

    private List<ByteString> restoredRecords() throws IOException {
        List<ByteString> records = new ArrayList<>();
        try (ScratchCopy copy = backup.restore(LATEST)) {
            for (Family family :
                    List.of(Family.CURRENT, Family.VERSIONS, Family.EVENTS, Family.LEASE_KEYS)) {
                try (Cursor cursor =
                        copy.view()
                                .stored()
                                .cursor(
                                        family,
                                        KeyCodec.keyspaceStart(KEYSPACE),
                                        KeyCodec.keyspaceEnd(KEYSPACE))) {
                    for (; cursor.valid(); cursor.next()) {
                        records.add(ByteString.copyFrom(cursor.key()));
                        records.add(ByteString.copyFrom(cursor.value()));
                    }
                }
            }
        }
        return records;
    }

    @Test
    void everyDamagedBaseIsNamed() throws IOException {
        putAt(0);
        ObjectName first = backup.base();
        putAt(10);
        ObjectName second = backup.base();
        Damage.CUT.apply(backup.file(first), backup.file(first));
        Damage.CUT.apply(backup.file(second), backup.file(second));

        assertThatThrownBy(() -> restored(LATEST))
                .hasMessageContainingAll(first.toString(), second.toString());
    }

    @Test
    void aFailedRestoreLeavesNothingAndAKilledOneCanBeRepeated() throws IOException {
        putAt(0);
        backup.base();
        putAt(10);
        ObjectName last = backup.segment();
        Path directory = root.resolve("data");
        Files.createDirectories(directory.resolve("restoring.tmp/restored.tmp/db"));
        Files.createDirectories(directory.resolve("restored-g2.group/db"));

        restoreInto(directory);
        assertThat(FileTrees.list(directory)).containsExactly(directory.resolve("restored"));
        assertThat(Files.getPosixFilePermissions(directory.resolve("restored")))
                .isEqualTo(PosixFilePermissions.fromString("rwx------"));
        assertThatThrownBy(() -> restoreInto(directory))
                .hasMessageContaining("is not empty: it contains \"restored");
        assertThat(FileTrees.list(directory)).containsExactly(directory.resolve("restored"));

        Damage.ALTERED.apply(backup.file(last), backup.file(last));
        Path other = root.resolve("other");
        assertThatThrownBy(() -> restoreInto(other)).hasMessageContaining("is damaged");
        assertThat(other).doesNotExist();

        Path mark = Files.createDirectories(other.resolve("restoring.tmp"));
        assertThatThrownBy(() -> restoreInto(other)).hasMessageContaining("is damaged");
        assertThat(FileTrees.list(other)).containsExactly(mark);
        RestoreClaim.discardUnfinished(other);
        assertThat(other).isEmptyDirectory();

        // Earlier versions have restored a snapshot without the mark.
        Files.createDirectories(other.resolve("restored.tmp/db"));
        assertThatThrownBy(() -> RestoreClaim.requireEmpty("--wal-dir", other))
                .hasMessageContaining("an unfinished restore");
        assertThatThrownBy(() -> restoreInto(other)).hasMessageContaining("is damaged");
        assertThat(FileTrees.list(other)).containsExactly(mark);
        Files.move(mark, other.resolve("restored.tmp"));
        RestoreClaim.discardUnfinished(other);
        assertThat(other).isEmptyDirectory();
    }

    @Test
    void aFailedRestoreDeletesTheParentsThatItCreatedUnlessTheyAreInUse() throws IOException {
        Path existing = Files.createDirectory(root.resolve("existing"));

        RestoreClaim.take(existing.resolve("nodes/n1/./data")).close();
        assertThat(existing).isEmptyDirectory();

        RestoreClaim claim = RestoreClaim.take(existing.resolve("nodes/n1/data"));
        Path neighbour = Files.createDirectory(existing.resolve("nodes/n2"));
        claim.close();
        assertThat(FileTrees.list(existing.resolve("nodes"))).containsExactly(neighbour);
    }

    @Test
    void theOutputMovesAlsoWithoutTheFirstGroup() throws IOException {
        Path directory = root.resolve("node");
        Files.createDirectories(directory.resolve("restored-g2.group"));

        RestoredState.moveInto(directory, directory.resolve("data"), SeenNames.FILE);

        assertThat(directory.resolve("data/restored-g2.group")).isDirectory();
    }

    private void restoreInto(Path directory) throws IOException {
        try (RestoreClaim claim = RestoreClaim.take(directory)) {
            DataDirectory.restore(
                    directory,
                    Map.of("g1", List.of(backup.plan(LATEST))),
                    null,
                    List.of(),
                    0,
                    false,
                    Progress.NONE);
            claim.finish();
        }
    }

    @Test
    void exactlyTheLeasesOfLiveKeysAreRestored() throws IOException {
        grant(1, 600);
        grant(2, 700);
        backup.driver.apply(command(put("old", "v").toBuilder().setLease(1).build()));
        backup.base();
        grant(3, 800);
        backup.driver.apply(command(put("brief", "v").toBuilder().setLease(3).build()));
        grant(-4, 900);
        backup.driver.apply(command(put("lasting", "v").toBuilder().setLease(-4).build()));
        for (long lease : new long[] {1, 3}) {
            backup.driver.apply(
                    Command.newBuilder()
                            .setKeyspace(KEYSPACE)
                            .setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease))
                            .build());
        }
        backup.segment();

        assertThat(ttls(new RestoreTarget.Revision(4)))
                .isEqualTo(Map.of(1L, 600L, 3L, 2L, -4L, 900L));
        assertThat(ttls(LATEST)).isEqualTo(Map.of(-4L, 900L));
    }

    private void grant(long id, long ttl) {
        backup.driver.apply(
                Command.newBuilder()
                        .setKeyspace(KEYSPACE)
                        .setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttl))
                        .build());
    }

    private Map<Long, Long> ttls(RestoreTarget target) throws IOException {
        try (ScratchCopy copy = backup.restore(target)) {
            LeaseReader leases = new LeaseReader(copy.view(), KEYSPACE);
            return leases.ids().stream()
                    .collect(Collectors.toMap(id -> id, id -> leases.find(id).grantedSeconds()));
        }
    }

    @Test
    void pruningKeepsTheRetentionAndTwoBasesAtEveryStep() throws IOException {
        for (int day = 0; day < 4; day++) {
            putAt(day * 100L);
            backup.base();
            putAt(day * 100L + 50);
            backup.segment();
        }
        Timeline timeline = backup.timeline();

        assertThat(timeline.expired(START)).isEmpty();
        assertThat(timeline.without(timeline.expired(Long.MAX_VALUE)).bases()).hasSize(2);
        for (ObjectName expired : timeline.expired(START + 120)) {
            Files.delete(backup.file(expired));
            assertThat(revisionAt(120)).isEqualTo(4);
            assertThat(problems()).isEmpty();
        }
        assertThat(backup.timeline().bases()).hasSize(3);
    }

    private List<String> problems() throws IOException {
        return Verification.of(backup.archive.store(), backup.timeline(), Progress.NONE).problems();
    }

    /// A leader fails before it marks its segment, and the next one saves a compaction with the same keys.
    @Test
    void ofTwoSegmentsWithTheSameRevisionsTheLaterOneIsRestored() throws IOException {
        backup.base();
        putAt(1);
        putAt(2);
        backup.orphan();
        backup.at(START + 3);
        backup.driver.apply(compact(3));
        backup.segment();

        try (ScratchCopy copy = backup.restore(LATEST)) {
            assertThat(copy.view().compactRevision(KEYSPACE)).isEqualTo(3);
        }
    }

    @ParameterizedTest
    @CsvSource({"at 0, false", "of another tenant, true"})
    void theDataShowsWhetherANameWithoutIdsWasReused(String firstValue, boolean reused)
            throws IOException {
        putAt(0);
        backup.base();
        putAt(10);
        backup.segment();
        TimelineId id =
                new TimelineId("default", TimelineId.idAfter(List.of(RecordedBackup.TIMELINE)));
        try (RecordedBackup later =
                new RecordedBackup(
                        Files.createDirectory(root.resolve("later")),
                        SweepLimits.DEFAULT,
                        root.resolve("backup"),
                        id)) {
            later.at(START + 100);
            later.driver.apply(command(put("k", firstValue)));
            later.base();
        }

        String doubt =
                backup.archive
                        .tenant("default")
                        .formerOwnership(backup.plan(new RestoreTarget.Time(START + 5)));

        assertThat(doubt != null).isEqualTo(reused);
    }

    @Test
    void segmentsThatTwoClonesWroteAtOnceAreRefused() throws IOException {
        putAt(0);
        backup.base();
        for (int random : new int[] {1, 1 << 29}) {
            var _ =
                    Segments.write(
                            backup.archive.store(),
                            RecordedBackup.TIMELINE,
                            new ObjectName.Segment(2, 3, 3, START + 5, random),
                            new Provenance("g1", "a".repeat(16), "", ""),
                            new Link("", ByteString.EMPTY),
                            List.of(),
                            _ -> {});
        }

        assertThatThrownBy(() -> backup.plan(LATEST))
                .hasMessageContainingAll("side by side", "--revision 2,");
        assertThat(problems()).anyMatch(problem -> problem.contains("side by side"));
        assertThat(restored(new RestoreTarget.Revision(2))).isEqualTo("at 0");
    }

    @ParameterizedTest
    @CsvSource({"2, -1", "3, -1", "4, 3"})
    void aPointWithinASegmentKeepsAnEarlierCompaction(long revision, long compacted)
            throws IOException {
        backup.base();
        putAt(1);
        putAt(2);
        backup.driver.apply(compact(3));
        putAt(3);
        putAt(4);
        backup.segment();

        try (ScratchCopy copy = backup.restore(new RestoreTarget.Revision(revision))) {
            assertThat(copy.view().compactRevision(KEYSPACE)).isEqualTo(compacted);
        }
    }
}
