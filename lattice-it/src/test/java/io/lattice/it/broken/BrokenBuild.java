package io.lattice.it.broken;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/// Puts all defects into the jars of a distribution: `BrokenBuild FOLDER-OF-THE-JARS`. Its nodes have the one that the system
/// property [#CHOSEN] names, and none without it.
public final class BrokenBuild {
    /// The system property that chooses a defect.
    static final String CHOSEN = "lattice.it.defect";

    private BrokenBuild() {}

    public static void main(String[] arguments) throws IOException {
        Set<Detour> missing = new HashSet<>();
        for (Defect defect : Defect.values()) {
            missing.addAll(defect.detours());
        }
        for (Path jar : jars(Path.of(arguments[0]))) {
            try (FileSystem content = FileSystems.newFileSystem(jar)) {
                for (Defect defect : Defect.values()) {
                    for (Detour detour : defect.detours()) {
                        Path file = content.getPath(detour.classFile());
                        if (Files.exists(file)) {
                            Files.write(file, detour.insert(defect, Files.readAllBytes(file)));
                            missing.remove(detour);
                        }
                    }
                }
            }
        }
        if (!missing.isEmpty()) {
            throw new IllegalStateException("no classes for " + missing);
        }
    }

    private static List<Path> jars(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.filter(file -> file.getFileName().toString().matches("lattice-.*\\.jar"))
                    .toList();
        }
    }
}
