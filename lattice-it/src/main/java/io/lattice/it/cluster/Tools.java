package io.lattice.it.cluster;

import com.google.common.base.Splitter;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Finds the programs that tests run: the pinned etcd tools, Lattice itself, the JVM.
public final class Tools {
    /// Building all tools, with what Go has to download.
    private static final Duration BUILD_LIMIT = Duration.ofMinutes(10);

    private Tools() {}

    /// The root of the checkout: the nearest folder upwards that holds `scripts/mvn`, or the system
    /// property `lattice.root`.
    public static Path root() {
        String given = System.getProperty("lattice.root");
        if (given != null) {
            return Path.of(given);
        }
        for (Path dir = Path.of("").toAbsolutePath(); dir != null; dir = dir.getParent()) {
            if (Files.isRegularFile(dir.resolve("scripts/mvn"))) {
                return dir;
            }
        }
        throw new IllegalStateException(
                "not inside a checkout of Lattice (no scripts/mvn upwards of "
                        + Path.of("").toAbsolutePath()
                        + "): set -Dlattice.root");
    }

    /// The pinned tool `name` (`etcd`, `etcdctl`): from the folder in the system property
    /// `lattice.tools` or the environment variable LATTICE_TOOLS, else from `.tools` of the checkout, where it is
    /// built if it isn't there.
    public static Path pinned(String name) {
        List<Path> folders = new ArrayList<>();
        addFolder(folders, System.getProperty("lattice.tools"));
        addFolder(folders, System.getenv("LATTICE_TOOLS"));
        folders.add(root().resolve(".tools"));
        for (Path folder : folders) {
            Path tool = folder.resolve(name);
            if (Files.isExecutable(tool)) {
                return tool;
            }
        }
        // Waits for another build that is under way.
        var _ =
                Command.run(
                                BUILD_LIMIT,
                                List.of(root().resolve("scripts/tools/build").toString(), name))
                        .orThrow();
        return root().resolve(".tools").resolve(name);
    }

    private static void addFolder(List<Path> folders, @Nullable String folder) {
        if (folder != null && !folder.isBlank()) {
            folders.add(Path.of(folder));
        }
    }

    /// What Lattice's command line starts with: `bin/lattice` of the distribution in the system property
    /// `lattice.dist`, else a JVM like this one on this class path.
    public static List<String> lattice() {
        String dist = System.getProperty("lattice.dist");
        if (dist != null) {
            return List.of(Path.of(dist, "bin", "lattice").toString());
        }
        List<Path> classPath = classPath();
        List<String> command =
                new ArrayList<>(
                        List.of(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "--enable-native-access=ALL-UNNAMED",
                                "--sun-misc-unsafe-memory-access=allow",
                                "-XX:+UseCompactObjectHeaders",
                                "-XX:+PerfDisableSharedMem",
                                "-XX:+ExitOnOutOfMemoryError",
                                // A test node lives for seconds: what it costs is its start.
                                "-XX:TieredStopAtLevel=1",
                                "-XX:+UseSerialGC",
                                "-XX:MetaspaceSize=128m",
                                "-Xmx512m",
                                // Page faults are dear in virtual machines.
                                "-Xmn32m",
                                "-XX:+UseTransparentHugePages",
                                // The class cache is mapped as it is, and only what runs is
                                // compiled.
                                "-XX:+UnlockDiagnosticVMOptions",
                                "-XX:ArchiveRelocationMode=0",
                                "-XX:-AOTRecordTraining",
                                "-Dio.netty.leakDetection.level=disabled",
                                "-Dio.netty.jfr.enabled=false",
                                // Classes for reflective calls are made at each start.
                                "-Djdk.reflect.useNativeAccessorOnly=true",
                                "-cp",
                                classPath.stream()
                                        .map(Path::toString)
                                        .collect(Collectors.joining(File.pathSeparator)),
                                "io.lattice.server.cli.Main"));
        command.addAll(1, ClassCache.options(command, classPath));
        return command;
    }

    /// This JVM's class path without the tests and what drives them.
    private static List<Path> classPath() {
        Path tests = root().resolve("lattice-it");
        return Splitter.on(File.pathSeparatorChar)
                .omitEmptyStrings()
                .splitToStream(System.getProperty("java.class.path", ""))
                .map(entry -> Path.of(entry).toAbsolutePath())
                .filter(entry -> !entry.startsWith(tests))
                .toList();
    }
}
