package io.lattice.server.cli;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.encoder.EncoderBase;
import io.lattice.gateway.audit.LogField;
import io.lattice.server.config.LogOutputs;
import io.lattice.server.observability.OutputQueue;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.function.LongFunction;

/// A Logback appender that never waits for its output. It encodes each line on the thread that logs
/// it, and leaves the writing to an [OutputQueue].
final class QueuedAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
    private final Encoder<ILoggingEvent> encoder;
    private final OutputQueue queue;

    private QueuedAppender(Encoder<ILoggingEvent> encoder, OutputQueue queue) {
        this.encoder = encoder;
        this.queue = queue;
    }

    /// Creates and starts the appender for one of the targets of `outputs`.
    static QueuedAppender open(
            LoggerContext context,
            LogOutputs outputs,
            String target,
            Encoder<ILoggingEvent> encoder) {
        Logger logger = context.getLogger(OutputQueue.class);
        LongFunction<byte[]> notice = count -> encoder.encode(dropped(logger, count));
        OutputQueue queue =
                switch (target) {
                    case LogOutputs.STDOUT -> toStream(System.out, notice);
                    case LogOutputs.STDERR -> toStream(System.err, notice);
                    default -> {
                        var file =
                                RollingFile.open(
                                        context,
                                        target,
                                        Path.of(target),
                                        new EncodedLines(),
                                        outputs.fileBytesMax(),
                                        outputs.filesMax());
                        yield OutputQueue.open(file::doAppend, notice, file::stop);
                    }
                };
        QueuedAppender appender = new QueuedAppender(encoder, queue);
        appender.setContext(context);
        appender.setName(target);
        appender.start();
        return appender;
    }

    private static OutputQueue toStream(PrintStream stream, LongFunction<byte[]> notice) {
        return OutputQueue.open(line -> StandardStreams.write(stream, line), notice, () -> {});
    }

    private static ILoggingEvent dropped(Logger logger, long count) {
        return new LoggingEvent(
                Logger.FQCN,
                logger,
                Level.WARN,
                StandardStreams.DROPPED + "{}",
                null,
                new Object[] {LogField.keyValue("left_out", count)});
    }

    @Override
    protected void append(ILoggingEvent event) {
        queue.add(encoder.encode(event));
    }

    @Override
    public void stop() {
        super.stop();
        queue.close();
    }

    /// The encoder of a file that gets its lines already encoded.
    private static final class EncodedLines extends EncoderBase<byte[]> {
        @Override
        public byte[] headerBytes() {
            return new byte[0];
        }

        @Override
        public byte[] encode(byte[] line) {
            return line;
        }

        @Override
        public byte[] footerBytes() {
            return new byte[0];
        }
    }
}
