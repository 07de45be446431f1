package io.lattice.server.backup.keyring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.server.backup.objects.BadObjectException;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.S3Options;
import io.lattice.server.backup.objects.Upload;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import javax.crypto.AEADBadTagException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EncryptedStoreTest {
    private static final String PATH = "acme/0123456789abcdef/sample";

    /// The content that fits into the first piece, and the stored size up to that piece's end.
    private static final int FIRST_CONTENT_BYTES = 65_480;

    private static final int FIRST_STORED_BYTES = 65_552;

    @TempDir Path directory;

    private ObjectStore plain;
    private ObjectStore store;
    private KeyringSource keyring;
    private Path file;

    @BeforeEach
    void openStore() throws IOException {
        keyring =
                new KeyringSource.File(
                        Files.writeString(directory.resolve("keyring"), Samples.keyring()));
        plain = new Location.Folder(directory).open(S3Options.NONE, Map.of());
        store = EncryptedStore.over(plain, keyring, false);
        file = directory.resolve(PATH);
    }

    @AfterEach
    void closeStore() throws IOException {
        store.close();
    }

    private static byte[] random(int length) {
        byte[] content = new byte[length];
        new Random(length).nextBytes(content);
        return content;
    }

    private static void write(ObjectStore to, byte[] content) throws IOException {
        try (Upload upload = to.create(PATH)) {
            upload.write(content);
            upload.commit();
        }
    }

    private static byte[] read(ObjectStore from) throws IOException {
        try (InputStream in = from.open(PATH)) {
            return in.readAllBytes();
        }
    }

    private void assertBad(byte[] stored, String problem) throws IOException {
        Files.write(file, stored);
        assertThatThrownBy(() -> read(store))
                .isInstanceOf(BadObjectException.class)
                .hasMessageStartingWith(PATH + " is ")
                .hasMessageContaining(problem);
    }

    @Test
    void readsTheSampleWithAKeyThatIsNotActive() throws IOException {
        write(plain, Samples.bytes("format-1.object"));

        assertThat(new String(read(store), UTF_8)).isEqualTo("0123456789".repeat(6_600));
        assertThat(store.keyId()).isEqualTo(Samples.ACTIVE_ID);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, FIRST_CONTENT_BYTES, FIRST_CONTENT_BYTES + 1, 300_000})
    void readsWhatItWrote(int length) throws IOException {
        write(store, random(length));

        assertThat(read(store)).isEqualTo(random(length));
    }

    @Test
    void refusesEveryCutAndEveryFlippedByte() throws IOException {
        write(store, random(40));
        byte[] stored = read(plain);

        for (int at = 0; at < stored.length; at++) {
            assertBad(Arrays.copyOf(stored, at), "cut short");
            byte[] altered = stored.clone();
            altered[at] ^= 1;
            assertBad(altered, at < ObjectHeader.BYTES ? "encrypted" : "altered");
        }
        assertBad(Arrays.copyOf(stored, stored.length + 1), "altered");
    }

    @Test
    void refusesACutAtAndNearTheEndOfAPiece() throws IOException {
        write(store, random(100_000));
        byte[] stored = read(plain);

        for (int more = -1; more <= 17; more++) {
            assertBad(Arrays.copyOf(stored, FIRST_STORED_BYTES + more), "cut short");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "other/0123456789abcdef/sample",
                "acme/fedcba9876543210/sample",
                "acme/0123456789abcdef/other"
            })
    void refusesAnObjectFromAnotherPath(String other) throws IOException {
        write(store, random(40));
        try (Upload upload = store.create(other)) {
            upload.commit();
        }

        assertBad(Files.readAllBytes(directory.resolve(other)), "swapped");
    }

    @Test
    void namesALaterFormat() throws IOException {
        write(store, random(40));
        byte[] stored = read(plain);
        stored[7] = 2;

        assertBad(stored, "format 2; this version of Lattice reads format 1");
    }

    @Test
    void namesTheKeyThatIsMissing() throws IOException {
        write(store, random(40));
        Path other = directory.resolve("other");
        String otherId = KeyringFile.addKey(other).activeId();

        try (ObjectStore none = EncryptedStore.over(plain, null, false);
                ObjectStore wrong =
                        EncryptedStore.over(plain, new KeyringSource.File(other), true)) {
            assertThatThrownBy(() -> read(none))
                    .isInstanceOf(BadObjectException.class)
                    .hasMessageContainingAll(Samples.ACTIVE_ID, "--keyring");
            assertThatThrownBy(() -> read(wrong))
                    .isInstanceOf(BadObjectException.class)
                    .hasMessageContainingAll(Samples.ACTIVE_ID, "has only " + otherId);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 100})
    void readsAPlainObjectOnlyWithoutAKeyringOrIfAllowed(int length) throws IOException {
        try (ObjectStore none = EncryptedStore.over(plain, null, false);
                ObjectStore allowing = EncryptedStore.over(plain, keyring, true)) {
            write(none, random(length));

            assertThat(none.keyId()).isEmpty();
            assertThat(file).hasBinaryContent(random(length));
            assertThat(read(none)).isEqualTo(random(length));
            assertThat(read(allowing)).isEqualTo(random(length));
            assertBad(random(length), "--allow-plain");
        }
    }

    @Test
    void anUploadThatIsNotCommittedLeavesNothing() throws IOException {
        try (Upload upload = store.create(PATH)) {
            upload.write(random(200_000));
        }

        assertThat(file.getParent()).isEmptyDirectory();
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 30, 100, FIRST_STORED_BYTES + 100})
    void aFailureOfTheStorePassesThrough(int afterBytes) throws IOException {
        write(store, random(100_000));
        // A TLS connection can fail with the same cause as a wrong tag.
        IOException failure = new IOException("connection reset", new AEADBadTagException());
        ObjectStore failing = new FailingStore(Arrays.copyOf(read(plain), afterBytes), failure);

        try (ObjectStore over = EncryptedStore.over(failing, keyring, false)) {
            assertThatThrownBy(() -> read(over)).isSameAs(failure);
            assertThatThrownBy(() -> write(over, random(100_000))).isSameAs(failure);
        }
    }

    /// Fails after it has given or taken some bytes.
    private record FailingStore(byte[] beginning, IOException failure) implements ObjectStore {
        @Override
        public InputStream open(String path) {
            return new SequenceInputStream(
                    new ByteArrayInputStream(beginning),
                    new InputStream() {
                        @Override
                        public int read() throws IOException {
                            throw failure;
                        }
                    });
        }

        @Override
        public Upload create(String path) {
            return new Upload() {
                private int written;

                @Override
                public void write(byte[] bytes, int offset, int length) throws IOException {
                    written += length;
                    if (written > beginning.length) {
                        throw failure;
                    }
                }

                @Override
                public void commit() {
                    throw new AssertionError("an incomplete object was committed");
                }

                @Override
                public void close() {}
            };
        }

        @Override
        public Page page(String folder, String prefix, String after, String token)
                throws IOException {
            throw failure;
        }

        @Override
        public void delete(String path) {}

        @Override
        public void discardUploads(String folder, Instant before) {}

        @Override
        public void close() {}
    }
}
