package io.lattice.server.adoption;

import io.grpc.Deadline;
import io.lattice.gateway.groups.Blocking;
import io.lattice.statemachine.backup.SnapshotExport;
import io.lattice.statemachine.backup.SnapshotFile;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/// Fetches etcd's snapshots, and limits the share of its time that etcd spends on them. Thread-safe.
final class SourceSnapshots {

    private static final Duration PAUSE_MIN = Duration.ofSeconds(5);

    /// The longest that a needed snapshot waits. etcd may compact the missing changes meanwhile.
    private static final Duration WAIT_MAX = Duration.ofSeconds(30);

    private static final Duration POLL_PAUSE = Duration.ofMillis(100);

    /// The pause after a snapshot, as a multiple of the time that it took.
    private static final int PAUSE_FACTOR = 10;

    private final ScratchFiles scratch;
    private final BooleanSupplier urgent;
    private volatile long nextNanos = System.nanoTime();

    /// Reads a verified snapshot.
    interface Reader {
        void read(SnapshotExport snapshot) throws IOException, InterruptedException;
    }

    /// Creates the fetcher.
    ///
    /// @param urgent whether clients may be waiting for the next snapshot
    SourceSnapshots(ScratchFiles scratch, BooleanSupplier urgent) {
        this.urgent = urgent;
        this.scratch = scratch;
    }

    boolean isRested() {
        return System.nanoTime() - nextNanos >= 0;
    }

    /// Fetches a snapshot into a temporary file, and passes it to a reader. Unless that is urgent, it first waits for
    /// the end of the pause or [#WAIT_MAX].
    void fetch(SourceMember member, Reader reader) throws IOException, InterruptedException {
        Deadline patience = Blocking.deadline(WAIT_MAX);
        while (!isRested() && !patience.isExpired() && !urgent.getAsBoolean()) {
            Thread.sleep(POLL_PAUSE);
        }
        scratch.requireFreeBytes(member.status().getDbSize());
        Path path = scratch.create();
        try {
            download(member, path);
            try (SnapshotFile file = SnapshotFile.open(path)) {
                var _ = file.digest(true);
                reader.read(new SnapshotExport(file));
            }
        } finally {
            Files.deleteIfExists(path);
        }
    }

    private void download(SourceMember member, Path path) throws IOException, InterruptedException {
        // This renews an expired token, which a stream cannot do.
        var _ = member.revision();
        long began = System.nanoTime();
        try (OutputStream out = Files.newOutputStream(path)) {
            member.snapshot(out);
        } finally {
            long now = System.nanoTime();
            nextNanos = now + Math.max(PAUSE_MIN.toNanos(), PAUSE_FACTOR * (now - began));
        }
    }
}
