package io.lattice.raft.member;

import io.lattice.raft.files.TextFiles;
import io.lattice.raft.log.DirectoryException;
import io.lattice.statemachine.backup.RestoredState;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A file `IDENTITY` in each of a node's two directories, with the same content, that marks them as belonging together.
///
/// It is written beside both places before it is moved into either, so that a crash between the two moves is finished at
/// the next start and isn't taken for a swapped volume. Not thread-safe.
///
/// @param directories two
record IdentityFile(List<Path> directories) {
    /// The copy of the control plane's manifest, which may be written before the identity.
    private static final String MANIFEST_COPY = "MANIFEST";

    private static final String NAME = "IDENTITY";
    private static final String SCRATCH_NAME = NAME + ".tmp";

    /// What it says in each directory, empty where there is none.
    ///
    /// @throws DirectoryException if a directory without it holds something else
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

    /// Makes the second move of a [#write] that died after the first: what stands in one directory waits in the
    /// other. A file that waits in both was never in force.
    private void finishWrite() throws IOException {
        for (int i = 0; i < directories.size(); i++) {
            Path waiting = directories.get(i).resolve(SCRATCH_NAME);
            Path other = directories.get(1 - i).resolve(NAME);
            if (Files.exists(waiting)
                    && Files.exists(other)
                    && Files.mismatch(waiting, other) == -1) {
                moveIntoPlace(directories.get(i));
            }
        }
    }

    static @Nullable Properties read(Path directory) throws IOException {
        Path file = directory.resolve(NAME);
        return Files.exists(file) ? TextFiles.properties(file) : null;
    }

    private static void refuseForeignFiles(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            entries.map(entry -> entry.getFileName().toString())
                    .filter(name ->
                            !name.equals(DirectoryLocks.FILE)
                                    && !name.equals("lost+found")
                                    // The control plane's manifest is there before the node has its
                                    // place.
                                    && !name.startsWith(MANIFEST_COPY)
                                    && !name.equals(RestoredState.FOLDER)
                                    && !name.startsWith(NAME))
                    .findFirst()
                    .ifPresent(name -> {
                        throw new DirectoryException(
                                "%s has no %s file but holds %s: it isn't a directory of Lattice; allowed: an empty one"
                                        .formatted(directory, NAME, name));
                    });
        }
    }

    /// Replaces it in both directories.
    void write(Properties content) throws IOException {
        StringWriter text = new StringWriter();
        content.store(text, "Lattice: which node these files belong to. Do not edit.");
        for (Path directory : directories) {
            Path scratch = directory.resolve(SCRATCH_NAME);
            Files.writeString(scratch, text.toString());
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
