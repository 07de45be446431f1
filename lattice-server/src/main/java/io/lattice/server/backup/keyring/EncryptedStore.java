package io.lattice.server.backup.keyring;

import io.lattice.server.backup.objects.BadObjectException;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.Upload;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// Encrypts what is written to another store, and decrypts what is read from it. Names are not
/// encrypted. Wrong content is a [BadObjectException], and failures of the other store pass through
/// unchanged. Thread-safe.
public final class EncryptedStore implements ObjectStore {

    private final ObjectStore plain;
    private final @Nullable KeyringReloader keyring;
    private final boolean allowsPlain;

    private EncryptedStore(
            ObjectStore plain, @Nullable KeyringReloader keyring, boolean allowsPlain) {
        this.plain = plain;
        this.keyring = keyring;
        this.allowsPlain = allowsPlain;
    }

    /// Wraps a store, and takes over the duty to close it, also if this call fails.
    ///
    /// @param keyring is read now, and again from time to time until the store is closed. If it is
    ///     null, objects are written plain, and encrypted ones cannot be read
    /// @param allowsPlain whether plain objects can be read in spite of a keyring. Anyone who can
    ///     write to the store could have made them
    /// @throws IOException if the keyring cannot be read
    public static ObjectStore over(
            ObjectStore plain, @Nullable KeyringSource keyring, boolean allowsPlain)
            throws IOException {
        if (keyring == null) {
            return new EncryptedStore(plain, null, true);
        }
        return closingOnFailure(
                plain,
                () -> {
                    KeyringReloader reloader = new KeyringReloader(keyring);
                    reloader.start();
                    return new EncryptedStore(plain, reloader, allowsPlain);
                });
    }

    /// Reads the header of an object as it is stored, and returns the id of its key. Returns an
    /// empty string if the object is not encrypted.
    ///
    /// @throws BadObjectException if the header is incomplete or has an unknown format
    public static String keyIdOf(String path, InputStream stored) throws IOException {
        ObjectHeader header = ObjectHeader.parse(path, stored.readNBytes(ObjectHeader.BYTES));
        return header == null ? "" : header.keyId();
    }

    /// Returns the least size that content of a given size has once it is encrypted.
    public static long storedBytesMin(long bytes) {
        return ObjectHeader.BYTES + ObjectCipher.encryptedBytesMin(bytes);
    }

    @Override
    public Upload create(String path) throws IOException {
        if (keyring == null) {
            return plain.create(path);
        }
        ObjectCipher cipher = new ObjectCipher(keyring.current().active(), path);
        Upload stored = plain.create(path);
        return closingOnFailure(stored, () -> cipher.encrypt(stored));
    }

    @Override
    public InputStream open(String path) throws IOException {
        PushbackInputStream stored = new PushbackInputStream(plain.open(path), ObjectHeader.BYTES);
        return closingOnFailure(stored, () -> content(path, stored));
    }

    private InputStream content(String path, PushbackInputStream stored) throws IOException {
        byte[] head = stored.readNBytes(ObjectHeader.BYTES);
        ObjectHeader header = ObjectHeader.parse(path, head);
        if (header != null) {
            return new ObjectCipher(key(path, header.keyId()), path).decrypt(stored);
        }
        if (!allowsPlain) {
            throw new BadObjectException(
                    path,
                    "is not encrypted; if it was written before encryption was turned on, accept it with --allow-plain");
        }
        stored.unread(head);
        return stored;
    }

    private Key key(String path, String id) throws BadObjectException {
        if (keyring == null) {
            throw new MissingKeyException(
                    path,
                    id,
                    "is encrypted with key %s; give the keyring that has it with --keyring"
                            .formatted(id));
        }
        Keyring keys = keyring.current();
        Key key = keys.key(id);
        if (key == null) {
            throw new MissingKeyException(
                    path,
                    id,
                    "is encrypted with key %s, but the keyring has only %s"
                            .formatted(id, String.join(", ", keys.ids())));
        }
        return key;
    }

    @Override
    public String keyId() {
        return keyring == null ? "" : keyring.current().activeId();
    }

    @Override
    public boolean hasKeyAsNewAs(String keyId) {
        if (keyring == null) {
            return false;
        }
        Keyring keys = keyring.current();
        int index = keys.ids().indexOf(keyId);
        return index >= 0 && index <= keys.ids().indexOf(keys.activeId());
    }

    @Override
    public @Nullable Instant clock() throws IOException {
        return plain.clock();
    }

    @Override
    public boolean hasVanished(String folder) throws IOException {
        return plain.hasVanished(folder);
    }

    @Override
    public Page page(String folder, String prefix, String after, String token) throws IOException {
        return plain.page(folder, prefix, after, token);
    }

    @Override
    public void delete(String path) throws IOException {
        plain.delete(path);
    }

    @Override
    public void removeEmptyFolder(String folder) throws IOException {
        plain.removeEmptyFolder(folder);
    }

    @Override
    public void discardUploads(String folder, Instant before) throws IOException {
        plain.discardUploads(folder, before);
    }

    @Override
    public void close() throws IOException {
        if (keyring != null) {
            keyring.close();
        }
        plain.close();
    }

    private interface Wrapper<T> {
        T make() throws IOException;
    }

    private static <T> T closingOnFailure(Closeable wrapped, Wrapper<T> wrapper)
            throws IOException {
        try {
            return wrapper.make();
        } catch (IOException | RuntimeException e) {
            try {
                wrapped.close();
            } catch (IOException alsoFailed) {
                e.addSuppressed(alsoFailed);
            }
            throw e;
        }
    }
}
