package io.lattice.server.adoption;

import io.lattice.proto.etcdserverpb.WatchResponse;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A queue of watch responses on disk. It lets the watch keep up with etcd while the import is busy. The files have
/// no names, so a killed process leaves none. One thread adds, and another takes.
final class EventSpool implements Closeable {

    static final long BYTES_MAX = 1L << 30;

    /// A file takes no more responses from this size on, so that its space is freed once it is read.
    private static final long FILE_BYTES = 16 << 20;

    private final ScratchFiles scratch;
    private final long bytesMax;

    // Guarded by this.
    private final ArrayDeque<FileChannel> files = new ArrayDeque<>();
    private long readPosition;
    private long bytes;
    private boolean closed;

    EventSpool(ScratchFiles scratch, long bytesMax) {
        this.scratch = scratch;
        this.bytesMax = bytesMax;
    }

    synchronized void add(WatchResponse response) throws IOException {
        if (closed) {
            throw new ClosedChannelException();
        }
        int length = response.getSerializedSize();
        if (bytes + length > bytesMax) {
            throw new SourceException(
                    "etcd changes faster than Lattice can copy it: %d bytes of changes are waiting, and the limit is %d"
                            .formatted(bytes + length, bytesMax));
        }
        if (files.isEmpty() || files.getLast().position() >= FILE_BYTES) {
            scratch.requireFreeBytes(FILE_BYTES);
            files.add(
                    FileChannel.open(
                            scratch.create(),
                            StandardOpenOption.READ,
                            StandardOpenOption.WRITE,
                            StandardOpenOption.DELETE_ON_CLOSE));
        }
        ByteBuffer record =
                ByteBuffer.allocate(Integer.BYTES + length)
                        .putInt(length)
                        .put(response.toByteArray())
                        .flip();
        while (record.hasRemaining()) {
            files.getLast().write(record);
        }
        bytes += length;
        notifyAll();
    }

    /// Takes the oldest response, or returns null if none comes in time.
    synchronized @Nullable WatchResponse poll(Duration timeout)
            throws IOException, InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (bytes == 0) {
            long left = deadline - System.nanoTime();
            if (left <= 0) {
                return null;
            }
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
        if (readPosition >= FILE_BYTES) {
            files.remove().close();
            readPosition = 0;
        }
        int length = read(Integer.BYTES).getInt();
        bytes -= length;
        return WatchResponse.parseFrom(read(length));
    }

    private ByteBuffer read(int length) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(length);
        while (buffer.hasRemaining()) {
            if (files.getFirst().read(buffer, readPosition + buffer.position()) < 0) {
                throw new EOFException(
                        "the temporary file that buffers etcd's changes is truncated");
            }
        }
        readPosition += length;
        return buffer.flip();
    }

    @Override
    public synchronized void close() throws IOException {
        closed = true;
        while (!files.isEmpty()) {
            files.remove().close();
        }
    }
}
