package io.lattice.it.cluster;

import com.google.common.util.concurrent.Uninterruptibles;
import io.lattice.server.cli.HostProcess;
import io.lattice.server.cli.Main;
import io.lattice.server.config.LatticeConfig.Telemetry;
import io.lattice.server.observability.LogForm;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Runs the program `lattice` in this JVM, which saves the seconds in which a new JVM loads and
/// compiles its classes. Its sockets, files, Ratis and RocksDB are real. Thread-safe.
///
/// The program can only be stopped as SIGTERM would stop it. It shares the heap, an empty input and
/// the metrics of the process, and a fatal error of a node ends this JVM.
final class EmbeddedLattice extends Process {
    /// A node serves its first clients a moment before its start returns.
    private static final Duration START_GRACE = Duration.ofSeconds(3);

    static {
        // A command that asks a question would otherwise read the test runner's channel.
        System.setIn(InputStream.nullInputStream());
    }

    private final String name;
    private final PrintStream out;
    private final PrintStream err;
    private final Thread main;
    private final CompletableFuture<Boolean> started = new CompletableFuture<>();
    private final AtomicBoolean stopping = new AtomicBoolean();
    private volatile Runnable shutdown = () -> {};
    private volatile @Nullable Thread stopper;
    private volatile int status = 1;

    /// Starts the program. Its output is appended to the files, which may be the same.
    EmbeddedLattice(String name, Invocation invocation, Path out, Path err) throws IOException {
        StartCount.noteEmbedded(invocation.arguments());
        this.name = name;
        this.out = appendingTo(out);
        this.err = appendingTo(err);
        this.main = Thread.ofPlatform().name("main").daemon().unstarted(() -> run(invocation));
        main.start();
    }

    private static PrintStream appendingTo(Path file) throws IOException {
        return new PrintStream(
                new FileOutputStream(file.toFile(), true), true, StandardCharsets.UTF_8);
    }

    private void run(Invocation invocation) {
        NodeLogs.label(name);
        try (out;
                err) {
            int returned =
                    Main.runIn(
                            new Host(),
                            out,
                            err,
                            invocation.environment(),
                            invocation.arguments().toArray(String[]::new));
            Thread running = stopper;
            if (running == null) {
                status = returned;
            } else {
                Uninterruptibles.joinUninterruptibly(running);
            }
        } finally {
            NodeLogs.close();
            started.complete(false);
        }
    }

    /// Stops a node that has started, and interrupts anything else.
    @Override
    public void destroy() {
        if (!stopping.compareAndSet(false, true)) {
            return;
        }
        var _ =
                started.thenAccept(serves -> {
                    if (serves) {
                        Thread stop =
                                Thread.ofPlatform().name("lattice-shutdown").unstarted(shutdown);
                        stopper = stop;
                        stop.start();
                    }
                });
        CompletableFuture.delayedExecutor(START_GRACE.toMillis(), TimeUnit.MILLISECONDS)
                .execute(() -> {
                    if (!started.isDone()) {
                        main.interrupt();
                    }
                });
    }

    @Override
    public int waitFor() throws InterruptedException {
        main.join();
        return status;
    }

    @Override
    public boolean waitFor(long timeout, TimeUnit unit) throws InterruptedException {
        return main.join(Duration.ofNanos(unit.toNanos(timeout)));
    }

    @Override
    public boolean isAlive() {
        return main.isAlive();
    }

    @Override
    public int exitValue() {
        if (isAlive()) {
            throw new IllegalThreadStateException("the program is still running");
        }
        return status;
    }

    @Override
    public Stream<ProcessHandle> descendants() {
        return Stream.empty();
    }

    @Override
    public OutputStream getOutputStream() {
        return OutputStream.nullOutputStream();
    }

    @Override
    public InputStream getInputStream() {
        return InputStream.nullInputStream();
    }

    @Override
    public InputStream getErrorStream() {
        return InputStream.nullInputStream();
    }

    private final class Host implements HostProcess {
        @Override
        public void startLog(Telemetry telemetry, LogForm form) {
            NodeLogs.open(out);
        }

        @Override
        public void onShutdown(Runnable action) {
            shutdown =
                    () -> {
                        NodeLogs.label(name);
                        action.run();
                    };
        }

        @Override
        public void ready() {
            started.complete(true);
        }

        @Override
        public void halt(int exitStatus) {
            status = exitStatus;
        }
    }
}
