package io.lattice.server.backup.objects;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.utils.Md5Utils;

/// Collects the body of one request, which a retry must be able to send again. It grows in small
/// blocks, so that a small object takes little memory and a large one no contiguous part of the heap.
final class PartBuffer {

    private static final int BLOCK_BYTES = 32 << 10;

    private final List<byte[]> blocks = new ArrayList<>();
    private int size;

    int size() {
        return size;
    }

    void append(byte[] bytes, int offset, int length) {
        for (int done = 0; done < length; ) {
            if (size == blocks.size() * BLOCK_BYTES) {
                blocks.add(new byte[BLOCK_BYTES]);
            }
            int used = size % BLOCK_BYTES;
            int count = Math.min(length - done, BLOCK_BYTES - used);
            System.arraycopy(bytes, offset + done, blocks.get(size / BLOCK_BYTES), used, count);
            size += count;
            done += count;
        }
    }

    /// Empties the buffer, and keeps its blocks for the next part.
    void clear() {
        size = 0;
    }

    /// Returns the header `Content-MD5`. It is the one checksum that all servers know, and a bucket
    /// with Object Lock requires it.
    String md5() throws IOException {
        return Md5Utils.md5AsBase64(stream());
    }

    /// Returns the content without copying it.
    RequestBody body() {
        return RequestBody.fromContentProvider(this::stream, size, "application/octet-stream");
    }

    private InputStream stream() {
        List<InputStream> streams = new ArrayList<>();
        for (int start = 0; start < size; start += BLOCK_BYTES) {
            byte[] block = blocks.get(start / BLOCK_BYTES);
            streams.add(new ByteArrayInputStream(block, 0, Math.min(BLOCK_BYTES, size - start)));
        }
        return new SequenceInputStream(Collections.enumeration(streams));
    }
}
