package io.lattice.server.cli;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.rolling.FixedWindowRollingPolicy;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy;
import ch.qos.logback.core.util.Duration;
import ch.qos.logback.core.util.FileSize;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;
import java.util.Set;

/// Creates Logback appenders that rotate a log file by size. A full file is renamed to `FILE.1`,
/// the previous one to `FILE.2`, and so on.
///
/// Logs contain keys, so a new file has the mode 600, and other users lose their access to existing
/// files. Access that the operator has given to the file's group is kept across rotations.
final class RollingFile {
    private static final long SIZE_CHECK_MS = 100;
    private static final Set<PosixFilePermission> OTHERS =
            PosixFilePermissions.fromString("------rwx");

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
        RollingFileAppender<E> file = new PrivateAppender<>(filesMax);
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

    private static final class PrivateAppender<E> extends RollingFileAppender<E> {
        private final int filesMax;

        PrivateAppender(int filesMax) {
            this.filesMax = filesMax;
        }

        /// Runs at the start and after each rotation.
        @Override
        public void openFile(String name) throws IOException {
            Path file = Path.of(name).toAbsolutePath();
            Path previous = Path.of(name + ".1");
            boolean created = Files.notExists(file);
            if (created) {
                FileTrees.createDirectories(Objects.requireNonNull(file.getParent()));
                // A link may point to a file that is not there yet.
                FileTrees.createPrivateFile(
                        Files.isSymbolicLink(file)
                                ? file.resolveSibling(Files.readSymbolicLink(file))
                                : file);
            }
            super.openFile(name);
            restrict(file, created && Files.exists(previous) ? previous : file);
            for (int index = 1; index <= filesMax; index++) {
                Path older = Path.of(name + "." + index);
                restrict(older, older);
            }
        }

        /// Gives a regular file the permissions of `model`, without those of other users.
        private void restrict(Path file, Path model) {
            if (!Files.isRegularFile(file)) {
                return;
            }
            try {
                Set<PosixFilePermission> mode = Files.getPosixFilePermissions(model);
                mode.removeAll(OTHERS);
                if (!mode.equals(Files.getPosixFilePermissions(file))) {
                    Files.setPosixFilePermissions(file, mode);
                }
            } catch (IOException e) {
                // Only a file's owner may change its mode, and the log is needed nevertheless.
                addWarn("cannot change the permissions of " + file, e);
            }
        }
    }
}
