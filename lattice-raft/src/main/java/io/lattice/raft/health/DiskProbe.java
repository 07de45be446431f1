package io.lattice.raft.health;

import io.lattice.raft.metrics.FsyncTimer;
import io.lattice.statemachine.raft.OnDemandThread;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Measures an idle disk by fsyncing one byte of a file that has no name. Thread-safe. The fsyncs run
/// one at a time, on a thread of their own.
final class DiskProbe implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DiskProbe.class);

    private final Path path;
    private final FsyncTimer timer = new FsyncTimer();
    private final AtomicBoolean running = new AtomicBoolean();
    private final ExecutorService thread = OnDemandThread.named("lattice-disk-probe");

    /// Used only by the probe's thread.
    private @Nullable FileChannel file;

    DiskProbe(Path directory) {
        this.path = directory.resolve("disk-probe");
    }

    FsyncTimer timer() {
        return timer;
    }

    /// Starts an fsync, unless one is in flight.
    void start() {
        if (running.compareAndSet(false, true)) {
            thread.execute(this::measure);
        }
    }

    private void measure() {
        timer.begin(System.nanoTime());
        try {
            if (file == null) {
                // On Linux, this unlinks the file at once, so a crash leaves nothing behind.
                file =
                        FileChannel.open(
                                path,
                                StandardOpenOption.CREATE,
                                StandardOpenOption.WRITE,
                                StandardOpenOption.DELETE_ON_CLOSE);
            }
            file.write(ByteBuffer.allocate(1), 0);
            file.force(false);
        } catch (IOException e) {
            // Only the time matters here. A disk that fails ends the process at the log's next
            // write.
            LOG.debug("the probe of the disk failed", e);
        } finally {
            timer.end(System.nanoTime());
            running.set(false);
        }
    }

    @Override
    public void close() {
        if (!thread.isShutdown()) {
            thread.execute(this::closeFile);
            thread.shutdown();
        }
    }

    private void closeFile() {
        try {
            if (file != null) {
                file.close();
            }
        } catch (IOException e) {
            LOG.debug("the probe's file was not closed", e);
        }
    }
}
