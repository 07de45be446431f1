package io.lattice.it.cluster;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import io.lattice.server.observability.PlainLines;
import java.io.PrintStream;
import org.jspecify.annotations.Nullable;

/// Writes each log line of this JVM to the log of the embedded node that has started its thread.
/// Other warnings and errors go to standard error.
///
/// Nodes share some thread pools, so a line may land in a neighbour's log. A test that depends on
/// a node's log must therefore give that node a process.
public final class NodeLogs extends UnsynchronizedAppenderBase<ILoggingEvent> {
    private static final ThreadLocal<@Nullable PrintStream> LOG = new InheritableThreadLocal<>();

    private final PlainLines layout = new PlainLines();

    /// Sets the log of the calling thread, and of the threads that it starts.
    static void sendTo(PrintStream log) {
        LOG.set(log);
    }

    @Override
    public void start() {
        layout.setContext(getContext());
        layout.start();
        super.start();
    }

    @Override
    protected void append(ILoggingEvent event) {
        String line = layout.doLayout(event);
        PrintStream log = LOG.get();
        if (log != null) {
            log.print(line);
        }
        // The log of a stopped node is closed. An error may be the last line of this JVM.
        Level least = log == null || log.checkError() ? Level.WARN : Level.ERROR;
        if (event.getLevel().isGreaterOrEqual(least)) {
            System.err.print(line);
        }
    }
}
