package io.lattice.server.backup.keyring;

import com.google.common.primitives.Bytes;
import com.google.crypto.tink.StreamingAead;
import com.google.crypto.tink.subtle.AesGcmHkdfStreaming;
import io.lattice.server.backup.objects.BadObjectException;
import io.lattice.server.backup.objects.Upload;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import org.jspecify.annotations.Nullable;

/// Encrypts or decrypts one object with Tink's streaming AEAD. The header and the path are
/// associated data, so an object is valid only in its own place. No other class uses Tink, which
/// is therefore not loaded without a keyring.
final class ObjectCipher {

    private static final String PURPOSE = "lattice backup object";

    /// The size of an encrypted piece, which is part of the format. Tink allocates two buffers of
    /// this size for each object, and most objects are far smaller than its usual 1 MiB.
    private static final int PIECE_BYTES = 64 << 10;

    /// The sizes of Tink's header, and of the tag that ends each piece.
    private static final int HEADER_BYTES = 40;

    private static final int TAG_BYTES = 16;

    private final Key key;
    private final String path;
    private final byte[] header;

    ObjectCipher(Key key, String path) {
        this.key = key;
        this.path = path;
        this.header = new ObjectHeader(key.id()).encode();
    }

    /// Returns an upload that encrypts into another one, beginning with the header.
    Upload encrypt(Upload stored) throws IOException {
        stored.write(header);
        try {
            return new Encrypting(
                    aead().newEncryptingStream(new KeptOpen(stored), associatedData()), stored);
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot encrypt %s: %s".formatted(path, e), e);
        }
    }

    /// Returns the content of an object whose header has been read. The stream yields only bytes
    /// that it has authenticated.
    InputStream decrypt(InputStream stored) throws IOException {
        Source source = new Source(stored);
        try {
            return new Decrypting(aead().newDecryptingStream(source, associatedData()), source);
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot decrypt %s: %s".formatted(path, e), e);
        }
    }

    private StreamingAead aead() throws GeneralSecurityException {
        return new AesGcmHkdfStreaming(
                key.subkey(PURPOSE), "HmacSha256", Key.BYTES, PIECE_BYTES, 0);
    }

    private byte[] associatedData() {
        return Bytes.concat(header, path.getBytes(StandardCharsets.UTF_8));
    }

    private static final class Encrypting extends Upload {
        private final OutputStream content;
        private final Upload stored;

        Encrypting(OutputStream content, Upload stored) {
            this.content = content;
            this.stored = stored;
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            content.write(bytes, offset, length);
        }

        @Override
        public void expect(long bytes) {
            stored.expect(bytes);
        }

        @Override
        public void commit() throws IOException {
            content.close();
            stored.commit();
        }

        @Override
        public void close() throws IOException {
            stored.close();
        }
    }

    /// Ignores `close`. Tink writes the last piece when it is closed, and then closes its target,
    /// which would discard the upload.
    private static final class KeptOpen extends OutputStream {
        private final Upload stored;

        KeptOpen(Upload stored) {
            this.stored = stored;
        }

        @Override
        public void write(int value) throws IOException {
            stored.write(value);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            stored.write(bytes, offset, length);
        }
    }

    /// Remembers a failure of the store, because Tink reports wrong content by the same type.
    private static final class Source extends FilterInputStream {
        private @Nullable IOException failure;

        Source(InputStream stored) {
            super(stored);
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            try {
                return in.read(bytes, offset, length);
            } catch (IOException e) {
                failure = e;
                throw e;
            }
        }
    }

    private final class Decrypting extends InputStream {
        private final InputStream content;
        private final Source source;

        Decrypting(InputStream content, Source source) {
            this.content = content;
            this.source = source;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            try {
                return length == 0 ? 0 : content.read(bytes, offset, length);
            } catch (IOException e) {
                if (source.failure != null) {
                    throw source.failure;
                }
                throw new BadObjectException(
                        path,
                        "is damaged: it was cut short, altered or swapped, so key %s does not decrypt it"
                                .formatted(key.id()),
                        e);
            }
        }

        @Override
        public void close() throws IOException {
            content.close();
        }
    }

    static long encryptedBytesMin(long bytes) {
        return HEADER_BYTES
                + bytes
                + TAG_BYTES * Math.ceilDiv(HEADER_BYTES + bytes, PIECE_BYTES - TAG_BYTES);
    }
}
