package io.lattice.server.cli;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.rolling.FixedWindowRollingPolicy;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy;
import ch.qos.logback.core.util.Duration;
import ch.qos.logback.core.util.FileSize;
import java.nio.file.Path;

/// Creates Logback appenders that rotate a log file by size. A full file is renamed to `FILE.1`,
/// the previous one to `FILE.2`, and so on.
final class RollingFile {
    private static final long SIZE_CHECK_MS = 100;

    private RollingFile() {}

    /// Creates and starts an appender.
    ///
    /// @param filesMax the number of rotated files to keep
    static <E> RollingFileAppender<E> open(
            LoggerContext context,
            String name,
            Path path,
            Encoder<E> encoder,
            long bytesMax,
            int filesMax) {
        RollingFileAppender<E> file = new RollingFileAppender<>();
        file.setContext(context);
        file.setName(name);
        file.setFile(path.toString());
        file.setEncoder(encoder);
        FixedWindowRollingPolicy older = new FixedWindowRollingPolicy();
        older.setContext(context);
        older.setParent(file);
        older.setFileNamePattern(path + ".%i");
        older.setMinIndex(1);
        older.setMaxIndex(filesMax);
        older.start();
        SizeBasedTriggeringPolicy<E> size = new SizeBasedTriggeringPolicy<>();
        size.setContext(context);
        size.setMaxFileSize(new FileSize(bytesMax));
        // By default Logback checks the size once a minute, and a busy node would far exceed it.
        size.setCheckIncrement(Duration.buildByMilliseconds(SIZE_CHECK_MS));
        size.start();
        file.setRollingPolicy(older);
        file.setTriggeringPolicy(size);
        file.start();
        return file;
    }
}
