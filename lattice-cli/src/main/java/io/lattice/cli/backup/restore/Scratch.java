package io.lattice.cli.backup.restore;

import io.lattice.server.backup.objects.FileFailures;
import io.lattice.statemachine.storage.FileTrees;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.UserPrincipal;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.LoggerFactory;

/// A private directory for the temporary files of one command. They may hold a tenant's data. The
/// next command deletes what a killed one has left.
public final class Scratch implements Closeable {

    private static final String PREFIX = "lattice-scratch-";
    private static final String LOCK = "lock";

    /// The directories of this process. Opening and closing their lock files would unlock them.
    private static final Set<Path> OWN = ConcurrentHashMap.newKeySet();

    private final Path directory;
    private final FileChannel lock;

    private Scratch(Path directory, FileChannel lock) {
        this.directory = directory;
        this.lock = lock;
    }

    /// Creates a scratch directory in a parent directory.
    public static Scratch in(Path parent) throws IOException {
        if (!FileTrees.isDirectory(parent) || !Files.isWritable(parent)) {
            throw new IOException(
                    "cannot create temporary files in %s: it is not a writable directory. Pass another directory with --work-dir."
                            .formatted(parent));
        }
        try {
            return create(parent);
        } catch (IOException e) {
            FileFailures.throwIfOfDisk(e, "--work-dir", parent);
            throw e;
        }
    }

    private static Scratch create(Path parent) throws IOException {
        Path directory = Files.createTempDirectory(parent.toRealPath(), PREFIX);
        OWN.add(directory);
        // The lock file gets its name only once it is locked.
        Path unlocked = directory.resolve(LOCK + ".tmp");
        FileChannel lock =
                FileChannel.open(unlocked, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        var _ = lock.lock();
        Files.move(unlocked, directory.resolve(LOCK));
        deleteAbandoned(parent.toRealPath(), Files.getOwner(directory));
        return new Scratch(directory, lock);
    }

    private static void deleteAbandoned(Path parent, UserPrincipal owner) throws IOException {
        try (DirectoryStream<Path> others = Files.newDirectoryStream(parent, PREFIX + "*")) {
            for (Path other : others) {
                if (!OWN.contains(other)) {
                    deleteIfAbandoned(other, owner);
                }
            }
        }
    }

    private static void deleteIfAbandoned(Path other, UserPrincipal owner) throws IOException {
        try {
            if (Files.isDirectory(other, LinkOption.NOFOLLOW_LINKS)
                    && owner.equals(Files.getOwner(other, LinkOption.NOFOLLOW_LINKS))) {
                try (FileChannel held =
                        FileChannel.open(other.resolve(LOCK), StandardOpenOption.WRITE)) {
                    if (held.tryLock() != null) {
                        FileTrees.delete(other);
                    }
                }
            }
        } catch (NoSuchFileException e) {
            LoggerFactory.getLogger(Scratch.class)
                    .debug("another command is creating or deleting {}", other, e);
        }
    }

    /// Returns the path of a file or folder in the directory.
    public Path resolve(String name) {
        return directory.resolve(name);
    }

    /// Deletes the directory with all in it.
    @Override
    public void close() throws IOException {
        try (lock) {
            FileTrees.delete(directory);
        }
        OWN.remove(directory);
    }
}
