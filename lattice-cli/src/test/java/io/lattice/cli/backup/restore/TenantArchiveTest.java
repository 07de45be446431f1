package io.lattice.cli.backup.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.server.backup.format.ErasureMark;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.Owners;
import io.lattice.server.backup.format.TenantFolder;
import io.lattice.server.backup.format.TimelineCoverage;
import io.lattice.server.backup.format.TimelineId;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.S3Options;
import io.lattice.server.backup.objects.Upload;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Which timeline a restore takes. The choice reads only names, so the objects are empty.
class TenantArchiveTest {

    private static final String FIRST = "a".repeat(16);
    private static final String SECOND = "b".repeat(16);
    private static final RestoreTarget LATEST = new RestoreTarget.Latest();

    @TempDir Path root;
    private ObjectStore store;

    @BeforeEach
    void open() throws IOException {
        store = new Location.Folder(root).open(S3Options.NONE, Map.of());
    }

    private void put(TimelineId timeline, ObjectName name) throws IOException {
        try (Upload upload = store.create(timeline.path(name))) {
            upload.commit();
        }
    }

    /// Lets a life succeed the owner, and begin a timeline at revision 2.
    private TimelineId succeed(String life, long second) throws IOException {
        own(life, Owners.Way.BEGAN);
        TimelineId timeline = TenantFolder.list(store, "acme").begin(store, life);
        put(timeline, new ObjectName.Base(1, 2, second, 0));
        return timeline;
    }

    private void own(String life, Owners.Way way) throws IOException {
        Owners owners = Owners.list(store);
        var _ = owners.writeTerm(store, life, owners.owner(), way);
    }

    private TimelineId withoutNotes(int ordinal, long second) throws IOException {
        TimelineId timeline = new TimelineId("acme", "%04x000000000000".formatted(ordinal));
        put(timeline, new ObjectName.Base(1, 2, second, 0));
        return timeline;
    }

    private void change(TimelineId timeline, long second) throws IOException {
        put(timeline, new ObjectName.Segment(2, 3, 3, second, 0));
    }

    private Archive archive() {
        return new Archive(new Location.Folder(root), store, root);
    }

    private TimelineId chosen(@Nullable String life, String... skipped) throws IOException {
        return archive()
                .with(new Selection(life, Set.of(skipped), false))
                .plan("acme", null, LATEST)
                .timeline();
    }

    @Test
    void aSuccessorWithASlowClockIsTheNewestAndARevisionFindsItsPredecessor() throws IOException {
        TimelineId first = succeed(FIRST, 1_000);
        change(first, 2_000);
        TimelineId second = succeed(SECOND, 100);

        assertThat(chosen(null)).isEqualTo(second);
        assertThat(chosen(FIRST)).isEqualTo(first);
        assertThat(archive().plan("acme", null, new RestoreTarget.Revision(3)).timeline())
                .isEqualTo(first);
        assertThatThrownBy(() -> chosen("typo"))
                .hasMessageContaining("invalid value \"typo\" for --life");
    }

    @Test
    void aWriterWithoutNotesThatGoesOnIsNoticedWhateverItsClockSays() throws IOException {
        TimelineId original = withoutNotes(1, 100);
        TimelineId drill = succeed(SECOND, 1_000);
        change(original, 200);

        assertThatThrownBy(() -> chosen(null)).hasMessageContaining("--life unknown");
        assertThat(chosen(Selection.UNKNOWN)).isEqualTo(original);
        assertThat(chosen(SECOND)).isEqualTo(drill);
    }

    @Test
    void timelinesWithoutNotesOverlapByTheirTimes() throws IOException {
        TimelineId original = withoutNotes(1, 100);
        TimelineId drill = withoutNotes(2, 200);
        change(original, 300);

        assertThatThrownBy(() -> chosen(null)).hasMessageContaining("--skip-timeline");
        assertThat(chosen(null, drill.id())).isEqualTo(original);
    }

