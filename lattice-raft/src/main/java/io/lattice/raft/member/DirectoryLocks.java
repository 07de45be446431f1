package io.lattice.raft.member;

import io.lattice.raft.log.DirectoryException;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/// Holds file locks on a node's directories, so that no second process can use them until this
/// object is closed. Not thread-safe.
final class DirectoryLocks implements AutoCloseable {
    static final String FILE = "LOCK";

    private final List<FileChannel> locks = new ArrayList<>();

    private DirectoryLocks() {}

    /// Creates the directories if necessary, and locks them.
    ///
    /// @throws DirectoryException if a directory is already in use
    static DirectoryLocks take(List<Path> directories) throws IOException {
        DirectoryLocks taken = new DirectoryLocks();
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

    @Override
    public void close() throws IOException {
        for (FileChannel lock : locks) {
            lock.close();
        }
        locks.clear();
    }
}
