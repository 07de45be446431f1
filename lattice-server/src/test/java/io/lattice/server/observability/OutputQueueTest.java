package io.lattice.server.observability;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/// Each test begins with an output that is blocked in its first line. The count of dropped lines and
/// the flush belong to the whole process.
@Isolated
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class OutputQueueTest {
    private final ConcurrentLinkedQueue<String> written = new ConcurrentLinkedQueue<>();
    private final CompletableFuture<Void> flows = new CompletableFuture<>();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private final OutputQueue queue =
            OutputQueue.open(
                    line -> {
                        written.add(new String(line, UTF_8).strip());
                        flows.join();
                    },
                    count -> ("dropped " + count).getBytes(UTF_8),
                    () -> closed.complete(null));

    @BeforeEach
    void block() {
        add("first");
        await().until(() -> !written.isEmpty());
    }

    @Test
    void tooManyLinesDisplaceTheOldestWhichAreCountedAndReportedOnce() {
        long before = OutputQueue.droppedLines();
        List<String> lines =
                IntStream.range(0, OutputQueue.LINES_MAX + 3).mapToObj(Integer::toString).toList();

        lines.forEach(this::add);

        assertThat(OutputQueue.droppedLines() - before).isEqualTo(3);
        List<String> all = drain();
        assertThat(all).startsWith("first", "dropped 3");
        assertThat(all.subList(2, all.size())).isEqualTo(lines.subList(3, lines.size()));
    }

    @Test
    void tooManyBytesDisplaceTheOldestLines() {
        String filling = " ".repeat(OutputQueue.BYTES_MAX / 3);

        List.of("a", "b", "c").forEach(line -> add(line + filling));

        assertThat(drain()).containsExactly("first", "dropped 1", "b", "c");
    }

    @Test
    void aLineThatCanNeverFitDisplacesNoOther() {
        add("a");
        add("b".repeat(OutputQueue.BYTES_MAX + 1));

        assertThat(drain()).containsExactly("first", "dropped 1", "a");
    }

    @Test
    void aFlushGivesUpOnABlockedOutput() {
        add("last");

        OutputQueue.flushAll();

        assertThat(written).containsExactly("first");
        assertThat(drain()).containsExactly("first", "last");
    }

    private void add(String line) {
        queue.add(line.getBytes(UTF_8));
    }

    private List<String> drain() {
        flows.complete(null);
        queue.close();
        closed.join();
        return List.copyOf(written);
    }
}
