package io.lattice.raft.member;

import io.lattice.raft.files.PropertiesFiles;
import io.lattice.raft.log.DirectoryException;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.storage.DamagedFile;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.HeldDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Reads and writes the `IDENTITY` file, which marks a node's data directory and log directory as
/// belonging together. Both directories hold a copy with the same content.
///
/// A write creates a temporary file in both directories before it renames either into place. After
/// a crash between the two renames, the next start can therefore finish the write, and does not
/// mistake the difference for a swapped volume. Not thread-safe.
///
/// @param directories exactly two directories
record IdentityFile(List<Path> directories) {
    /// The local copies of the manifest and the catalog, which a node has before its first group.
    private static final List<String> EARLIER_FILES =
            List.of("MANIFEST", "CATALOG", "LISTED", "NAMES");

    private static final String NAME = "IDENTITY";
    private static final String SCRATCH_NAME = NAME + ".tmp";

    /// Returns the file's content for each directory; empty properties where the file is missing.
    ///
    /// @throws DirectoryException if a directory without the file contains foreign files
    List<Properties> read() throws IOException {
        finishWrite();
        List<Properties> contents = new ArrayList<>();
        for (Path directory : directories) {
            Properties content = read(directory);
            if (content == null) {
                refuseForeignFiles(directory);
            }
            contents.add(content == null ? new Properties() : content);
        }
        return contents;
    }

    /// Completes a [#write] that crashed between its two renames. In that case, the temporary file
    /// of one directory equals the final file of the other. If both files are still temporary, the
    /// write never took effect.
    private void finishWrite() throws IOException {
        for (int i = 0; i < directories.size(); i++) {
            Path waiting = directories.get(i).resolve(SCRATCH_NAME);
            Path other = directories.get(1 - i).resolve(NAME);
            if (FileTrees.exists(waiting)
                    && FileTrees.exists(other)
                    && Files.mismatch(waiting, other) == -1) {
                moveIntoPlace(directories.get(i));
            }
        }
    }

    static @Nullable Properties read(Path directory) throws IOException {
        return PropertiesFiles.read(directory.resolve(NAME));
    }

    /// Returns whether a directory has the file, and it is not damaged.
    static boolean isIntactIn(Path directory) throws IOException {
        try {
            Properties content = FileTrees.isDirectory(directory) ? read(directory) : null;
            return content != null && content.containsKey(RaftIdentity.RAFT_ID);
        } catch (DamagedFile.RefusedException _) {
            return false;
        }
    }

    /// Copies the file of one directory into the other, and says so in a sentence.
    String restoreFrom(Path intact) throws IOException {
        Path target = directories.get(1 - directories.indexOf(intact)).resolve(NAME);
        FileTrees.replace(
                target,
                Files.readAllBytes(intact.resolve(NAME)),
                target.resolveSibling(SCRATCH_NAME));
        return "%s was damaged or missing, and has been restored from its copy in %s. Check this node's disk."
                .formatted(target, intact);
    }

    /// Adds the checksum to the files of an earlier version.
    void addChecksums() throws IOException {
        for (Path directory : directories) {
            PropertiesFiles.addChecksum(directory.resolve(NAME));
        }
    }

    /// Copies the file of one directory, and that of an unfinished write, into a new directory.
    static void copy(Path source, Path target) throws IOException {
        FileTrees.createDirectories(target);
        for (String name : List.of(NAME, SCRATCH_NAME)) {
            if (FileTrees.exists(source.resolve(name))) {
                Files.copy(source.resolve(name), target.resolve(name));
            }
        }
    }

    private static void refuseForeignFiles(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            entries.map(entry -> entry.getFileName().toString())
                    .filter(name ->
                            !name.equals(DirectoryLocks.FILE)
                                    && !name.equals("lost+found")
                                    && EARLIER_FILES.stream().noneMatch(name::startsWith)
                                    && !RestoredState.isFolderOfRestore(name)
                                    && !name.startsWith(NAME))
                    .findFirst()
                    .ifPresent(name -> {
                        throw new DirectoryException(
                                "%s is not a Lattice directory: it has no %s file, but contains %s. Use an empty directory, or move its contents away."
                                        .formatted(directory, NAME, name));
                    });
        }
    }

    /// Replaces the file in both directories.
    void write(Properties content) throws IOException {
        directories.forEach(HeldDirectory::beforeWrite);
        // A write that failed between its renames still needs its temporary file.
        finishWrite();
        byte[] text =
                PropertiesFiles.encode(
                        content, "Lattice: which node these files belong to. Do not edit.");
        for (Path directory : directories) {
            Path scratch = directory.resolve(SCRATCH_NAME);
            Files.write(scratch, text);
            FileTrees.sync(scratch);
            FileTrees.sync(directory);
        }
        for (Path directory : directories) {
            moveIntoPlace(directory);
        }
    }

    private static void moveIntoPlace(Path directory) throws IOException {
        FileTrees.moveOver(directory.resolve(SCRATCH_NAME), directory.resolve(NAME));
    }
}
