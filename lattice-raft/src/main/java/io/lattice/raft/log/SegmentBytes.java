package io.lattice.raft.log;

import java.io.Closeable;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.zip.CRC32C;

/// Gives random access to the bytes of a segment file through one small buffer, because a segment
/// may be larger than the heap. One thread owns it.
final class SegmentBytes implements Closeable {
    private static final int PAGE_BYTES = 64 << 10;

    private final RandomAccessFile file;
    private final int length;
    private final byte[] page = new byte[PAGE_BYTES];
    private int pageStart = -1;
    private int flippedAt;
    private byte flippedBits;

    SegmentBytes(Path segment) throws IOException {
        length = Math.toIntExact(Files.size(segment));
        file = new RandomAccessFile(segment.toFile(), "r");
    }

    int length() {
        return length;
    }

    byte get(int position) throws IOException {
        return page[load(position)];
    }

    /// Reads four bytes, big endian.
    int getInt(int position) throws IOException {
        int value = 0;
        for (int i = 0; i < Integer.BYTES; i++) {
            value = (value << Byte.SIZE) | (get(position + i) & 0xff);
        }
        return value;
    }

    /// Returns the CRC32C of the bytes from `from` up to, but not including, `end`.
    int checksum(int from, int end) throws IOException {
        CRC32C crc = new CRC32C();
        int position = from;
        while (position < end) {
            int offset = load(position);
            int count = Math.min(end - position, PAGE_BYTES - offset);
            crc.update(page, offset, count);
            position += count;
        }
        return (int) crc.getValue();
    }

    /// Makes bits of one byte read as inverted, in place of those of the previous call. The file does
    /// not change.
    void flip(int position, int bits) {
        toggle();
        flippedAt = position;
        flippedBits = (byte) bits;
        toggle();
    }

    private void toggle() {
        int offset = flippedAt % PAGE_BYTES;
        if (flippedAt - offset == pageStart) {
            page[offset] ^= flippedBits;
        }
    }

    /// Loads the page with a position, and returns the position's offset in it.
    private int load(int position) throws IOException {
        int offset = Objects.checkIndex(position, length) % PAGE_BYTES;
        if (position - offset != pageStart) {
            pageStart = position - offset;
            file.seek(pageStart);
            file.readFully(page, 0, Math.min(PAGE_BYTES, length - pageStart));
            toggle();
        }
        return offset;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
