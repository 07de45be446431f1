package io.lattice.server.observability;

import com.google.common.util.concurrent.Uninterruptibles;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// The lines that wait for one output of the log. A thread of its own writes them, so that a full
/// pipe or a hung disk holds up neither another thread nor another output.
///
/// A full queue drops its oldest lines, because the newest ones say why a process ends. A notice
/// takes their place in the output. Logback's `AsyncAppender` is not used, because it drops the
/// newest lines, does not count them, and has no limit in bytes. Thread-safe.
public final class OutputQueue {
    /// The limits of the waiting lines. The writer may hold as much again.
    static final int LINES_MAX = 10_000;

    static final int BYTES_MAX = 2 << 20;

    /// How long an exit waits for all outputs together.
    private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(1);

    private static final Set<OutputQueue> OPEN = ConcurrentHashMap.newKeySet();
    private static final LongAdder DROPPED = new LongAdder();

    private final Consumer<byte[]> output;
    private final LongFunction<byte[]> notice;

    // Guarded by this.
    private Batch waiting = new Batch();
    private @Nullable Batch taken;
    private boolean closed;

    /// The lines that the writer takes at once, and the number of those dropped before them.
    private static final class Batch {
        private final ArrayDeque<byte[]> lines = new ArrayDeque<>();
        private final CountDownLatch written = new CountDownLatch(1);
        private int bytes;
        private long dropped;

        void add(byte[] line) {
            if (line.length > BYTES_MAX) {
                countDropped();
                return;
            }
            lines.add(line);
            bytes += line.length;
            while (lines.size() > LINES_MAX || bytes > BYTES_MAX) {
                bytes -= lines.remove().length;
                countDropped();
            }
        }

        private void countDropped() {
            dropped++;
            DROPPED.increment();
        }

        boolean isEmpty() {
            return lines.isEmpty() && dropped == 0;
        }
    }

    private OutputQueue(Consumer<byte[]> output, LongFunction<byte[]> notice) {
        this.output = output;
        this.notice = notice;
    }

    /// Creates a queue and starts its writer.
    ///
    /// @param output writes one line; it may block, but must not throw
    /// @param notice returns the line that reports a number of dropped lines
    /// @param closeOutput runs on the writer's thread after [#close] and the last line
    public static OutputQueue open(
            Consumer<byte[]> output, LongFunction<byte[]> notice, Runnable closeOutput) {
        OutputQueue queue = new OutputQueue(output, notice);
        OPEN.add(queue);
        Thread.ofPlatform()
                .name("lattice-log")
                .daemon()
                .start(() -> {
                    try {
                        queue.writeUntilClosed();
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    } finally {
                        OPEN.remove(queue);
                        closeOutput.run();
                    }
                });
        return queue;
    }

    /// Queues a line. Never waits for the output.
    public synchronized void add(byte[] line) {
        waiting.add(line);
        notifyAll();
    }

    /// Lets the writer end once it has written the queued lines.
    public synchronized void close() {
        closed = true;
        notifyAll();
    }

    /// Waits until all queues have written the lines that they have now, but for at most a second.
    /// An interrupt does not end the wait.
    public static void flushAll() {
        long deadline = System.nanoTime() + FLUSH_TIMEOUT.toNanos();
        for (OutputQueue queue : OPEN) {
            CountDownLatch written = queue.lastBatchWritten();
            var _ =
                    Uninterruptibles.awaitUninterruptibly(
                            written, deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
        }
    }

    /// Returns the number of lines that all queues of the process have dropped.
    static long droppedLines() {
        return DROPPED.sum();
    }

    private synchronized CountDownLatch lastBatchWritten() {
        if (!waiting.isEmpty()) {
            return waiting.written;
        }
        return taken == null ? new CountDownLatch(0) : taken.written;
    }

    private void writeUntilClosed() throws InterruptedException {
        for (Batch batch = take(); batch != null; batch = take()) {
            if (batch.dropped > 0) {
                output.accept(notice.apply(batch.dropped));
            }
            while (!batch.lines.isEmpty()) {
                output.accept(batch.lines.remove());
            }
            batch.written.countDown();
        }
    }

    /// Waits for lines. Returns null if the queue is closed and empty.
    private synchronized @Nullable Batch take() throws InterruptedException {
        while (waiting.isEmpty()) {
            if (closed) {
                return null;
            }
            wait();
        }
        taken = waiting;
        waiting = new Batch();
        return taken;
    }
}