    @Test
    void aReturnedOwnerIsChosenUnlessItsSuccessorHasSavedChanges() throws IOException {
        TimelineId original = succeed(FIRST, 100);
        TimelineId drill = succeed(SECOND, 200);
        new ErasureMark(drill, 300).write(store);
        own(FIRST, Owners.Way.RETURNED);

        assertThat(chosen(null)).isEqualTo(original);
        assertThat(archive().successorOf(original)).isNull();
        TenantArchive saved = archive().tenant("acme");
        assertThat(saved.erasureBefore(LATEST)).isNull();
        assertThat(saved.hasExpired(saved.named(original.id()), Long.MAX_VALUE)).isFalse();

        change(drill, 250);
        assertThatThrownBy(() -> chosen(null)).hasMessageContaining("--life " + SECOND);

        own(FIRST, Owners.Way.TOOK);
        assertThat(chosen(null)).isEqualTo(original);
    }

    @Test
    void aSuccessorsWritesCountEvenIfOnlyItsBaseHasThem() throws IOException {
        succeed(FIRST, 100);
        own(SECOND, Owners.Way.BEGAN);
        put(
                TenantFolder.list(store, "acme").begin(store, SECOND),
                new ObjectName.Base(1, 3, 200, 0));

        own(FIRST, Owners.Way.RETURNED);

        assertThatThrownBy(() -> chosen(null)).hasMessageContaining("--life " + SECOND);
    }

    private long revisionAt(long second) throws IOException {
        return archive().plan("acme", null, new RestoreTarget.Time(second)).revision();
    }

    @Test
    void withoutReportsOnlyAnotherTenantShowsThatTheBackupRan() throws IOException {
        withoutNotes(1, 100);
        assertThatThrownBy(() -> revisionAt(500))
                .hasMessageContainingAll("up to 1970-01-01T00:01:39Z", "--allow-older");

        change(new TimelineId("other", "0001000000000001"), 600);

        assertThat(revisionAt(500)).isEqualTo(2);
    }

    private long coveredSecond(TimelineId timeline) throws IOException {
        TenantArchive saved = archive().tenant("acme");
        return saved.coveredSecond(saved.named(timeline.id()));
    }

    @Test
    void neitherARoundedTimeNorAStoppingNodeNorAWrongClockExtendsWhatIsCovered()
            throws IOException {
        TimelineId timeline = succeed(FIRST, 100);
        change(timeline, 300);
        assertThat(coveredSecond(timeline)).isEqualTo(299);

        put(timeline, new ObjectName.Segment(3, 4, 4, 400, ObjectName.Segment.UNRECORDED_MIN));
        assertThat(coveredSecond(timeline)).isEqualTo(299);

        long future = Instant.now().plus(Duration.ofDays(30)).getEpochSecond();
        put(timeline, new ObjectName.Segment(4, 5, 5, future, 0));
        new TimelineCoverage.Report(1, 1, future)
                .write(store, List.of(new TimelineCoverage(timeline.id(), 4, future, true)));
        assertThat(coveredSecond(timeline)).isEqualTo(299);
    }

    @Test
    void aReportCoversNothingWhileItsSegmentIsMissing() throws IOException {
        TimelineId timeline = succeed(FIRST, 100);
        new TimelineCoverage.Report(1, 1, 200).write(store, List.of());
        new TimelineCoverage.Report(1, 2, 900)
                .write(store, List.of(new TimelineCoverage(timeline.id(), 2, 500, false)));
        TimelineCoverage.prune(store, 0);
        assertThatThrownBy(() -> revisionAt(500)).hasMessageContaining("--allow-older");

        change(timeline, 300);

        assertThat(revisionAt(500)).isEqualTo(3);
        assertThatThrownBy(() -> revisionAt(501)).hasMessageContaining("--allow-older");
        assertThat(root.resolve("_owner/coverage").toFile().list()).hasSize(1);
    }
}
