package io.lattice.raft.powercut;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;

/// Notes what a process syncs, for a [PowerCut]: a small C library that is loaded before the C library. It needs gcc.
///
/// @param library the compiled library
/// @param root the folder whose files count
/// @param notes where the notes go
public record SyncRecorder(Path library, Path root, Path notes) {
    private static final String SOURCE = "sync_recorder.c";

    /// Compiles the library, and makes the folders.
    ///
    /// @param folder where all goes
    public static SyncRecorder create(Path folder) throws IOException, InterruptedException {
        Path real = folder.toRealPath();
        Path source = real.resolve(SOURCE);
        Path library = real.resolve("sync_recorder.so");
        try (InputStream text = SyncRecorder.class.getResourceAsStream(SOURCE)) {
            Files.copy(Objects.requireNonNull(text, SOURCE), source);
        }
        Process gcc =
                new ProcessBuilder(
                                "gcc",
                                "-shared",
                                "-fPIC",
                                "-O1",
                                "-o",
                                library.toString(),
                                source.toString(),
                                "-ldl")
                        .redirectErrorStream(true)
                        .start();
        String said = new String(gcc.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (gcc.waitFor() != 0) {
            throw new IllegalStateException("gcc: " + said);
        }
        return new SyncRecorder(
                library,
                Files.createDirectory(real.resolve("files")),
                Files.createDirectory(real.resolve("notes")));
    }

    /// What the process must have in its environment.
    public Map<String, String> environment() {
        return Map.of(
                "LD_PRELOAD",
                library.toString(),
                "LATTICE_SYNC_ROOT",
                root.toString(),
                "LATTICE_SYNC_NOTES",
                notes.toString());
    }
}
