package io.lattice.cli.backup.restore;

import io.lattice.server.backup.objects.FileFailures;
import io.lattice.server.catalog.SeenNames;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.backup.UnfinishedRestore;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Reserves a data directory for one restore. A lock keeps other restores out. The folder of that lock
/// keeps a node from starting ([UnfinishedRestore]), also after the restore was killed.
///
/// Not thread-safe.
public final class RestoreClaim implements AutoCloseable {

    private static final String LOCK = "LOCK";

    private final Path directory;
    private final Path mark;

    /// The directory and its parents, as far as this claim has created them. The deepest is first.
    private final List<Path> created = new ArrayList<>();

    /// Whether the directory held a killed restore.
    private final boolean inherited;

    private final FileChannel lock;
    private boolean finished;

    private RestoreClaim(Path directory) throws IOException {
        this.directory = directory;
        this.mark = directory.resolve(UnfinishedRestore.MARK);
        for (Path folder = directory;
                folder != null && !FileTrees.exists(folder);
                folder = folder.getParent()) {
            if (!folder.endsWith(".") && !folder.endsWith("..")) {
                created.add(folder);
            }
        }
        FileTrees.createPrivateDirectory(directory);
        boolean marked = isMarked(directory);
        this.inherited = !create(mark) || marked;
        this.lock =
                FileChannel.open(
                        mark.resolve(LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    }

    /// Claims a directory, and deletes what a killed restore has left there.
    ///
    /// @throws IOException if the directory has data, or another restore is using it
    public static RestoreClaim take(Path directory) throws IOException {
        requireUsable("--data-dir", directory);
        RestoreClaim claim = new RestoreClaim(directory);
        try {
            claim.begin();
            return claim;
        } catch (IOException | RuntimeException e) {
            claim.lock.close();
            FileFailures.throwIfOfDisk(e, "--data-dir", directory);
            throw e;
        }
    }

    private static boolean create(Path folder) throws IOException {
        try {
            Files.createDirectory(folder);
            return true;
        } catch (FileAlreadyExistsException e) {
            return false;
        }
    }

    private void begin() throws IOException {
        // A restore deletes the file before it releases its lock.
        if (lock.tryLock() == null || !FileTrees.exists(mark.resolve(LOCK))) {
            throw new IOException(
                    "another restore into --data-dir %s is running. Wait until it has finished."
                            .formatted(directory));
        }
        // Another restore may have finished since the first check.
        Optional<Path> data = firstData(directory, inherited);
        if (data.isPresent()) {
            removeOwnMark();
            throw notEmpty("--data-dir", directory, data.get());
        }
        FileTrees.sync(directory);
        deleteOutput();
    }

    /// Checks that a directory is absent or empty.
    public static void requireEmpty(String option, Path directory) throws IOException {
        requireUsable(option, directory);
        if (isMarked(directory)) {
            throw new IOException(
                    "%s %s contains an unfinished restore. Pass an empty directory or a new one."
                            .formatted(option, directory));
        }
    }

    /// Checks that a directory is absent, is empty, or holds only an unfinished restore.
    private static void requireUsable(String option, Path directory) throws IOException {
        if (FileTrees.exists(directory) && !FileTrees.isDirectory(directory)) {
            throw new IOException(option + ": " + directory + " is not a directory");
        }
        Optional<Path> data = firstData(directory, isMarked(directory));
        if (data.isPresent()) {
            throw notEmpty(option, directory, data.get());
        }
    }

    /// Returns whether a directory holds more than an unfinished restore.
    public static boolean hasData(Path directory) throws IOException {
        return firstData(directory, isMarked(directory)).isPresent();
    }

    /// Deletes what a killed restore has left, so that a node can start without data.
    public static void discardUnfinished(Path directory) throws IOException {
        if (isMarked(directory)) {
            try (RestoreClaim claim = take(directory)) {
                claim.finish();
            }
        }
    }

    private static boolean isMarked(Path directory) {
        return UnfinishedRestore.FOLDERS.stream()
                .map(directory::resolve)
                .anyMatch(FileTrees::existsUnchecked);
    }

    private static Optional<Path> firstData(Path directory, boolean unfinished) throws IOException {
        return FileTrees.list(directory).stream()
                .filter(entry -> !entry.endsWith("lost+found"))
                .filter(entry -> UnfinishedRestore.FOLDERS.stream().noneMatch(entry::endsWith))
                .filter(entry -> !unfinished || !isOutput(entry))
                .findFirst();
    }

    private static boolean isOutput(Path entry) {
        String name = RestoredState.finishedName(String.valueOf(entry.getFileName()));
        return name.equals(SeenNames.FILE) || RestoredState.isFolderOfRestore(name);
    }

    private static IOException notEmpty(String option, Path directory, Path entry) {
        return new IOException(
                "%s %s is not empty: it contains \"%s\". Move its contents away, or pass an empty directory or a new one."
                        .formatted(option, directory, entry.getFileName()));
    }

    private void deleteOutput() throws IOException {
        for (Path entry : FileTrees.list(directory)) {
            if (isOutput(entry)) {
                FileTrees.delete(entry);
            }
        }
        // Earlier versions have built their groups here.
        for (Path entry : FileTrees.list(mark)) {
            if (!entry.endsWith(LOCK)) {
                FileTrees.delete(entry);
            }
        }
    }

    private void removeOwnMark() throws IOException {
        if (!inherited) {
            FileTrees.delete(mark);
        }
    }

    /// Declares the restore complete. A node may start on the directory from now on.
    public void finish() throws IOException {
        FileTrees.sync(directory);
        FileTrees.delete(mark);
        FileTrees.sync(directory);
        finished = true;
    }

    /// Releases the directory. Without [#finish], it deletes the output, and a killed restore's mark stays.
    @Override
    public void close() throws IOException {
        try (lock) {
            if (!finished) {
                // The last step of the restore may have failed after it had deleted the mark.
                var _ = create(mark);
                deleteOutput();
                removeOwnMark();
                deleteCreated();
            }
        }
    }

    private void deleteCreated() throws IOException {
        try {
            for (Path folder : created) {
                Files.deleteIfExists(folder);
            }
        } catch (DirectoryNotEmptyException _) {
            // Another program has put files there, such as the restore of another node.
        }
    }
}
