package io.lattice.it.cluster;

import com.google.common.base.Splitter;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds the programs that tests run: the pinned etcd tools, Lattice itself, the JVM.
public final class Tools {
    /// The timeout for building all tools, including Go's downloads.
    private static final Duration BUILD_LIMIT = Duration.ofMinutes(10);

    private Tools() {}

    /// Returns the root of the checkout: the system property `lattice.root` if set, otherwise the
    /// nearest enclosing directory that contains `scripts/mvn`.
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

    /// Returns the path of the pinned tool `name` (`etcd`, `etcdctl`). Searches the directories in
    /// the system property `lattice.tools` and the environment variable LATTICE_TOOLS, then the
    /// checkout's `.tools`, where a missing tool is built.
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
        // The script waits for any build that is already running.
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

    /// Returns the command that launches Lattice: `bin/lattice` of the distribution in the system
    /// property `lattice.dist`, otherwise a JVM like this one on this class path.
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
                                // A test node lives for seconds, so startup dominates its cost.
                                "-XX:TieredStopAtLevel=1",
                                "-XX:+UseSerialGC",
                                "-XX:MetaspaceSize=128m",
                                "-Xmx512m",
                                // Page faults are expensive in virtual machines.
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
                                Stream.concat(
                                                classPath.stream(),
                                                Stream.of(ClassCache.harnessJar()))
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
