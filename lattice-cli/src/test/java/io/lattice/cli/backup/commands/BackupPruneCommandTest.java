package io.lattice.cli.backup.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.lattice.server.backup.format.ErasureMark;
import io.lattice.server.backup.format.ObjectName;
import io.lattice.server.backup.format.TimelineId;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class BackupPruneCommandTest {
    private static final TimelineId REPLACED = new TimelineId("acme", "0001ba9876543210");
    private static final TimelineId CURRENT = new TimelineId("acme", "0002456789abcdef");

    private static final String LIFE = "a".repeat(16);
    private static final String NONE = "0".repeat(16);

    @TempDir Path backup;

    /// Stores an empty base that was made at a second of 1970.
    private Path base(TimelineId timeline, long second) throws IOException {
        Path file = backup.resolve(timeline.path(new ObjectName.Base(1, 2, second, 0)));
        Files.createDirectories(file.getParent());
        return Files.createFile(file);
    }

    private void prune() {
        var _ = prune(0, "--retention=7d");
    }

    private void note(String path) throws IOException {
        Path file = backup.resolve(path + "-00000000");
        Files.createDirectories(file.getParent());
        Files.createFile(file);
    }

    private String prune(int expected, String... options) {
        List<String> arguments = new ArrayList<>(List.of("--from", backup.toString(), "--yes"));
        arguments.addAll(List.of(options));
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        int status =
                new CommandLine(new BackupPruneCommand(Map.of()))
                        .setOut(out)
                        .setErr(out)
                        .execute(arguments.toArray(String[]::new));
        assertThat(status).as(text.toString()).isEqualTo(expected);
        return text.toString();
    }

    @Test
    void aTimelineWithoutALifeMayBeIdleAndTheRetentionIsNeverGuessed() throws IOException {
        Path idle = base(REPLACED, 100);
        base(CURRENT, 200);

        assertThat(prune(1)).contains("the retention is unknown");
        assertThat(prune(0, "--retention=7d")).contains("--timeline " + REPLACED.id());

        assertThat(idle).exists();
    }

    @Test
    void aTimelineThatEndedBeforeTheRetentionIsDeleted() throws IOException {
        Path replaced = base(REPLACED, 100);
        Path current = base(CURRENT, 200);
        note("_owner/owner-1-%s-%s-began".formatted(LIFE, NONE));
        note("_owner/settings-1-%s-7776000000-5000-%s".formatted(LIFE, NONE));
        note("acme/life-%s-%s".formatted(REPLACED.id(), LIFE));
        note("acme/life-%s-%s".formatted(CURRENT.id(), LIFE));

        assertThat(prune(1, "--tenant=acme", "--timeline", CURRENT.id()))
                .contains("the current timeline");
        assertThat(prune(0))
                .contains("retention is 90d", "can no longer be restored: revisions 2 to 2");

        assertThat(replaced).doesNotExist();
        assertThat(current).exists();
    }

    @Test
    void aShorterRetentionIsRecordedOnlyIfItIsForAllTenants() throws IOException {
        base(CURRENT, 200);
        note("_owner/owner-1-%s-%s-began".formatted(LIFE, NONE));
        note("_owner/settings-1-%s-7776000000-5000-%s".formatted(LIFE, NONE));

        prune(0, "--retention=1d", "--dry-run");
        prune(0, "--retention=1d", "--tenant=acme");
        assertThat(prune(0, "--retention=30d")).contains("from 90d to 30d");

        assertThat(prune(0)).contains("retention is 30d");
    }

    @Test
    void anIdleTimelineStaysAlthoughTheClusterThatItReplacedWentOnWriting() throws IOException {
        Path replaced = base(REPLACED, 300);
        Path current = base(CURRENT, 200);

        prune();

        assertThat(replaced).exists();
        assertThat(current).exists();
    }

    private Path erasure(TimelineId timeline, long second) throws IOException {
        return Files.createFile(backup.resolve(new ErasureMark(timeline, second).path()));
    }

    @Test
    void aTenantThatWasErasedBeforeTheRetentionIsDeletedWithAllItsTimelines() throws IOException {
        base(REPLACED, 250);
        base(CURRENT, 200);
        erasure(CURRENT, 300);

        prune();

        assertThat(backup.resolve("acme")).isEmptyDirectory();
    }

    @Test
    void aTenantThatWasErasedWithinTheRetentionStays() throws IOException {
        Path base = base(CURRENT, 200);
        Path erasure = erasure(CURRENT, Instant.now().getEpochSecond());

        prune();

        assertThat(base).exists();
        assertThat(erasure).exists();
    }

    /// An interrupted prune has left the mark, and a new tenant counts its timelines from 1 again.
    @Test
    void anErasureLeavesALaterTenantOfThatNameAlone() throws IOException {
        Path later = base(REPLACED, 400);
        Path erasure = erasure(CURRENT, 300);

        prune();

        assertThat(later).exists();
        assertThat(erasure).doesNotExist();
    }

    @Test
    void aTimelineThatWentOnAfterItsMarkStays() throws IOException {
        Path live = base(CURRENT, 10_000);
        erasure(CURRENT, 300);

        prune();

        assertThat(live).exists();
    }
}
