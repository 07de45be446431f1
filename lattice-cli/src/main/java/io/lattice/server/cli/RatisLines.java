package io.lattice.server.cli;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Rewrites the warnings and errors of Ratis, which are meant for its developers. It drops those that belong to any change of
/// leader, explains the frequent others, and says of the rest where they come from and what to do. At the log level `debug`, it
/// is not used. Thread-safe.
final class RatisLines extends UnsynchronizedAppenderBase<ILoggingEvent> {
    private static final Pattern LONG_SLEEP =
            Pattern.compile("Unexpected long sleep.* took extra (\\d{1,18})ns");

    /// A leader lists its followers in such lines when it steps down.
    private static final Pattern FOLLOWER_STATE = Pattern.compile("^Follower \\S+->\\S+\\(c-?\\d");

    private final LoggerContext loggers;

    private RatisLines(LoggerContext loggers) {
        this.loggers = loggers;
    }

    /// Puts the rewriting between the loggers of Ratis and the outputs of the log.
    static void install(LoggerContext loggers) {
        RatisLines lines = new RatisLines(loggers);
        lines.setContext(loggers);
        lines.start();
        Logger ratis = loggers.getLogger("org.apache.ratis");
        ratis.addAppender(lines);
        ratis.setAdditive(false);
    }

    @Override
    protected void append(ILoggingEvent line) {
        String text = String.valueOf(line.getFormattedMessage());
        if (isPartOfElection(text)) {
            return;
        }
        Matcher sleep = LONG_SLEEP.matcher(text);
        if (sleep.find()) {
            pass(
                    line,
                    "this process did not run for about {} ms. Pauses delay requests, and long ones cause elections. If they repeat, check the machine's CPU limit, load and swap.",
                    TimeUnit.NANOSECONDS.toMillis(Long.parseLong(sleep.group(1))));
        } else if (text.contains("Lost leadership on term")) {
            pass(
                    line,
                    "this node has stopped leading, because a majority of the members did not respond in time. They elect a leader once they reach each other. `lattice status` shows which are missing. Ratis says: {}",
                    text);
        } else {
            pass(
                    line,
                    "the Raft library reports a problem. No action is needed if `lattice status` finds none. Ratis says: {}",
                    text);
        }
    }

    /// The node reports a lost peer and a new leader itself.
    private static boolean isPartOfElection(String text) {
        return text.contains("Failed to recognize")
                || (text.contains("APPEND_ENTRIES onError")
                        && text.endsWith("CANCELLED: client cancelled"))
                || FOLLOWER_STATE.matcher(text).find();
    }

    private void pass(ILoggingEvent line, String message, Object argument) {
        LoggingEvent rewritten =
                new LoggingEvent(
                        Logger.FQCN,
                        loggers.getLogger(line.getLoggerName()),
                        line.getLevel(),
                        message,
                        null,
                        new Object[] {argument});
        if (line.getThrowableProxy() instanceof ThrowableProxy failure) {
            rewritten.setThrowableProxy(failure);
        }
        loggers.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME).callAppenders(rewritten);
    }
}
