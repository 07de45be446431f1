package io.lattice.cli.backup.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.lattice.server.backup.objects.BadObjectException;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.Upload;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class PrefetchTest {

    private final Set<String> opened = ConcurrentHashMap.newKeySet();

    @ParameterizedTest
    @CsvSource({"100, 64", "8388608, 4", "8388609, 1"})
    void downloadsAheadWithinItsBounds(long bytes, int expected) throws IOException {
        try (Prefetch objects = prefetch(bytes)) {
            assertThat(objects.open("object0")).hasContent("object0");

            await().atMost(Duration.ofMinutes(1)).until(() -> opened.size() == expected);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 100})
    void aMissingObjectOrAWrongSizeAffectsNoOtherContent(long bytes) throws IOException {
        try (Prefetch objects = prefetch(bytes)) {
            assertThatThrownBy(() -> objects.open("object1"))
                    .isInstanceOf(BadObjectException.class);
            for (int i = 2; i < 200; i++) {
                assertThat(objects.open("object" + i)).hasContent("object" + i);
            }
        }
    }

    private Prefetch prefetch(long bytes) {
        return new Prefetch(
                new Names(),
                IntStream.range(0, 200)
                        .mapToObj(i -> new Prefetch.Wanted("object" + i, bytes))
                        .toList());
    }

    /// A read-only store in which each object but one holds its own name.
    private final class Names implements ObjectStore {
        @Override
        public InputStream open(String path) throws IOException {
            opened.add(path);
            if (path.equals("object1")) {
                throw new BadObjectException(path, "is missing");
            }
            return ByteString.copyFromUtf8(path).newInput();
        }

        @Override
        public Upload create(String path) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Page page(String folder, String prefix, String after, String token) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void delete(String path) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void discardUploads(String folder, Instant before) {}

        @Override
        public void close() {}
    }
}
