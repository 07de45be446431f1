package io.lattice.raft.log;

import com.google.common.primitives.Longs;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.HeldDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Records, in a file next to the Raft log, an index up to which the entries are known to be
/// committed and on this node's disk. After a crash, an invalid entry at or below this index is
/// corruption, not a torn write. [LogRepair] uses the index to distinguish the two.
///
/// The recorded index lags by about a second. That costs one small fsync per second under load, and
/// none when idle.
///
/// Thread-safe. Only [#close] may wait for the disk.
public final class KnownIndex implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KnownIndex.class);
    private static final String NAME = "known-index";
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Path file;
    private final AtomicBoolean writing = new AtomicBoolean();
    private volatile long written = -1;
    private volatile long beganNanos = System.nanoTime() - PAUSE_NANOS;
    private boolean closed; // guarded by this

    public KnownIndex(Path logFolder) {
        this.file = logFolder.resolve(NAME);
    }

    /// Returns the index recorded next to a log, or -1 if there is no valid record. Without one,
    /// the log is only checked less strictly.
    public static long read(Path logFolder) throws IOException {
        Path file = logFolder.resolve(NAME);
        byte[] content = FileTrees.read(file);
        if (content == null) {
            return -1;
        }
        String text = new String(content, StandardCharsets.ISO_8859_1);
        Long index = Longs.tryParse(text.substring(0, Math.max(0, text.indexOf(' '))));
        if (index == null || index < 0 || !text.equals(format(index))) {
            LOG.warn(
                    "{} is damaged, so it is ignored and written again. The file holds no client data. If it repeats, check this node's disk.",
                    file);
            return -1;
        }
        return index;
    }

    private static String format(long index) {
        CRC32C crc = new CRC32C();
        crc.update(ByteBuffer.allocate(Long.BYTES).putLong(0, index));
        // Written in place, so it has to fit a sector.
        return "%019d %08x%n".formatted(index, crc.getValue());
    }

    /// Records an index in the background, at most once per second.
    ///
    /// @param index the index of an entry that is committed and fsynced on this node
    public void advance(long nowNanos, long index) {
        if (index > written
                && nowNanos - beganNanos >= PAUSE_NANOS
                && writing.compareAndSet(false, true)) {
            beganNanos = nowNanos;
            Thread.ofVirtual().name("known-index").start(() -> write(index));
        }
    }

    private synchronized void write(long index) {
        try {
            if (!closed) {
                HeldDirectory.beforeWrite(file);
                try (FileChannel channel =
                        FileChannel.open(
                                file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
                    ByteBuffer line = StandardCharsets.ISO_8859_1.encode(format(index));
                    while (line.hasRemaining()) {
                        channel.write(line);
                    }
                    channel.force(false);
                }
                written = index;
            }
        } catch (IOException e) {
            // The log itself fails next, if the disk is broken.
            LOG.warn(
                    "cannot write {}. The node continues, but may not detect damage at the end of its Raft log after a crash."
                            + " Check this node's disk and its free space.",
                    file,
                    e);
        } finally {
            writing.set(false);
        }
    }

    /// Stops all further writes to the file.
    @Override
    public synchronized void close() {
        closed = true;
    }
}
