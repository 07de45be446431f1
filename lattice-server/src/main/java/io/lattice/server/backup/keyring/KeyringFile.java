package io.lattice.server.backup.keyring;

import io.lattice.server.backup.objects.FileFailures;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;

/// Reads and changes the file of a keyring.
///
/// A change is written to `FILE.lock`, which then replaces the file atomically and durably. Only one
/// process can create `FILE.lock`, so concurrent changes cannot lose a key.
public final class KeyringFile {

    private KeyringFile() {}

    /// Makes one keyring from another.
    @FunctionalInterface
    public interface Edit {
        Keyring apply(Keyring old) throws IOException;
    }

    /// Reads a keyring.
    ///
    /// @throws KeyringException if the file can be read, but is not a valid keyring
    public static Keyring read(Path file) throws IOException {
        byte[] content;
        try (InputStream in = Files.newInputStream(file)) {
            content = in.readNBytes(Keyring.BYTES_MAX + 1);
        } catch (IOException e) {
            throw failure("read", file, e);
        }
        return Keyring.parse(new KeyringSource.File(file), content);
    }

    /// Adds a random key. If the file does not exist, it is created with mode 0600, and the key is
    /// the active one.
    public static Keyring addKey(Path file) throws IOException {
        return replace(
                file,
                () ->
                        FileTrees.exists(file)
                                ? read(file).withRandomKey()
                                : Keyring.create(new KeyringSource.File(file)));
    }

    /// Changes a keyring. The file keeps its owner, group and mode, and a link to it stays a link.
    public static Keyring edit(Path file, Edit edit) throws IOException {
        return replace(file, () -> edit.apply(read(file)));
    }

    private interface Content {
        Keyring get() throws IOException;
    }

    private static Keyring replace(Path file, Content content) throws IOException {
        Path target = target(file);
        Path lock = target.resolveSibling(target.getFileName() + ".lock");
        try {
            FileTrees.createPrivateFile(lock);
        } catch (FileAlreadyExistsException e) {
            throw new IOException(
                    "cannot change keyring %s: the lock file %s exists. If no other command is changing the keyring, remove the lock file."
                            .formatted(file, lock),
                    e);
        } catch (IOException e) {
            throw failure("write", file, e);
        }
        boolean moved = false;
        try {
            Keyring keyring = content.get();
            try {
                Files.write(lock, keyring.text());
                copyAccess(target, lock);
                FileTrees.sync(lock);
                FileTrees.moveOver(lock, target);
            } catch (IOException e) {
                throw failure("write", file, e);
            }
            moved = true;
            return keyring;
        } finally {
            // After the move, a file with this name is another process's lock.
            if (!moved) {
                Files.deleteIfExists(lock);
            }
        }
    }

    /// Returns the file to replace, with links followed.
    private static Path target(Path file) throws IOException {
        if (Files.notExists(file, LinkOption.NOFOLLOW_LINKS)) {
            return file.toAbsolutePath();
        }
        Path target;
        try {
            target = file.toRealPath();
        } catch (IOException e) {
            throw failure("write", file, e);
        }
        if (!Files.isRegularFile(target)) {
            throw new IOException("cannot write keyring %s: Not a regular file".formatted(file));
        }
        return target;
    }

    /// Keeps a keyring readable for the node's user when root changes it.
    private static void copyAccess(Path from, Path to) throws IOException {
        if (FileTrees.exists(from)) {
            PosixFileAttributes old = Files.readAttributes(from, PosixFileAttributes.class);
            PosixFileAttributeView view =
                    Files.getFileAttributeView(to, PosixFileAttributeView.class);
            view.setOwner(old.owner());
            view.setGroup(old.group());
            view.setPermissions(old.permissions());
        }
    }

    /// Returns an exception that names the cause.
    private static IOException failure(String verb, Path file, IOException cause) {
        String reason = FileFailures.reason(cause);
        return new IOException("cannot %s keyring %s: %s".formatted(verb, file, reason), cause);
    }
}
