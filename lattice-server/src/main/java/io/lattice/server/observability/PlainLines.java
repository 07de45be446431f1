package io.lattice.server.observability;

import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.StackTraceElementProxy;
import io.lattice.gateway.audit.VisibleText;

/// Lays out the plain-text log: one line for each event, followed by the stack trace if there is
/// one. Messages may contain what clients sent, so they are written as [VisibleText].
public final class PlainLines extends PatternLayout {
    private static final String PATTERN =
            "%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level %logger{0} [%thread] %msg%nopex";

    public PlainLines() {
        setPattern(PATTERN);
    }

    @Override
    public String doLayout(ILoggingEvent event) {
        String line = VisibleText.line(super.doLayout(event)) + '\n';
        IThrowableProxy error = event.getThrowableProxy();
        return error == null ? line : line + trace(error);
    }

    /// Returns a stack trace in Java's usual form, with each exception's message on one line.
    static String trace(IThrowableProxy error) {
        StringBuilder text = new StringBuilder();
        appendTrace(text, "", "", error);
        return text.toString();
    }

    private static void appendTrace(
            StringBuilder text, String indent, String caption, IThrowableProxy error) {
        text.append(indent).append(caption).append(error.getClassName());
        if (error.getMessage() != null) {
            text.append(": ").append(VisibleText.line(error.getMessage()));
        }
        text.append('\n');
        StackTraceElementProxy[] frames = error.getStackTraceElementProxyArray();
        int common = error.getCommonFrames();
        for (int i = 0; i < frames.length - common; i++) {
            text.append(indent)
                    .append('\t')
                    .append(VisibleText.line(frames[i].toString()))
                    .append('\n');
        }
        if (common > 0) {
            text.append(indent).append("\t... ").append(common).append(" common frames omitted\n");
        }
        for (IThrowableProxy suppressed : error.getSuppressed()) {
            appendTrace(text, indent + '\t', "Suppressed: ", suppressed);
        }
        if (error.getCause() != null) {
            appendTrace(text, indent, "Caused by: ", error.getCause());
        }
    }
}
