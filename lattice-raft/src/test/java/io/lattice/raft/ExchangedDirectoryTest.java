package io.lattice.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.lattice.raft.member.NodeSettings;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Another directory takes the place of one of a running node's, as when a disk is mounted late.
@Timeout(120)
class ExchangedDirectoryTest {
    @TempDir Path root;

    /// The threads that have met the fatal error. They stand still there, as in a process that halts.
    private final List<String> halted = new CopyOnWriteArrayList<>();

    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private TestNode node;
    private NodeSettings settings;
    private Path exchanged;

    @BeforeEach
    void start() throws Exception {
        TestNode.Plan plan = TestNode.settings(root, "n1", TestNode.addresses(1));
        settings = plan.raft().node();
        BiConsumer<String, Throwable> halt =
                (what, _) -> {
                    halted.add(Thread.currentThread().getName() + ": " + what);
                    released.join();
                };
        node = TestNode.start(plan, 1_000_000, halt);
        await().atMost(TestNodes.LIMIT).until(node::leads);
        node.put("a", "1");
    }

    @AfterEach
    void stop() throws IOException {
        FileTrees.delete(Files.move(exchanged, root.resolve("other")));
        Files.move(root.resolve("hidden"), exchanged);
        released.complete(null);
        node.close();
    }

    /// Puts a directory with the same folders, and a lock file as its only file, in a directory's place.
    private void exchange(Path directory) throws IOException {
        Path other = root.resolve("other");
        try (Stream<Path> tree = Files.walk(directory)) {
            for (Path folder : tree.filter(Files::isDirectory).toList()) {
                Files.createDirectories(other.resolve(directory.relativize(folder)));
            }
        }
        Files.createFile(other.resolve("LOCK"));
        Files.move(directory, root.resolve("hidden"));
        exchanged = Files.move(other, directory);
    }

    private void assertHaltsWithoutWriting(String thread) throws IOException {
        await().atMost(TestNodes.LIMIT)
                .until(() -> halted.stream().anyMatch(it -> it.matches(thread + ": .*")));
        assertThat(halted.getFirst()).contains(exchanged + " is no longer the directory");
        try (Stream<Path> tree = Files.walk(exchanged)) {
            assertThat(tree.filter(Files::isRegularFile))
                    .containsExactly(exchanged.resolve("LOCK"));
        }
    }

    @Test
    void anIdleNodeStops() throws Exception {
        exchange(settings.dataDirectory());

        assertHaltsWithoutWriting("lattice-directories");
    }

    @Test
    void aWriteIsNeitherLoggedNorAcknowledged() throws Exception {
        exchange(settings.walDirectory());

        CompletableFuture<Long> write =
                CompletableFuture.supplyAsync(
                                () -> node.putAsync("b", "2"), Thread.ofPlatform().daemon()::start)
                        .thenCompose(revision -> revision);

        assertHaltsWithoutWriting("(?!lattice-directories).*");
        assertThat(write).isNotDone();
    }

    @Test
    void rocksDbCreatesNoTable() throws Exception {
        exchange(settings.dataDirectory());

        Thread.ofPlatform().daemon().start(() -> node.handle().store().flush());

        assertHaltsWithoutWriting("Thread-\\d+");
    }
}
