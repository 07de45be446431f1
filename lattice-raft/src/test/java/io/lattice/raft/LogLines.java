package io.lattice.raft;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.read.ListAppender;
import ch.qos.logback.core.spi.FilterReply;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.slf4j.LoggerFactory;

/// What a class logs from now on.
final class LogLines implements AutoCloseable {
    private final Logger logger;
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();

    private LogLines(Logger logger) {
        this.logger = logger;
    }

    /// What it logs at INFO or above, whatever the tests' configuration says.
    static LogLines of(Class<?> logging) {
        return of(logging.getName());
    }

    /// As [#of], for all classes of a package.
    static LogLines of(Package logging) {
        return of(logging.getName());
    }

    /// As [#of], by the name of a class that can't be named otherwise.
    static LogLines of(String name) {
        LogLines log = new LogLines((Logger) LoggerFactory.getLogger(name));
        log.lines.start();
        log.logger.addAppender(log.lines);
        log.logger.setLevel(Level.INFO);
        return log;
    }

    /// Runs something on the thread that logs such a line, before it goes on; the first time only.
    void whenOne(Predicate<String> which, Runnable action) {
        AtomicBoolean done = new AtomicBoolean();
        lines.addFilter(
                new Filter<>() {
                    @Override
                    public FilterReply decide(ILoggingEvent event) {
                        if (which.test(event.getFormattedMessage())
                                && done.compareAndSet(false, true)) {
                            action.run();
                        }
                        return FilterReply.NEUTRAL;
                    }
                });
    }

    /// Lines that contain this.
    long countWith(String part) {
        return count(line -> line.contains(part));
    }

    /// Lines that begin so.
    long count(String start) {
        return count(line -> line.startsWith(start));
    }

    /// Such lines. Other tests may run beside, and cause some too.
    long count(Predicate<String> which) {
        return List.copyOf(lines.list).stream()
                .map(ILoggingEvent::getFormattedMessage)
                .filter(which)
                .count();
    }

    @Override
    public void close() {
        logger.detachAppender(lines);
        logger.setLevel(null);
        lines.stop();
    }
}
