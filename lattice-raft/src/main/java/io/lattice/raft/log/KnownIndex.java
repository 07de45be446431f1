package io.lattice.raft.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// An index up to which the log's entries are known to be committed and on this node's disk, in a file beside the log: what doesn't verify
/// there after a crash is damage, and no write that the crash cut short. It lags by about a second, which costs one small sync
/// a second under load and none else.
///
/// Thread-safe; only [#close] may wait for the disk.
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

    /// What was noted beside a log; -1 if nothing was.
    public static long read(Path logFolder) throws IOException {
        String text;
        try {
            text = Files.readString(logFolder.resolve(NAME), StandardCharsets.ISO_8859_1);
        } catch (NoSuchFileException e) {
            return -1;
        }
        int end = text.indexOf(' ');
        try {
            long index = end < 0 ? -1 : Long.parseLong(text.substring(0, end));
            return index >= 0 && text.equals(format(index)) ? index : -1;
        } catch (NumberFormatException e) {
            LOG.warn("{} is damaged, and does without", logFolder.resolve(NAME), e);
            return -1;
        }
    }

    private static String format(long index) {
        CRC32C crc = new CRC32C();
        crc.update(ByteBuffer.allocate(Long.BYTES).putLong(0, index));
        // Written in place, so it has to fit a sector.
        return "%019d %08x%n".formatted(index, crc.getValue());
    }

    /// Notes now and then how far it is.
    ///
    /// @param index of an entry that is committed and synced here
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
                try (FileChannel channel =
                        FileChannel.open(
                                file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
                    channel.write(
                            ByteBuffer.wrap(format(index).getBytes(StandardCharsets.ISO_8859_1)));
                    channel.force(false);
                }
                written = index;
            }
        } catch (IOException e) {
            // The log itself fails next, if the disk is broken.
            LOG.warn("{} can't be written", file, e);
        } finally {
            writing.set(false);
        }
    }

    /// Touches the file no more.
    @Override
    public synchronized void close() {
        closed = true;
    }
}
