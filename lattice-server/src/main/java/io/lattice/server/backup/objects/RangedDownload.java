package io.lattice.server.backup.objects;

import com.google.common.io.ByteStreams;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.Queue;

/// Reads a large object over several connections. It holds the range that is being read and up to six
/// more, which makes 28 MiB. The first range comes from the request that has found the object's size, so
/// a reader of the header alone causes no other request. One thread owns an instance.
final class RangedDownload extends InputStream {

    private static final int RANGE_BYTES = 4 << 20;
    private static final int AHEAD_MAX = 6;

    private final S3Calls calls;
    private final long size;
    private final Queue<Task<ByteString>> ahead = new ArrayDeque<>();
    private InputStream current;
    private long requestedBytes = RANGE_BYTES;

    private RangedDownload(S3Calls calls, S3Download whole) {
        this.calls = calls;
        this.size = whole.rangedBytes();
        this.current = ByteStreams.limit(whole, RANGE_BYTES);
    }

    /// Opens an object. A small one takes one request, and so does any on a server without ranges.
    static InputStream open(S3Calls calls) throws IOException {
        S3Download whole = new S3Download(calls);
        return whole.rangedBytes() > 2 * RANGE_BYTES ? new RangedDownload(calls, whole) : whole;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return readNBytes(one, 0, 1) == 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        int count = current.read(bytes, offset, length);
        if (count >= 0) {
            return count;
        }
        current.close();
        requestMore();
        if (ahead.isEmpty()) {
            return -1;
        }
        // A failed range stays in the queue, so that another read cannot skip it.
        current = ahead.element().await().newInput();
        ahead.remove();
        return current.read(bytes, offset, length);
    }

    private void requestMore() {
        while (ahead.size() < AHEAD_MAX && requestedBytes < size) {
            long start = requestedBytes;
            long end = Math.min(size, start + RANGE_BYTES);
            ahead.add(Task.start(() -> fetch(start, end)));
            requestedBytes = end;
        }
    }

    private ByteString fetch(long start, long end) throws IOException {
        try (InputStream range = new S3Download(calls, start, end)) {
            return ByteString.readFrom(ByteStreams.limit(range, end - start));
        }
    }

    @Override
    public void close() throws IOException {
        ahead.forEach(Task::cancel);
        current.close();
    }
}
