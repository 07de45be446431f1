package io.lattice.it.cluster;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.rocksdb.util.Environment;

/// Builds a JVM ahead-of-time cache and unpacks the native libraries once for all test nodes that
/// start from the same jars. Loading and linking classes otherwise takes half the CPU time of each
/// start. On first use, [CacheTraining] creates the cache.
final class ClassCache {
    private static final Duration LIMIT = Duration.ofMinutes(8);

    /// The system property that tells the training run not to wait for its own result.
    private static final String TRAINING = "lattice.training";

    private static final String READY = "ready";
    private static final String LIBRARIES = "native";

    private static List<String> made = List.of();

    private ClassCache() {}

    /// Returns the cache options for a JVM that runs `command`. Returns none if `classPath`
    /// contains directories, which prevent caching.
    static synchronized List<String> options(List<String> command, List<Path> classPath) {
        if (made.isEmpty()
                && !Boolean.getBoolean(TRAINING)
                && classPath.stream().allMatch(Files::isRegularFile)) {
            Path cache = find(command, classPath);
            made =
                    List.of(
                            "-XX:AOTCache=" + cache,
                            "-Djava.library.path=" + cache.resolveSibling(LIBRARIES));
        }
        return made;
    }

    /// Returns the jar with [CacheTraining]. A cache is valid only with the class path of its training.
    static Path harnessJar() {
        return folder().resolve(READY).resolve("harness.jar");
    }

    private static Path folder() {
        return Tools.root().resolve("lattice-it/target/class-cache");
    }

    private static Path find(List<String> command, List<Path> classPath) {
        Path folder = folder();
        Path cache = folder.resolve(READY).resolve(fingerprint(command, classPath) + ".aot");
        try {
            Files.createDirectories(folder);
            // Other test processes wait while the first one builds the cache.
            try (FileChannel channel =
                            FileChannel.open(
                                    folder.resolve("lock"),
                                    StandardOpenOption.CREATE,
                                    StandardOpenOption.WRITE);
                    FileLock _ = channel.lock()) {
                if (!Files.exists(cache)) {
                    // Delete older caches: each takes 80 MB, and their jars are gone.
                    TestCluster.deleteTree(folder.resolve(READY));
                    unpackLibraries(
                            classPath, Files.createDirectories(cache.resolveSibling(LIBRARIES)));
                    Path fresh = folder.resolve("new.aot");
                    train(ServerFolder.of("class-cache"), command, fresh);
                    Files.move(fresh, cache, StandardCopyOption.ATOMIC_MOVE);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot make " + cache, e);
        }
        return cache;
    }

    private static void unpackLibraries(List<Path> jars, Path folder) throws IOException {
        String rocksdb = Environment.getJniLibraryFileName("rocksdb");
        for (Path jar : jars) {
            try (JarFile file = new JarFile(jar.toFile())) {
                List<JarEntry> libraries =
                        file.stream()
                                .filter(entry ->
                                        entry.getName().equals(rocksdb)
                                                || entry.getName()
                                                        .matches("META-INF/native/.*\\.so"))
                                .toList();
                for (JarEntry library : libraries) {
                    String name = Path.of(library.getName()).getFileName().toString();
                    try (InputStream content = file.getInputStream(library)) {
                        var _ = Files.copy(content, folder.resolve(name));
                    }
                }
            }
        }
    }

    /// The JVM ignores a cache whose jars have changed.
    private static String fingerprint(List<String> command, List<Path> classPath) {
        Hasher hasher = Hashing.sha256().newHasher();
        command.forEach(word -> hasher.putString(word + "\n", StandardCharsets.UTF_8));
        try {
            for (Path jar : classPath) {
                hasher.putString(jar + "\n", StandardCharsets.UTF_8)
                        .putLong(Files.size(jar))
                        .putLong(Files.getLastModifiedTime(jar).toMillis());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return hasher.hash().toString().substring(0, 16);
    }

    private static void train(Path directory, List<String> command, Path cache) {
        String jar = Path.of(command.getFirst()).resolveSibling("jar").toString();
        String classes = Tools.root().resolve("lattice-it/target/classes").toString();
        Command.run(
                        LIMIT,
                        List.of(
                                jar,
                                "cf",
                                harnessJar().toString(),
                                "-C",
                                classes,
                                "io/lattice/it/cluster"))
                .orThrow();

        List<String> training = new ArrayList<>(command.subList(0, command.size() - 1));
        training.addAll(
                List.of(
                        "-XX:AOTCacheOutput=" + cache,
                        "-Djava.library.path=" + harnessJar().resolveSibling(LIBRARIES),
                        "-Dlattice.root=" + Tools.root(),
                        "-D" + TRAINING + "=true",
                        CacheTraining.class.getName(),
                        directory.toString()));
        TestCluster.deleteTree(directory);
        Command.run(LIMIT, training).orThrow();
        TestCluster.deleteTree(directory);
    }
}
