package io.lattice.server.backup.commands;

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
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class BackupPruneCommandTest {
    private static final TimelineId REPLACED = new TimelineId("acme", "0001ba9876543210");
    private static final TimelineId CURRENT = new TimelineId("acme", "0002456789abcdef");

    @TempDir Path backup;

    /// Stores an empty base that was made at a second of 1970.
    private Path base(TimelineId timeline, long second) throws IOException {
        Path file = backup.resolve(timeline.path(new ObjectName.Base(1, 2, second, 0)));
        Files.createDirectories(file.getParent());
        return Files.createFile(file);
    }

    private void prune() {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        int status =
                new CommandLine(new BackupPruneCommand(Map.of()))
                        .setOut(out)
                        .setErr(out)
                        .execute("--from", backup.toString(), "--yes");
        assertThat(status).as(text.toString()).isZero();
    }

    @Test
    void aTimelineThatEndedBeforeTheRetentionIsDeleted() throws IOException {
        Path replaced = base(REPLACED, 100);
        Path current = base(CURRENT, 200);

        prune();

        assertThat(replaced).doesNotExist();
        assertThat(current).exists();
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
