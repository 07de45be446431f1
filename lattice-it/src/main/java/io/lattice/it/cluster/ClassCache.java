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
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.rocksdb.util.Environment;

/// Builds a JVM ahead-of-time cache and unpacks the native libraries once for all test nodes that
/// start from the same jars. Loading and linking classes otherwise takes half the CPU time of each
/// start. On first use, a three-node training run creates the cache.
final class ClassCache {
    /// The timeout for starting uncached nodes, and for their shutdown, during which the JVM writes
    /// the cache.
    private static final Duration LIMIT = Duration.ofMinutes(4);

    private static final int NODES = 3;
    private static final int REQUESTS = 500;

    /// Extends the shutdown timeout, because a node that exceeds it exits without writing the
    /// cache.
    private static final String PATIENCE =
            "[admin]\nshutdown_timeout_ms = %d\n".formatted(LIMIT.toMillis());

    private static final String READY = "ready";
    private static final String LIBRARIES = "native";

    private static List<String> made = List.of();

    private ClassCache() {}

    /// Returns the cache options for a JVM that runs `command`. Returns none if `classPath`
    /// contains directories, which prevent caching.
    static synchronized List<String> options(List<String> command, List<Path> classPath) {
        if (made.isEmpty() && classPath.stream().allMatch(Files::isRegularFile)) {
            Path cache = find(command, classPath);
            made =
                    List.of(
                            "-XX:AOTCache=" + cache,
                            "-Djava.library.path=" + cache.resolveSibling(LIBRARIES));
        }
        return made;
    }

    private static Path find(List<String> command, List<Path> classPath) {
        Path folder = Tools.root().resolve("lattice-it/target/class-cache");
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
                    train(folder.resolve("training"), command, fresh);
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
        TestCluster.deleteTree(directory);
        ServerKind kind = new Trainees(new LatticeKind(PATIENCE), command, cache);
        try (TestCluster cluster =
                TestCluster.prepare(TestCluster.Plan.secure(kind, NODES, directory))) {
            for (int i = 0; i < NODES; i++) {
                cluster.startNode(i);
            }
            for (int i = 0; i < NODES; i++) {
                cluster.awaitReady(i, LIMIT);
            }
            // Send requests so that the classes that serve them are loaded.
            NodeClient client = cluster.client(0);
            client.grantWithKeys(1, LIMIT.toSeconds(), "trained/", REQUESTS);
            for (int i = 0; i < REQUESTS; i++) {
                var _ = client.linearizableProbe();
            }
            ServerProcess trainee = cluster.process(0);
            int exit = trainee.terminate(LIMIT);
            if (exit != 0 || !Files.exists(cache)) {
                throw new IllegalStateException(
                        "no class cache after a training run" + trainee.logTail(60));
            }
        }
        TestCluster.deleteTree(directory);
    }

    /// Starts the uncached nodes of the training run. The first node writes the class cache.
    ///
    /// @param java the command line up to the node's arguments
    record Trainees(LatticeKind lattice, List<String> java, Path cache) implements ServerKind {
        @Override
        public void prepare(NodeSpec node, Layout layout) {
            lattice.prepare(node, layout);
        }

        @Override
        public List<String> command(NodeSpec node, Layout layout, boolean rejoining) {
            List<String> command = new ArrayList<>(java);
            if (node.equals(layout.nodes().getFirst())) {
                command.add(1, "-XX:AOTCacheOutput=" + cache);
            }
            command.addAll(LatticeKind.arguments(node));
            return command;
        }

        @Override
        public Map<String, String> environment(NodeSpec node) {
            return lattice.environment(node);
        }
    }
}
