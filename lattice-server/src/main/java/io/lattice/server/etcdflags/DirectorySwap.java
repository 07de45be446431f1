package io.lattice.server.etcdflags;

import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/// Replaces etcd's `member/` with one for Lattice, so that a crash at any point loses nothing.
///
/// 1. The replacement is built in `member.converting/`, and fsynced.
/// 2. It is renamed to `member.converted/`, which marks it as complete.
/// 3. etcd's directory moves to `before-lattice/member/`.
/// 4. The replacement is renamed to `member/`.
///
/// Before step 3, etcd may run again, so a later start discards the replacement and starts over.
/// After step 3, a later start only has to take step 4. A lock keeps a second process out.
public final class DirectorySwap implements AutoCloseable {
    private static final String UNFINISHED = "member.converting";
    private static final String FINISHED = "member.converted";
    private static final String ORIGINAL = "before-lattice";
    private static final String LOCK = "member.lock";

    private final Path folder;
    private final Path member;
    private final FileChannel lock;

    /// Locks a data directory, and removes what an interrupted attempt has left.
    ///
    /// @throws IOException if another process is taking the directory over
    public DirectorySwap(Path folder) throws IOException {
        this.folder = folder;
        this.member = folder.resolve(DataFolder.MEMBER);
        requireMovable(folder);
        this.lock =
                FileChannel.open(
                        folder.resolve(LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        boolean locked = false;
        try {
            if (lock.tryLock() == null || !DataFolder.isOfEtcd(folder)) {
                throw new IOException(
                        "another process is already migrating this directory. Make sure that only one process is started on it.");
            }
            discard();
            locked = true;
        } finally {
            if (!locked) {
                lock.close();
            }
        }
    }

    /// Refuses a link or a mount that would move aside with etcd's files. Lattice's data would land on
    /// another disk, and the mount would cover it after the next boot.
    public static void requireMovable(Path folder) throws IOException {
        Path member = folder.resolve(DataFolder.MEMBER);
        for (Path part : List.of(member, member.resolve("snap"), member.resolve("wal"))) {
            if (Files.isSymbolicLink(part)
                    || (FileTrees.exists(part)
                            && !Files.getFileStore(part).equals(Files.getFileStore(folder)))) {
                throw new IOException(
                        "%s is a symbolic link or a mount point, but an in-place migration needs a plain directory there. Mount the volume at --data-dir itself, or pass a separate volume for the log as --wal-dir."
                                .formatted(part));
            }
        }
    }

    private void discard() throws IOException {
        FileTrees.delete(folder.resolve(UNFINISHED));
        if (FileTrees.exists(folder.resolve(FINISHED))) {
            // A partly deleted directory must not carry the name of a complete one.
            move(folder.resolve(FINISHED), folder.resolve(UNFINISHED));
            FileTrees.delete(folder.resolve(UNFINISHED));
        }
    }

    /// Creates the empty replacement, and returns its directory.
    public Path begin() throws IOException {
        DataFolder.markHome(folder.resolve(UNFINISHED));
        return folder.resolve(UNFINISHED);
    }

    /// Returns the place at which a directory of the member is built. A directory outside `member/`
    /// is built in place, and what an earlier takeover has left there is moved aside.
    public Path place(Path directory) throws IOException {
        if (directory.startsWith(member)) {
            return folder.resolve(UNFINISHED).resolve(member.relativize(directory));
        }
        moveAside(directory);
        return directory;
    }

    /// Puts the replacement in place.
    ///
    /// @return the data directory on which etcd can run again
    public Path finish() throws IOException {
        Path original = folder.resolve(ORIGINAL);
        FileTrees.syncAll(folder.resolve(UNFINISHED));
        move(folder.resolve(UNFINISHED), folder.resolve(FINISHED));
        if (!Files.notExists(original.resolve(DataFolder.MEMBER), LinkOption.NOFOLLOW_LINKS)) {
            moveAside(original);
        }
        FileTrees.createPrivateDirectory(original);
        move(member, original.resolve(DataFolder.MEMBER));
        finishInterrupted(folder);
        return original;
    }

    /// Takes the last step if all earlier ones are done.
    static void finishInterrupted(Path folder) throws IOException {
        Path member = folder.resolve(DataFolder.MEMBER);
        if (FileTrees.exists(folder.resolve(FINISHED)) && !FileTrees.exists(member)) {
            move(folder.resolve(FINISHED), member);
        }
    }

    /// Appends the lowest free number to a directory's name, if the directory exists.
    private static void moveAside(Path directory) throws IOException {
        for (int number = 1; FileTrees.exists(directory); number++) {
            Path aside = directory.resolveSibling(directory.getFileName() + "." + number);
            if (!FileTrees.exists(aside)) {
                move(directory, aside);
            }
        }
    }

    private static void move(Path from, Path to) throws IOException {
        FileTrees.moveOver(from, to);
        FileTrees.sync(from.resolveSibling(""));
    }

    /// Removes a replacement that was not put in place, and unlocks the directory.
    @Override
    public void close() throws IOException {
        try (lock) {
            if (FileTrees.exists(member)) {
                discard();
            }
            Files.deleteIfExists(folder.resolve(LOCK));
        }
    }
}
