package io.lattice.raft;

import io.lattice.raft.ratis.RatisProperties;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.server.RaftServer;
import org.awaitility.Awaitility;

/// What is done to a [TestNode] from outside.
final class NodeFaults {
    private NodeFaults() {}

    /// Has Ratis lose all permits of this leadership for entries under way. By itself it loses one when an entry is
    /// applied before it is registered; nothing that it shows takes one for good.
    static void exhaustPermits(TestNode node) throws ReflectiveOperationException {
        RaftServer.Division division = node.handle().view().division();
        Object role = invoke(division, "getRole");
        Object leader = ((Optional<?>) invoke(role, "getLeaderState")).orElseThrow();
        Method acquire =
                leader.getClass().getDeclaredMethod("tryAcquirePendingRequest", Message.class);
        acquire.setAccessible(true);
        AtomicInteger lost = new AtomicInteger();
        // An entry gives its permit back a moment after its outcome is known.
        Awaitility.await()
                .atMost(Duration.ofSeconds(TestNode.CALL_SECONDS))
                .until(() -> {
                    while (acquire.invoke(leader, Message.EMPTY) != null) {
                        lost.incrementAndGet();
                    }
                    return lost.get() == RatisProperties.PERMITS;
                });
    }

    private static Object invoke(Object target, String method) throws ReflectiveOperationException {
        Method found = target.getClass().getDeclaredMethod(method);
        found.setAccessible(true);
        return found.invoke(target);
    }

    /// Copies both directories as they are now, which is what a kill of the process at this instant would leave. Begins
    /// anew if a file disappears meanwhile.
    static TestNode.Plan copyAsKilled(TestNode.Plan settings, Path root) throws IOException {
        boolean copied = false;
        while (!copied) {
            try {
                FileTrees.delete(root);
                copy(settings.walDirectory(), root.resolve("wal"));
                copy(settings.dataDirectory(), root.resolve("data"));
                copied = true;
            } catch (NoSuchFileException e) {
                copied = false;
            } catch (UncheckedIOException e) {
                if (!(e.getCause() instanceof NoSuchFileException)) {
                    throw e;
                }
            }
        }
        return TestNode.settings(root, settings.nodeId(), settings.peers());
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> tree = Files.walk(from)) {
            for (Path source : (Iterable<Path>) tree::iterator) {
                Path target = to.resolve(from.relativize(source).toString());
                if (Files.isDirectory(source)) {
                    Files.createDirectories(target);
                } else {
                    Files.copy(source, target);
                }
            }
        }
    }
}
