package io.lattice.it.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.it.Needs;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.S3Options;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag(Needs.S3)
@Tag("faults")
class SeaweedContractTest extends BucketContract {
    private static final Map<String, String> KEYS = keys(S3Server.KEY, S3Server.SECRET);

    @Override
    S3Server start(Path directory) throws IOException {
        return S3Server.seaweed(directory);
    }

    @Test
    void aListingGoesOnAfterItsFirstPage() throws IOException {
        List<String> names = IntStream.range(0, 1_010).mapToObj("log-%04d"::formatted).toList();
        for (String name : names) {
            write(store, "line/" + name, new byte[0]);
        }

        assertThat(list("line", "").stream().map(ObjectStore.Entry::name).sorted())
                .isEqualTo(names);
        assertThat(list("line", "log-0004").stream().map(ObjectStore.Entry::name).sorted())
                .isEqualTo(names.subList(5, names.size()));
    }

    @Test
    void wrongKeysAreNamedForEverySizeOfObject() throws IOException {
        try (ObjectStore unknown = open(server.endpoint(), null, keys("other", S3Server.SECRET));
                ObjectStore wrong = open(server.endpoint(), null, keys(S3Server.KEY, "other"))) {
            assertThatThrownBy(() -> unknown.open("object"))
                    .isExactlyInstanceOf(IOException.class)
                    .hasMessage(
                            "cannot read s3://backups/%s/object at %s: the server does not know"
                                    + " the access key (InvalidAccessKeyId)",
                            root, server.endpoint());
            for (int size : List.of(10, PART_BYTES + 1)) {
                assertThatThrownBy(() -> write(wrong, "object", random(size)))
                        .hasMessageEndingWith("the secret key is wrong (SignatureDoesNotMatch)");
            }
            // The server refuses these before their bodies.
            for (int size : List.of(100_000, PART_BYTES)) {
                assertThatThrownBy(() -> write(wrong, "object", random(size)))
                        .hasMessageEndingWith("the secret key is wrong (SignatureDoesNotMatch)");
            }
        }
    }

    @Test
    void aKeyThatMayOnlyReadIsRefusedForWrites() throws IOException {
        write(store, "old", random(5));

        try (ObjectStore reader =
                open(server.endpoint(), null, keys(S3Server.READER_KEY, S3Server.SECRET))) {
            assertThat(read(reader, "old")).isEqualTo(random(5));
            assertThatThrownBy(() -> write(reader, "new", random(5)))
                    .hasMessageStartingWith("cannot write s3://backups/")
                    .hasMessageEndingWith("(AccessDenied)");
        }
    }

    @Test
    void aChangedCredentialsFileIsUsedAtOnce(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("credentials");
        Files.writeString(file, S3Server.credentialsText(S3Server.KEY, "expired"));
        S3Options options = new S3Options(server.endpoint(), null, null, null, file, false);
        try (ObjectStore rotated = new Location.Bucket(S3Server.BUCKET, root).open(options, KEYS)) {
            assertThatThrownBy(() -> write(rotated, "object", random(5)))
                    .hasMessageContaining("the secret key is wrong");

            Files.writeString(file, S3Server.credentialsText(S3Server.KEY, S3Server.SECRET));

            write(rotated, "object", random(5));
        }
    }

    @Test
    void aMissingBucketIsNeitherEmptyNorAMissingObject() throws IOException {
        S3Options options = new S3Options(server.endpoint(), null, null, null, null, false);
        try (ObjectStore absent = new Location.Bucket("absent", "").open(options, KEYS)) {
            assertThatThrownBy(() -> absent.list("", "", entry -> {}))
                    .hasMessageEndingWith("the bucket does not exist (NoSuchBucket)");
            assertThatThrownBy(() -> absent.open("object"))
                    .isExactlyInstanceOf(IOException.class)
                    .hasMessageEndingWith("the bucket does not exist (NoSuchBucket)");
        }
    }

    @Test
    void tlsNeedsTheServersAuthority() throws IOException {
        try (ObjectStore trusting = open(server.tlsEndpoint(), server.ca(), KEYS);
                ObjectStore doubting = open(server.tlsEndpoint(), null, KEYS)) {
            write(trusting, "object", random(PART_BYTES + 1));

            assertThat(read(trusting, "object")).isEqualTo(random(PART_BYTES + 1));
            assertThatThrownBy(() -> doubting.open("object"))
                    .hasMessageContaining(
                            "TLS failed: the server's certificate is from an unknown authority (name its CA");
        }
    }

    @Test
    void tlsOnAPlainPortIsNamed() throws IOException {
        URI endpoint = URI.create("https://" + server.endpoint().getAuthority());

        try (ObjectStore mistaken = open(endpoint, server.ca(), KEYS)) {
            assertThatThrownBy(() -> mistaken.open("object")).hasMessageContaining("TLS failed");
        }
    }

    private ObjectStore open(URI endpoint, Path ca, Map<String, String> environment)
            throws IOException {
        return new Location.Bucket(S3Server.BUCKET, root)
                .open(new S3Options(endpoint, null, null, ca, null, false), environment);
    }

    private static Map<String, String> keys(String key, String secret) {
        return Map.of("AWS_ACCESS_KEY_ID", key, "AWS_SECRET_ACCESS_KEY", secret);
    }
}
