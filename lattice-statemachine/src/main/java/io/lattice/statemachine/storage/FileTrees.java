package io.lattice.statemachine.storage;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// File system helpers that create, replace and fsync files and folders so that they survive a
/// power loss, and that delete directory trees. The JDK has no single call for either. Each change
/// first checks its [HeldDirectory].
public final class FileTrees {
    private static final int COPY_BYTES = 64 << 10;

    private FileTrees() {}

    /// Creates a folder and its missing parents so that they survive a power loss.
    public static void createDirectories(Path folder) throws IOException {
        create(folder);
    }

    /// Creates a folder like [#createDirectories], but accessible only to its owner.
    public static void createPrivateDirectory(Path folder) throws IOException {
        create(
                folder,
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    }

    /// Creates an empty file with the mode 600, so that others can never open it. It is not fsynced.
    ///
    /// @throws java.nio.file.FileAlreadyExistsException if the file exists
    public static void createPrivateFile(Path file) throws IOException {
        HeldDirectory.beforeWrite(file);
        Files.createFile(
                file,
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    }

    /// Creates a folder durably. Raft groups that open concurrently may create the same folder.
    private static void create(Path folder, FileAttribute<?>... attributes) throws IOException {
        if (Files.isDirectory(folder)) {
            return;
        }
        HeldDirectory.beforeWrite(folder);
        Path parent = folder.toAbsolutePath().getParent();
        if (parent != null) {
            create(parent);
        }
        Files.createDirectories(folder, attributes);
        if (parent != null) {
            sync(parent);
        }
    }

    /// Writes a file in a folder that is fsynced and published later. A failure names the file.
    public static void write(Path file, byte[] content) throws IOException {
        HeldDirectory.beforeWrite(file);
        try {
            Files.write(file, content);
        } catch (IOException e) {
            throw naming(file, e);
        }
    }

    /// Replaces a file atomically and durably. A crash leaves either the old or the given content.
    public static void replace(Path file, String content) throws IOException {
        replace(file, content.getBytes(StandardCharsets.UTF_8));
    }

    /// Replaces a file like [#replace(Path, String)].
    public static void replace(Path file, byte[] content) throws IOException {
        replace(file, content, file.resolveSibling(file.getFileName() + ".tmp"));
    }

    /// Replaces a file atomically and durably, through the given temporary file in the same folder.
    public static void replace(Path file, byte[] content, Path scratch) throws IOException {
        replace(file, new ByteArrayInputStream(content), scratch);
    }

    /// Replaces a file like [#replace(Path, byte[], Path)], by the rest of a stream.
    public static void replace(Path file, InputStream content, Path scratch) throws IOException {
        HeldDirectory.beforeWrite(file);
        try {
            try (OutputStream out = Files.newOutputStream(scratch)) {
                // `transferTo` might share the blocks of a file instead of writing new ones.
                byte[] buffer = new byte[COPY_BYTES];
                for (int count = content.read(buffer); count >= 0; count = content.read(buffer)) {
                    out.write(buffer, 0, count);
                }
            } catch (IOException e) {
                throw naming(file, e);
            }
            sync(scratch);
            moveOver(scratch, file);
        } finally {
            Files.deleteIfExists(scratch);
        }
    }

    /// Renames an fsynced file over another one in the same folder, atomically and durably.
    public static void moveOver(Path scratch, Path file) throws IOException {
        HeldDirectory.beforeWrite(file);
        Files.move(
                scratch, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        sync(file.resolveSibling(""));
    }

    /// Returns whether a file or folder exists. Unlike [Files#exists], this method does not
    /// mistake a failing disk for an absent file.
    public static boolean exists(Path path) throws IOException {
        try {
            var _ = Files.readAttributes(path, BasicFileAttributes.class);
            return true;
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    /// Calls [#exists] where no checked exception can be thrown.
    ///
    /// @throws UncheckedIOException if the disk gives no answer
    public static boolean existsUnchecked(Path path) {
        try {
            return exists(path);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns whether a folder exists, with the same care as [#exists].
    public static boolean isDirectory(Path path) throws IOException {
        return exists(path) && Files.readAttributes(path, BasicFileAttributes.class).isDirectory();
    }

    /// Returns whether a regular file exists, with the same care as [#exists].
    public static boolean isFile(Path path) throws IOException {
        return exists(path)
                && Files.readAttributes(path, BasicFileAttributes.class).isRegularFile();
    }

    /// Returns the content of a small file, or null if it does not exist.
    ///
    /// @throws IOException if the file cannot be read; the message names it
    public static byte @Nullable [] read(Path file) throws IOException {
        if (!exists(file)) {
            return null;
        }
        try {
            return Files.readAllBytes(file);
        } catch (IOException e) {
            throw new IOException(file + " can't be read: " + e, e);
        }
    }

    /// Returns the entries of a folder; none if it doesn't exist.
    public static List<Path> list(Path folder) throws IOException {
        if (!isDirectory(folder)) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(folder)) {
            return entries.toList();
        }
    }

    /// Deletes `root` and what is below it; nothing to do if it doesn't exist.
    public static void delete(Path root) throws IOException {
        if (!exists(root)) {
            return;
        }
        HeldDirectory.beforeWrite(root);
        List<Path> deepestFirst;
        try (Stream<Path> tree = Files.walk(root)) {
            deepestFirst = tree.sorted(Comparator.reverseOrder()).toList();
        }
        for (Path path : deepestFirst) {
            Files.deleteIfExists(path);
        }
    }

    /// Fsyncs one file's content or one folder's entries. An interrupt, which would close the file,
    /// is deferred until the fsync is done. This matters because libraries interrupt their threads
    /// when they no longer need them.
    public static void sync(Path path) throws IOException {
        boolean interrupted = Thread.interrupted();
        try {
            while (!isSynced(path)) {
                interrupted |= Thread.interrupted();
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /// Attempts an fsync, and returns false if it was interrupted.
    private static boolean isSynced(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
            channel.force(true);
            return true;
        } catch (ClosedByInterruptException e) {
            return false;
        } catch (IOException e) {
            throw naming(path, e);
        }
    }

    /// Adds the file to the failure of a write or an fsync, which has only the system's reason.
    private static IOException naming(Path file, IOException failure) {
        if (failure.getClass() != IOException.class) {
            return failure;
        }
        return new IOException(file + " can't be written: " + failure.getMessage(), failure);
    }

    /// Fsyncs `root` and all files and folders below it.
    public static void syncAll(Path root) throws IOException {
        List<Path> tree;
        try (Stream<Path> paths = Files.walk(root)) {
            tree = paths.sorted(Comparator.reverseOrder()).toList();
        }
        for (Path path : tree) {
            sync(path);
        }
    }
}
