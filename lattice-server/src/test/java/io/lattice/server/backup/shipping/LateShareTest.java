package io.lattice.server.backup.shipping;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lattice.proto.store.BackupMark;
import io.lattice.server.backup.format.Owners;
import io.lattice.server.backup.objects.Location;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.S3Options;
import io.lattice.server.backup.objects.Upload;
import io.lattice.server.simulation.ManualClock;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A share is mounted after a cluster has found it empty, and before that cluster writes its first note.
class LateShareTest {
    private static final String OWNER = "7".repeat(16);

    /// Lists as empty until the first write.
    private static final class LateShare implements ObjectStore {
        private final ObjectStore share;
        private boolean mounted;

        LateShare(ObjectStore share) {
            this.share = share;
        }

        @Override
        public Upload create(String path) throws IOException {
            mounted = true;
            return share.create(path);
        }

        @Override
        public Page page(String folder, String prefix, String after, String token)
                throws IOException {
            return mounted ? share.page(folder, prefix, after, token) : new Page(List.of(), "");
        }

        @Override
        public InputStream open(String path) throws IOException {
            return share.open(path);
        }

        @Override
        public void delete(String path) throws IOException {
            share.delete(path);
        }

        @Override
        public void discardUploads(String folder, Instant before) throws IOException {
            share.discardUploads(folder, before);
        }

        @Override
        public void close() throws IOException {
            share.close();
        }
    }

    /// Of two notes of the same term, that of the higher id would win.
    @ParameterizedTest
    @ValueSource(strings = {"1111111111111111", "ffffffffffffffff"})
    void theLatecomerNeverCountsAsAnOwner(String life, @TempDir Path folder) throws IOException {
        ObjectStore share = new Location.Folder(folder).open(S3Options.NONE, Map.of());
        var _ = Owners.none().writeTerm(share, OWNER, "", Owners.Way.BEGAN);
        ManualClock clock = new ManualClock();
        Ownership latecomer =
                new Ownership(
                        () -> life,
                        List::of,
                        new Schedule(PolledBackup.INTERVAL, Duration.ofDays(7)),
                        new LateShare(share),
                        clock);

        assertThatThrownBy(() -> latecomer.require(BackupMark.getDefaultInstance(), 0))
                .isInstanceOf(NotOwnerException.class);

        assertThat(Owners.list(share).lives()).containsExactly(OWNER);
        assertThat(latecomer.isInDoubt()).isTrue();
    }
}
