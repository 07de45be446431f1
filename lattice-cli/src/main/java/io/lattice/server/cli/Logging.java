package io.lattice.server.cli;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LogbackServiceProvider;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.Layout;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import io.lattice.gateway.audit.AuditLog;
import io.lattice.server.config.LatticeConfig;
import io.lattice.server.config.LatticeConfig.LogLevel;
import io.lattice.server.config.LatticeConfig.Telemetry;
import io.lattice.server.observability.EtcdConsoleLines;
import io.lattice.server.observability.EtcdLog;
import io.lattice.server.observability.JsonLines;
import io.lattice.server.observability.LogForm;
import io.lattice.server.observability.PlainLines;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

/// Configures Logback for the process. By default the log goes to standard output, where the
/// service manager or container runtime collects it. No thread waits for a node's log
/// ([QueuedAppender]).
final class Logging {
    private static final String OWN = "io.lattice";

    /// The loggers that dump HTTP/2 frames or requests to S3 at debug level, including passwords,
    /// tokens and stored data.
    private static final List<String> LOG_SECRETS =
            List.of("io.grpc.netty", "software.amazon.awssdk", "sun.net.www");

    /// The logger that warns with a stack trace about every malformed request, such as one with
    /// oversized headers. The client receives an error anyway. This field keeps the logger alive,
    /// because `java.util.logging` holds loggers only weakly.
    private static final java.util.logging.Logger CLIENTS_ERRORS =
            java.util.logging.Logger.getLogger("io.grpc.netty.NettyServerHandler");

    /// The logger that warns with a stack trace whenever a peer's host name does not resolve, as
    /// while its pod starts. The node reports that cause itself, in one line.
    private static final java.util.logging.Logger NAME_ERRORS =
            java.util.logging.Logger.getLogger("io.grpc.internal.ManagedChannelImpl");

    private Logging() {}

    /// Selects Logback as the SLF4J provider, which saves a search of all jars at startup. Must be
    /// called before the first logger is created.
    static void useLogback() {
        System.setProperty(
                LoggerFactory.PROVIDER_PROPERTY_KEY, LogbackServiceProvider.class.getName());
        System.setProperty("slf4j.internal.verbosity", "WARN");
    }

    /// Replaces the current logging setup with one in Lattice's own form.
    static void configure(Telemetry telemetry) {
        configure(telemetry, LogForm.LATTICE);
    }

    /// Replaces the current logging setup. Lattice logs at the configured level. Libraries use the
    /// same level, except that `info` is raised to `warn` for them.
    static void configure(Telemetry telemetry, LogForm form) {
        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        context.reset();
        ch.qos.logback.classic.Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        // Set the levels first, so that no thread writes messages below them.
        root.setLevel(libraryLevel(telemetry.logLevel()));
        context.getLogger(OWN).setLevel(level(telemetry.logLevel()));
        context.getLogger(EtcdLog.LOGGER)
                .setLevel(form == LogForm.ETCD ? level(telemetry.logLevel()) : Level.OFF);
        if (root.getLevel().toInt() < Level.INFO_INT) {
            LOG_SECRETS.forEach(name -> context.getLogger(name).setLevel(Level.INFO));
        } else {
            RatisLines.install(context);
        }
        telemetry
                .logOutputs()
                .targets()
                .forEach(target -> {
                    Appender<ILoggingEvent> appender = appender(context, telemetry, form, target);
                    appender.addFilter(new LateLines());
                    root.addAppender(appender);
                });
        auditLog(context, telemetry.auditLog());
        redirectJavaLogging(telemetry.logLevel());
    }

    /// A filter that drops messages below the configured level. A thread may start logging such a
    /// message during a reset of the Logback context, when all levels are enabled.
    private static final class LateLines extends Filter<ILoggingEvent> {
        @Override
        public FilterReply decide(ILoggingEvent line) {
            LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
            return context.getLogger(line.getLoggerName()).isEnabledFor(line.getLevel())
                    ? FilterReply.NEUTRAL
                    : FilterReply.DENY;
        }
    }

    private static Appender<ILoggingEvent> appender(
            LoggerContext context, Telemetry telemetry, LogForm form, String target) {
        Encoder<ILoggingEvent> encoder =
                telemetry.jsonLogs() ? new JsonLines(form) : plainEncoder(context, form);
        encoder.setContext(context);
        encoder.start();
        return QueuedAppender.open(context, telemetry.logOutputs(), target, encoder);
    }

    /// Restricts logging to errors, for commands that print their results.
    static void errorsOnly() {
        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        ch.qos.logback.classic.Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        root.setLevel(Level.ERROR);
        root.iteratorForAppenders()
                .forEachRemaining(appender -> {
                    if (appender instanceof ConsoleAppender<ILoggingEvent> console) {
                        console.setEncoder(plainEncoder(context, LogForm.LATTICE));
                    }
                });
        redirectJavaLogging(LogLevel.ERROR);
    }

    /// Sends the audit log to its own file, regardless of the log level. Its lines are not queued,
    /// because each is written before its call ends.
    private static void auditLog(LoggerContext context, LatticeConfig.@Nullable AuditLog audit) {
        ch.qos.logback.classic.Logger logger = context.getLogger(AuditLog.LOGGER);
        logger.setAdditive(false);
        logger.setLevel(audit == null ? Level.OFF : Level.INFO);
        if (audit == null) {
            return;
        }
        JsonLines encoder = new JsonLines();
        encoder.setContext(context);
        encoder.start();
        logger.addAppender(
                RollingFile.open(
                        context,
                        "audit",
                        audit.path(),
                        encoder,
                        audit.bytesMax(),
                        audit.filesMax()));
    }

    /// Redirects `java.util.logging`, which gRPC uses, to SLF4J. Also sets its level, so that
    /// discarded messages are never built.
    private static void redirectJavaLogging(LogLevel level) {
        SLF4JBridgeHandler.removeHandlersForRootLogger();
        SLF4JBridgeHandler.install();
        CLIENTS_ERRORS.setFilter(line -> !"Stream Error".equals(line.getMessage()));
        NAME_ERRORS.setFilter(
                line -> !String.valueOf(line.getMessage()).contains("Failed to resolve name"));
        java.util.logging.Logger.getLogger("")
                .setLevel(
                        switch (level) {
                            case ERROR -> java.util.logging.Level.SEVERE;
                            case WARN, INFO -> java.util.logging.Level.WARNING;
                            case DEBUG -> java.util.logging.Level.FINE;
                            case TRACE -> java.util.logging.Level.FINEST;
                        });
    }

    private static Encoder<ILoggingEvent> plainEncoder(LoggerContext context, LogForm form) {
        Layout<ILoggingEvent> layout =
                form == LogForm.ETCD ? new EtcdConsoleLines() : new PlainLines();
        layout.setContext(context);
        layout.start();
        LayoutWrappingEncoder<ILoggingEvent> encoder = new LayoutWrappingEncoder<>();
        encoder.setLayout(layout);
        return encoder;
    }

    private static Level level(LogLevel level) {
        return switch (level) {
            case ERROR -> Level.ERROR;
            case WARN -> Level.WARN;
            case INFO -> Level.INFO;
            case DEBUG -> Level.DEBUG;
            case TRACE -> Level.TRACE;
        };
    }

    private static Level libraryLevel(LogLevel level) {
        return level == LogLevel.INFO ? Level.WARN : level(level);
    }
}
