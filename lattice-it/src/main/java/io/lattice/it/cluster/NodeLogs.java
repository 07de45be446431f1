package io.lattice.it.cluster;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import io.lattice.server.observability.PlainLines;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Writes the log lines of this JVM to the logs of its embedded nodes. Errors also go to standard
/// error, and so do warnings while no node runs. Thread-safe.
///
/// A line of a node's main thread goes only to that node's log. Any other line goes to all logs,
/// because nodes share some thread pools. As a hint, it begins with the name of the node that has
/// started its thread.
public final class NodeLogs extends UnsynchronizedAppenderBase<ILoggingEvent> {
    private static final ThreadLocal<@Nullable String> LABEL = new InheritableThreadLocal<>();
    private static final Map<Thread, PrintStream> LOGS = new ConcurrentHashMap<>();

    private final PlainLines layout = new PlainLines();

    /// Sets the hint for the calling thread, and for the threads that it starts.
    static void label(String name) {
        LABEL.set(name);
    }

    /// Registers the log of the node whose main thread is calling.
    static void open(PrintStream log) {
        LOGS.put(Thread.currentThread(), log);
    }

    static void close() {
        LOGS.remove(Thread.currentThread());
    }

    @Override
    public void start() {
        layout.setContext(getContext());
        layout.start();
        super.start();
    }

    @Override
    protected void append(ILoggingEvent event) {
        String line = Objects.requireNonNullElse(LABEL.get(), "-") + " " + layout.doLayout(event);
        PrintStream own = LOGS.get(Thread.currentThread());
        (own == null ? LOGS.values() : List.of(own)).forEach(log -> log.print(line));
        // An error may be the last line of this JVM.
        Level least = LOGS.isEmpty() ? Level.WARN : Level.ERROR;
        if (event.getLevel().isGreaterOrEqual(least)) {
            System.err.print(line);
        }
    }
}
