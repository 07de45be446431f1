package io.lattice.server.backup.objects;

import io.lattice.statemachine.storage.FileTrees;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Keeps objects as files below a folder. An upload is written under a temporary name, fsynced and
/// renamed. Folders are created as needed, with the modes that [FolderAccess] gives them.
final class FolderStore implements ObjectStore {

    /// The ending of a file that is still being written.
    static final String UNFINISHED = ".tmp";

    private final Path root;

    FolderStore(Path root) {
        this.root = root;
    }

    @Override
    public Upload create(String path) throws IOException {
        Path file = root.resolve(path);
        try {
            FolderAccess access = FolderAccess.of(root);
            access.createFolder(file.resolveSibling(""));
            return new FileUpload(file, access);
        } catch (IOException e) {
            throw failure("write", file, e);
        }
    }

    @Override
    public InputStream open(String path) throws IOException {
        try {
            return new FileDownload(root.resolve(path));
        } catch (NoSuchFileException e) {
            throw new BadObjectException(path, "is missing", e);
        } catch (IOException e) {
            throw failure("read", root.resolve(path), e);
        }
    }

    @Override
    public Page page(String folder, String prefix, String after, String token) throws IOException {
        List<Entry> entries = new ArrayList<>();
        visit(
                folder,
                name ->
                        name.startsWith(prefix)
                                && name.compareTo(after) > 0
                                && !name.endsWith(UNFINISHED),
                (file, attributes) ->
                        entries.add(
                                new Entry(
                                        nameOf(file),
                                        attributes.isDirectory(),
                                        attributes.size(),
                                        true)));
        return new Page(entries, "");
    }

    @Override
    public void discardUploads(String folder, Instant before) throws IOException {
        visit(
                folder,
                name -> name.endsWith(UNFINISHED),
                (file, attributes) -> {
                    if (attributes.lastModifiedTime().toInstant().isBefore(before)) {
                        Files.deleteIfExists(file);
                    }
                });
    }

    @Override
    public boolean hasVanished(String folder) {
        return isAbsent(root.resolve(folder));
    }

    /// A file server dates a new file by its own clock. The file is empty, so that a full disk still has room for it.
    @Override
    public Instant clock() throws IOException {
        try {
            Path probe = Files.createTempFile(root, "probe-", UNFINISHED);
            try {
                return Files.getLastModifiedTime(probe).toInstant();
            } finally {
                Files.delete(probe);
            }
        } catch (IOException e) {
            throw failure("write to", root, e);
        }
    }

    private interface Visitor {
        void visit(Path file, BasicFileAttributes attributes) throws IOException;
    }

    private void visit(String folder, Predicate<String> names, Visitor visitor) throws IOException {
        Path directory = root.resolve(folder);
        if (isAbsent(directory)) {
            return;
        }
        try (DirectoryStream<Path> files =
                Files.newDirectoryStream(directory, file -> names.test(nameOf(file)))) {
            for (Path file : files) {
                BasicFileAttributes attributes = attributes(file);
                if (attributes != null) {
                    visitor.visit(file, attributes);
                }
            }
        } catch (DirectoryIteratorException e) {
            throw failure("list", directory, Objects.requireNonNull(e.getCause()));
        } catch (IOException e) {
            // The first look-up may have failed.
            if (!(e instanceof NoSuchFileException && isAbsent(directory))) {
                throw failure("list", directory, e);
            }
        }
    }

    /// Returns whether a folder has not been created yet. A file or a dangling link in its way means
    /// that the location is broken, which must not pass for an empty one.
    private static boolean isAbsent(Path directory) {
        Path existing = nearestExisting(directory);
        return !existing.equals(directory.toAbsolutePath()) && Files.isDirectory(existing);
    }

    /// Returns the longest beginning of a path that is not known to be missing.
    static Path nearestExisting(Path path) {
        Path existing = path.toAbsolutePath();
        while (existing.getParent() != null
                && Files.notExists(existing, LinkOption.NOFOLLOW_LINKS)) {
            existing = existing.getParent();
        }
        return existing;
    }

    /// Returns the attributes of a file, or null if it was deleted after it was listed.
    private static @Nullable BasicFileAttributes attributes(Path file) throws IOException {
        try {
            return Files.readAttributes(file, BasicFileAttributes.class);
        } catch (NoSuchFileException deleted) {
            return null;
        }
    }

    private static String nameOf(Path file) {
        return String.valueOf(file.getFileName());
    }

    @Override
    public void delete(String path) throws IOException {
        try {
            Files.deleteIfExists(root.resolve(path));
        } catch (IOException e) {
            throw failure("delete", root.resolve(path), e);
        }
    }

    @Override
    public void removeEmptyFolder(String folder) throws IOException {
        List<Path> files = new ArrayList<>();
        visit(folder, _ -> true, (file, _) -> files.add(file));
        if (files.isEmpty()) {
            delete(folder);
        }
    }

    /// Returns an exception that names the cause.
    private static IOException failure(String verb, Path file, IOException cause) {
        String reason =
                cause instanceof NotDirectoryException
                                || cause instanceof FileAlreadyExistsException
                        ? "Not a directory"
                        : FileFailures.reason(cause);
        return new IOException("cannot %s %s: %s".formatted(verb, file, reason), cause);
    }

    @Override
    public void close() {
        // Nothing stays open between calls.
    }

    private static final class FileUpload extends Upload {

        /// Syncing after this many bytes keeps a large object from delaying the Raft log's fsyncs
        /// on the same disk.
        private static final long UNSYNCED_BYTES_MAX = 16 << 20;

        private final Path file;
        private final Path unfinished;
        private final FileChannel channel;
        private final FolderAccess access;
        private long unsyncedBytes;

        FileUpload(Path file, FolderAccess access) throws IOException {
            this.access = access;
            this.file = file;
            this.unfinished = file.resolveSibling(nameOf(file) + UNFINISHED);
            this.channel =
                    FileChannel.open(
                            unfinished, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            try {
                ByteBuffer rest = ByteBuffer.wrap(bytes, offset, length);
                while (rest.hasRemaining()) {
                    unsyncedBytes += channel.write(rest);
                }
                if (unsyncedBytes >= UNSYNCED_BYTES_MAX) {
                    channel.force(false);
                    unsyncedBytes = 0;
                }
            } catch (IOException e) {
                throw failure("write", file, e);
            }
        }

        @Override
        public void commit() throws IOException {
            try {
                access.share(unfinished);
                channel.force(true);
                channel.close();
                FileTrees.moveOver(unfinished, file);
            } catch (IOException e) {
                throw failure("write", file, e);
            }
        }

        @Override
        public void close() throws IOException {
            channel.close();
            Files.deleteIfExists(unfinished);
        }
    }

    /// Names the file in the failure of a read, which has only the system's reason.
    private static final class FileDownload extends FilterInputStream {
        private final Path file;

        FileDownload(Path file) throws IOException {
            super(Files.newInputStream(file));
            this.file = file;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] bytes, int from, int length) throws IOException {
            try {
                return in.read(bytes, from, length);
            } catch (ClosedByInterruptException e) {
                throw e;
            } catch (IOException e) {
                throw failure("read", file, e);
            }
        }
    }
}
