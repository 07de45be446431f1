package io.lattice.server.adoption;

import com.google.common.collect.Comparators;
import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import io.lattice.gateway.groups.Blocking;
import io.lattice.proto.etcdserverpb.StatusResponse;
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

    private static final Duration PAUSE_MIN = Duration.ofSeconds(1);

    /// The pause after an abandoned snapshot doubles up to this. It holds even if clients wait.
    private static final Duration BACK_OFF_MAX = Duration.ofMinutes(1);

    /// The longest that a needed snapshot waits. etcd may compact the missing changes meanwhile.
    private static final Duration WAIT_MAX = Duration.ofSeconds(30);

    private static final Duration POLL_PAUSE = Duration.ofMillis(100);

    /// The pause after a snapshot, as a multiple of the time that it took.
    private static final int PAUSE_FACTOR = 10;

    private final ScratchFiles scratch;
    private final BooleanSupplier urgent;
    private volatile long endedNanos = System.nanoTime();
    private volatile Duration pause = Duration.ZERO;
    private volatile long lastBytes;
    private volatile Duration backOff = Duration.ZERO;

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

    /// Returns the size of the last snapshot that was asked for.
    long lastBytes() {
        return lastBytes;
    }

    boolean isRested() {
        return System.nanoTime() - endedNanos >= pause.toNanos();
    }

    /// Fetches a snapshot into a temporary file, and passes it to a reader. Unless that is urgent, it first waits for
    /// the end of the pause or [#WAIT_MAX].
    void fetch(SourceAccess access, SourceMember member, Reader reader)
            throws IOException, InterruptedException {
        Deadline patience = Blocking.deadline(WAIT_MAX);
        Thread.sleep(backOff.minusNanos(System.nanoTime() - endedNanos));
        while (!isRested() && !patience.isExpired() && !urgent.getAsBoolean()) {
            Thread.sleep(POLL_PAUSE);
        }
        Path path = scratch.create();
        try {
            download(access, member, path);
            try (SnapshotFile file = SnapshotFile.open(path)) {
                var _ = file.digest(true);
                reader.read(new SnapshotExport(file));
            }
        } finally {
            Files.deleteIfExists(path);
        }
    }

    private void download(SourceAccess access, SourceMember member, Path path)
            throws IOException, InterruptedException {
        // This renews an expired token, which a stream cannot do.
        var _ = member.revision();
        StatusResponse status = member.status();
        lastBytes = status.getDbSize();
        scratch.requireFreeBytes(lastBytes);
        long began = System.nanoTime();
        try (OutputStream out = Files.newOutputStream(path);
                SnapshotGuard guard = new SnapshotGuard(access, member, status)) {
            member.snapshot(out, guard);
            backOff = Duration.ZERO;
        } catch (SourceException | StatusRuntimeException e) {
            backOff = Comparators.min(backOff.multipliedBy(2).plus(PAUSE_MIN), BACK_OFF_MAX);
            throw new SourceException(
                    "the download of a snapshot from etcd was aborted: "
                            + SourceException.describe(e));
        } finally {
            endedNanos = System.nanoTime();
            pause = PAUSE_MIN.plusNanos(PAUSE_FACTOR * (endedNanos - began));
        }
    }
}
