package io.lattice.server.cli;

import io.lattice.server.observability.OutputQueue;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/// Keeps `System.out` and `System.err` from blocking in a process that runs a node. Libraries and
/// the Java runtime print to them on any thread.
final class StandardStreams {
    /// The start of the notice that takes the place of dropped lines.
    static final String DROPPED =
            "the log output was too slow, and lines were dropped. The node keeps running. If it repeats, check the disk or the program that receives the log: ";

    private static final AtomicBoolean QUEUED = new AtomicBoolean();

    private StandardStreams() {}

    /// Puts an [OutputQueue] in front of each stream, and makes `System.exit` flush all queues. Only
    /// the first call has an effect.
    static void queue() {
        if (QUEUED.compareAndSet(false, true)) {
            System.setOut(queued(System.out));
            System.setErr(queued(System.err));
            Runtime.getRuntime()
                    .addShutdownHook(new Thread(OutputQueue::flushAll, "lattice-log-flush"));
        }
    }

    /// Writes to a stream, and waits for it.
    static void write(PrintStream stream, byte[] line) {
        stream.write(line, 0, line.length);
        stream.flush();
    }

    /// Returns a stream that follows a later replacement of a standard stream.
    static OutputStream following(Supplier<PrintStream> current) {
        return new ArrayStream() {
            @Override
            public void write(byte[] bytes, int from, int length) {
                current.get().write(bytes, from, length);
            }

            @Override
            public void flush() {
                current.get().flush();
            }
        };
    }

    private static PrintStream queued(PrintStream direct) {
        OutputQueue queue =
                OutputQueue.open(
                        line -> write(direct, line),
                        count ->
                                (DROPPED + "left_out=" + count + '\n')
                                        .getBytes(StandardCharsets.UTF_8),
                        () -> {});
        OutputStream queueing =
                new ArrayStream() {
                    @Override
                    public void write(byte[] bytes, int from, int length) {
                        queue.add(Arrays.copyOfRange(bytes, from, from + length));
                    }
                };
        return new PrintStream(queueing, false, direct.charset());
    }

    /// A stream whose subclasses only write arrays.
    private abstract static class ArrayStream extends OutputStream {
        @Override
        public abstract void write(byte[] bytes, int from, int length) throws IOException;

        @Override
        public void write(int oneByte) throws IOException {
            write(new byte[] {(byte) oneByte}, 0, 1);
        }
    }
}
