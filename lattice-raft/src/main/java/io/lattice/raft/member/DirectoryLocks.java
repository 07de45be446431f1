package io.lattice.raft.member;

import io.lattice.raft.log.DirectoryException;
import io.lattice.raft.polls.PeriodicTask;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.HeldDirectory;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// Holds file locks on a node's directories, so that no second process can use them until this
/// object is closed. Not thread-safe.
final class DirectoryLocks implements AutoCloseable {
    static final String FILE = "LOCK";

    /// How often an idle node checks that its directories are still in place.
    private static final Duration CHECK_PAUSE = Duration.ofSeconds(1);

    private final List<Path> directories;
    private final List<FileChannel> locks = new ArrayList<>();
    private final List<HeldDirectory> held = new CopyOnWriteArrayList<>();

    private @Nullable PeriodicTask check;

    private DirectoryLocks(List<Path> directories) {
        this.directories = directories;
    }

    /// Creates the directories if necessary, and locks them.
    ///
    /// @throws DirectoryException if a directory is already in use
    static DirectoryLocks take(List<Path> directories) throws IOException {
        DirectoryLocks taken = new DirectoryLocks(directories);
        boolean all = false;
        try {
            for (Path directory : directories) {
                FileTrees.createPrivateDirectory(directory);
                taken.lock(directory);
            }
            all = true;
            return taken;
        } finally {
            if (!all) {
                taken.close();
            }
        }
    }

    private void lock(Path directory) throws IOException {
        FileChannel channel =
                FileChannel.open(
                        directory.resolve(FILE),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.WRITE);
        locks.add(channel);
        FileLock lock;
        try {
            lock = channel.tryLock();
        } catch (OverlappingFileLockException e) {
            lock = null;
        }
        if (lock == null) {
            throw new DirectoryException(
                    directory
                            + " is in use by another process. Stop the node that uses it, or use another directory.");
        }
    }

    /// Ends the process as soon as one of the paths leads to another directory than the locked one.
    void guard(BiConsumer<String, Throwable> fatal) throws IOException {
        for (Path directory : directories) {
            held.add(HeldDirectory.hold(directory, directory.resolve(FILE), fatal));
        }
        // A check hangs with its disk, so it has a thread of its own.
        check =
                PeriodicTask.onThread(
                        Thread.ofPlatform().name("lattice-directories").daemon(),
                        () -> CHECK_PAUSE,
                        () -> held.forEach(HeldDirectory::requireUnchanged),
                        e -> fatal.accept("the check of the directories failed", e));
        check.start();
    }

    @Override
    public void close() throws IOException {
        if (check != null) {
            check.stop();
        }
        held.forEach(HeldDirectory::close);
        held.clear();
        for (FileChannel lock : locks) {
            lock.close();
        }
        locks.clear();
    }
}
