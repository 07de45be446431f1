package io.lattice.statemachine.raft;

import io.lattice.statemachine.storage.DamagedFileException;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// What a member keeps of its latest repair: the finding, and the damaged file if that is not too
/// large. Both are gathered in `repair/` before the database is replaced. That folder becomes
/// `repaired/` once the replacement is open, so a crash in between does not look like a second damage.
///
/// A repair never fails because of these files. Thread-safe.
final class RepairRecord {
    private static final Logger LOG = LoggerFactory.getLogger(RepairRecord.class);

    static final String PENDING = "repair";
    static final String COMPLETE = "repaired";
    private static final String FINDING = "finding.txt";
    private static final long SAMPLE_BYTES_MAX = 128L << 20;

    private final Path root;
    private volatile @Nullable Instant last;

    /// Whether [#deleteSample] has anything to do.
    private volatile boolean mayHaveSample = true;

    /// Creates the record of the store below a data directory.
    RepairRecord(Path root) {
        this.root = root;
    }

    /// Reads what earlier processes have recorded.
    void load() throws IOException {
        Path finding = folder().resolve(FINDING);
        last = FileTrees.exists(finding) ? Files.getLastModifiedTime(finding).toInstant() : null;
    }

    /// Returns the folder with the evidence of the latest repair.
    Path folder() {
        return root.resolve(COMPLETE);
    }

    /// Returns the time of the latest repair, or null if there was none.
    @Nullable Instant last() {
        return last;
    }

    /// Returns whether the latest repair was within a day of an instant.
    boolean isRecentAt(Instant instant) {
        Instant repaired = last;
        return repaired != null
                && Duration.between(repaired, instant).abs().compareTo(RepairStatus.SUSPECT_FOR)
                        < 0;
    }

    /// Keeps the evidence from a database that is about to be replaced.
    synchronized void begin(DamagedFileException damage, Path database) {
        Path pending = root.resolve(PENDING);
        // The finding may name the file's link in a checkpoint, which may be gone by now.
        Path file =
                Files.exists(damage.file())
                        ? damage.file()
                        : database.resolve(damage.file().getFileName());
        begin("%s: %s".formatted(damage.file(), damage.finding()));
        try {
            if (Files.isRegularFile(file) && Files.size(file) <= SAMPLE_BYTES_MAX) {
                // A link needs no read, and keeps the file system from reusing a bad sector.
                Files.createLink(pending.resolve(file.getFileName()), file);
            }
        } catch (IOException e) {
            LOG.warn(
                    "could not save a sample of the damaged file {} for diagnosis. The repair continues.",
                    file,
                    e);
        }
    }

    /// Keeps only a description of the damage.
    synchronized void begin(String finding) {
        Path pending = root.resolve(PENDING);
        try {
            FileTrees.delete(pending);
            FileTrees.createDirectories(pending);
            FileTrees.replace(
                    pending.resolve(FINDING), (finding + "\n").getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            LOG.warn("could not record the damage in {}. The repair continues.", pending, e);
        }
    }

    /// Returns whether [#begin] was called, perhaps by an earlier process, without [#complete].
    boolean isPending() throws IOException {
        return FileTrees.exists(root.resolve(PENDING));
    }

    /// Records that the database has been replaced.
    synchronized void complete() {
        last = Instant.now();
        mayHaveSample = true;
        try {
            FileTrees.delete(folder());
            FileTrees.moveOver(root.resolve(PENDING), folder());
        } catch (IOException e) {
            LOG.warn(
                    "could not record the completed repair on disk, so this member will not remember it after a restart. The repair itself has succeeded. Check this node's disk and its free space.",
                    e);
        }
    }

    /// Deletes the damaged file, which may hold data that clients have deleted since. Repeating it costs nothing.
    void deleteSample() throws IOException {
        if (mayHaveSample) {
            deleteAllButFinding();
        }
    }

    private synchronized void deleteAllButFinding() throws IOException {
        for (Path file : FileTrees.list(folder())) {
            if (!file.endsWith(FINDING)) {
                FileTrees.delete(file);
            }
        }
        mayHaveSample = false;
    }
}
