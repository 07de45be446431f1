package io.lattice.statemachine.storage;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A directory that a running node has locked, and whose path must keep leading to it.
///
/// RocksDB, Ratis and Lattice create, rename and delete files by their paths. After a disk has been mounted over the
/// directory, they would do so among the files of another store. They therefore call [#beforeWrite] first, which
/// recognizes the directory by its lock file. That file is open, so no other file can get its inode.
///
/// Thread-safe.
public final class HeldDirectory implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HeldDirectory.class);

    private static final List<HeldDirectory> HELD = new CopyOnWriteArrayList<>();

    private final Path directory;
    private final Path lock;
    private final @Nullable Object lockKey;
    private final BiConsumer<String, Throwable> fatal;

    private HeldDirectory(Path directory, Path lock, BiConsumer<String, Throwable> fatal)
            throws IOException {
        this.directory = directory;
        this.lock = lock;
        this.lockKey = keyOf(lock);
        this.fatal = fatal;
    }

    /// Guards a directory until the result is closed.
    ///
    /// @param lock the file in it that this process has locked
    /// @param fatal ends the process
    public static HeldDirectory hold(Path directory, Path lock, BiConsumer<String, Throwable> fatal)
            throws IOException {
        HeldDirectory held = new HeldDirectory(directory, lock, fatal);
        HELD.add(held);
        return held;
    }

    /// Ends the process if a path lies in a held directory that has been exchanged. It costs one `stat`.
    public static void beforeWrite(Path path) {
        for (HeldDirectory held : HELD) {
            if (path.startsWith(held.directory)) {
                held.requireUnchanged();
            }
        }
    }

    /// Returns whether [#beforeWrite] would let a write pass, for a writer that must not end the process.
    public static boolean isInPlace(Path path) {
        return HELD.stream()
                .noneMatch(held -> path.startsWith(held.directory) && held.isExchanged());
    }

    /// Ends the process if this directory has been exchanged.
    ///
    /// @throws UncheckedIOException if the process goes on nevertheless
    public void requireUnchanged() {
        if (isExchanged()) {
            String message =
                    "%s is no longer the directory that this node started on: a disk was mounted or unmounted there, or the directory was moved, replaced or deleted. Put the right directory in place. Under systemd, name it in RequiresMountsFor, so that the node waits for its disk"
                            .formatted(directory);
            IOException failure = new IOException(message);
            fatal.accept(message, failure);
            throw new UncheckedIOException(failure);
        }
    }

    private boolean isExchanged() {
        try {
            return !Objects.equals(lockKey, keyOf(lock));
        } catch (NoSuchFileException e) {
            return true;
        } catch (IOException e) {
            LOG.debug("cannot check {}; a failing disk is reported by the next write", lock, e);
            return false;
        }
    }

    private static @Nullable Object keyOf(Path file) throws IOException {
        return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
    }

    @Override
    public void close() {
        HELD.remove(this);
    }
}
