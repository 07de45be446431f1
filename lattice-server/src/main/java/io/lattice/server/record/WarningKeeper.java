package io.lattice.server.record;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import com.google.common.base.Ascii;
import io.lattice.gateway.audit.LogField;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.gateway.inspect.SlowRequests;
import io.lattice.proto.inspect.LoggedLine;
import io.lattice.proto.inspect.RecordEntry;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.helpers.MessageFormatter;

/// Passes the warnings and errors of the log to the record, so that a support bundle has them wherever the log goes. Each line
/// also gets a bare form, which cannot name a key: it has only Lattice's own sentences, numbers and stack frames. Thread-safe.
final class WarningKeeper extends UnsynchronizedAppenderBase<ILoggingEvent> {
    private static final String HIDDEN = "(hidden)";
    private static final int CHARS_MAX = 4_000;
    private static final int FRAMES_MAX = 12;

    private final Consumer<RecordEntry> record;

    WarningKeeper(Consumer<RecordEntry> record) {
        this.record = record;
    }

    private static ch.qos.logback.classic.Logger root() {
        return ((LoggerContext) LoggerFactory.getILoggerFactory())
                .getLogger(Logger.ROOT_LOGGER_NAME);
    }

    @Override
    public void start() {
        setContext(root().getLoggerContext());
        super.start();
        root().addAppender(this);
    }

    @Override
    public void stop() {
        root().detachAppender(this);
        super.stop();
    }

    /// Keeps an error that the log gets only after the record is closed.
    void keep(String message, Throwable failure) {
        ch.qos.logback.classic.Logger logger =
                root().getLoggerContext().getLogger(WarningKeeper.class);
        append(
                new LoggingEvent(
                        WarningKeeper.class.getName(),
                        logger,
                        Level.ERROR,
                        message,
                        failure,
                        null));
    }

    @Override
    protected void append(ILoggingEvent event) {
        if (!event.getLevel().isGreaterOrEqual(Level.WARN)) {
            return;
        }
        String logger = event.getLoggerName();
        LoggedLine.Builder line =
                LoggedLine.newBuilder()
                        .setHead(
                                "%s %s %s"
                                        .formatted(
                                                Instant.ofEpochMilli(event.getTimeStamp()),
                                                event.getLevel(),
                                                logger.substring(logger.lastIndexOf('.') + 1)))
                        .setText(
                                text(event.getFormattedMessage(), event.getThrowableProxy(), false))
                        .setBareText(text(bareMessage(event), event.getThrowableProxy(), true));
        RecordEntry.Builder entry = RecordEntry.newBuilder();
        record.accept(
                (logger.equals(SlowRequests.class.getName())
                                ? entry.setSlowRequest(line)
                                : entry.setWarning(line))
                        .build());
    }

    private static String bareMessage(ILoggingEvent event) {
        Object[] arguments = event.getArgumentArray();
        if (arguments == null || arguments.length == 0) {
            // A library may have put anything into its message.
            return event.getLoggerName().startsWith("io.lattice.") ? event.getMessage() : HIDDEN;
        }
        return MessageFormatter.basicArrayFormat(
                event.getMessage(), Arrays.stream(arguments).map(WarningKeeper::bare).toArray());
    }

    private static Object bare(@Nullable Object argument) {
        return switch (argument) {
            case Number _, Boolean _, Enum<?> _, Duration _ -> String.valueOf(argument);
            case LogField(var name, var value) ->
                    new LogField(name, name.equals("method") ? value : bare(value));
            case null, default -> HIDDEN;
        };
    }

    private static String text(String message, @Nullable IThrowableProxy failure, boolean bare) {
        StringBuilder text =
                new StringBuilder(
                        VisibleText.line(Ascii.truncate(String.valueOf(message), CHARS_MAX, "…")));
        for (IThrowableProxy cause = failure;
                cause != null && text.length() < CHARS_MAX;
                cause = cause.getCause()) {
            text.append("\n  ").append(cause.getClassName());
            if (!bare && cause.getMessage() != null) {
                text.append(": ")
                        .append(
                                VisibleText.line(
                                        Ascii.truncate(cause.getMessage(), CHARS_MAX, "…")));
            }
            Arrays.stream(cause.getStackTraceElementProxyArray())
                    .limit(FRAMES_MAX)
                    .forEach(frame -> text.append("\n    ").append(frame));
        }
        return text.toString();
    }
}
