package io.lattice.raft.log;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/// The result of scanning an open segment of Ratis' log after a crash. The scan finds the end of
/// the valid records, and distinguishes a torn write from corruption.
///
/// A segment consists of an 8-byte header, records, and possibly preallocated zeros. A record
/// consists of the length of the entry as a varint, the entry, and the CRC32C of both, big endian.
///
/// A power loss may keep any part of the data written after the last fsync. Each sector has either
/// its new or its old content, and the old content is zeros from the end of the last fsynced
/// record. So the first invalid record is a torn write if a whole sector of it is missing, or
/// everything from some byte on. The data after it was not fsynced either, even if it appears
/// intact. Anything else is corruption.
///
/// A flipped bit in a length can also resemble a missing sector. The scan detects that case by
/// flipping each bit back, and by searching for a valid record inside the invalid one. It cannot
/// recognize an fsynced record that later lost a sector. Only [KnownIndex] reveals that.
///
/// @param records the number of valid records before the first invalid one
/// @param end the offset at which the last valid record ends
/// @param torn whether data that was never fsynced follows
record SegmentScan(long records, int end, boolean torn) {
    static final int HEADER_BYTES = 8;
    private static final String HEADER = "RaftLog1";
    private static final int CRC_BYTES = 4;
    private static final int VARINT_BYTES_MAX = 5;

    /// The smallest unit that a disk writes atomically.
    private static final int SECTOR_BYTES = 512;

    /// Scans the bytes of a segment.
    ///
    /// @param first the index of the segment's first entry
    /// @param known the index up to which entries are known to have been fsynced
    /// @throws DirectoryException if the segment is damaged
    static SegmentScan of(Path segment, SegmentBytes bytes, long first, long known)
            throws IOException {
        int position = HEADER_BYTES;
        long records = 0;
        while (position < bytes.length() && bytes.get(position) != 0) {
            int length = recordLength(bytes, position);
            if (!verifies(bytes, position, length)) {
                if (first + records <= known || !isTorn(bytes, position, length)) {
                    throw damaged(
                            segment,
                            position,
                            "the record does not match its checksum, and a crash during a write does not explain that");
                }
                return new SegmentScan(records, position, true);
            }
            position += length;
            records++;
        }
        if (lastNonZero(bytes, position) < position) {
            return new SegmentScan(records, position, false);
        }
        if (first + records <= known
                || !isSectorMissing(bytes, position, position + 1)
                || isLengthFlipped(bytes, position)) {
            throw damaged(segment, position, "a record is blank, but more data follows it");
        }
        return new SegmentScan(records, position, true);
    }

    /// Throws unless a segment begins with Ratis' header. A crash cannot tear the header off the first
    /// record, which starts in the same sector.
    static void requireHeader(Path segment, SegmentBytes bytes) throws IOException {
        for (int position = 0; position < HEADER_BYTES; position++) {
            if (bytes.get(position) != HEADER.charAt(position)) {
                throw damaged(segment, position, "the header is not that of a Raft log");
            }
        }
    }

    static boolean hasHeader(Path segment) throws IOException {
        try (InputStream in = Files.newInputStream(segment)) {
            return HEADER.equals(
                    new String(in.readNBytes(HEADER_BYTES), StandardCharsets.ISO_8859_1));
        }
    }

    private static DirectoryException damaged(Path segment, int position, String what) {
        return LogRepair.damaged("%s is damaged at byte %d: %s".formatted(segment, position, what));
    }

    /// Index of the last byte that isn't padding, or less than `from`.
    private static int lastNonZero(SegmentBytes bytes, int from) throws IOException {
        int last = bytes.length() - 1;
        while (last >= from && bytes.get(last) == 0) {
            last--;
        }
        return last;
    }

    /// Length of the record at `position` with its varint and checksum, or -1 if the varint isn't
    /// complete.
    private static int recordLength(SegmentBytes bytes, int position) throws IOException {
        int length = 0;
        for (int i = 0; i < VARINT_BYTES_MAX && position + i < bytes.length(); i++) {
            byte b = bytes.get(position + i);
            length |= (b & 0x7f) << (7 * i);
            if (b >= 0) {
                long total = i + 1L + (length & 0xffff_ffffL) + CRC_BYTES;
                return total > Integer.MAX_VALUE ? Integer.MAX_VALUE : (int) total;
            }
        }
        return -1;
    }

    private static int checksum(SegmentBytes bytes, int position, int recordLength)
            throws IOException {
        return bytes.checksum(position, position + recordLength - CRC_BYTES);
    }

    private static boolean verifies(SegmentBytes bytes, int position, int recordLength)
            throws IOException {
        if (recordLength < 0 || position + (long) recordLength > bytes.length()) {
            return false;
        }
        int stored = bytes.getInt(position + recordLength - CRC_BYTES);
        return stored == checksum(bytes, position, recordLength);
    }

    /// Whether the record at `position`, which doesn't verify, is one that was never synced.
    private static boolean isTorn(SegmentBytes bytes, int position, int recordLength)
            throws IOException {
        int last = lastNonZero(bytes, position);
        boolean endsInFile = recordLength >= 0 && position + (long) recordLength <= bytes.length();
        int end = endsInFile ? position + recordLength : bytes.length();
        return (stopsShort(bytes, position, recordLength, last)
                        || isSectorMissing(bytes, position, end))
                && !isRecordWithin(bytes, position, Math.min(last, end))
                && !isLengthFlipped(bytes, position);
    }

    /// Returns whether the record is missing from some byte on.
    private static boolean stopsShort(SegmentBytes bytes, int position, int recordLength, int last)
            throws IOException {
        if (recordLength < 0) {
            return last - position < VARINT_BYTES_MAX;
        }
        if (position + (long) recordLength > bytes.length()) {
            return true;
        }
        int crcAt = position + recordLength - CRC_BYTES;
        if (last >= crcAt + CRC_BYTES) {
            return false;
        }
        byte[] right =
                ByteBuffer.allocate(CRC_BYTES)
                        .putInt(checksum(bytes, position, recordLength))
                        .array();
        for (int i = crcAt; i <= last; i++) {
            if (bytes.get(i) != right[i - crcAt]) {
                return false;
            }
        }
        return true;
    }

    /// Returns whether a sector that overlaps the range from `from` to `end` holds only zeros from
    /// `from` on.
    private static boolean isSectorMissing(SegmentBytes bytes, int from, int end)
            throws IOException {
        int sector = from - from % SECTOR_BYTES;
        for (; sector < end && sector + SECTOR_BYTES <= bytes.length(); sector += SECTOR_BYTES) {
            int at = Math.max(from, sector);
            while (at < sector + SECTOR_BYTES && bytes.get(at) == 0) {
                at++;
            }
            if (at == sector + SECTOR_BYTES) {
                return true;
            }
        }
        return false;
    }

    /// Returns whether flipping one bit in the length would make the record valid.
    private static boolean isLengthFlipped(SegmentBytes bytes, int position) throws IOException {
        int end = Math.min(position + VARINT_BYTES_MAX, bytes.length());
        for (int at = position; at < end; at++) {
            for (int bit = 1; bit <= 0x80; bit <<= 1) {
                bytes.flip(at, bit);
                int length = recordLength(bytes, position);
                boolean verified = length > 0 && verifies(bytes, position, length);
                bytes.flip(at, 0);
                if (verified) {
                    return true;
                }
            }
        }
        return false;
    }

    /// Returns whether a valid record starts inside an invalid one. With a damaged length, several
    /// valid records can appear to be one long record.
    private static boolean isRecordWithin(SegmentBytes bytes, int position, int end)
            throws IOException {
        for (int start = position + 1; start < end; start++) {
            int length = recordLength(bytes, start);
            if (length > CRC_BYTES + 2
                    && start + (long) length <= bytes.length()
                    && startsLikeAnEntry(bytes, start)
                    && verifies(bytes, start, length)) {
                return true;
            }
        }
        return false;
    }

    /// An entry that follows another begins with its term and its index, fields 1 and 2. This
    /// cheap test avoids nearly all checksums, each of which may cover many megabytes.
    private static boolean startsLikeAnEntry(SegmentBytes bytes, int start) throws IOException {
        int term = afterVarint(bytes, start);
        if (term >= bytes.length() || bytes.get(term) != 0x08) {
            return false;
        }
        int index = afterVarint(bytes, term + 1);
        return index < bytes.length() && bytes.get(index) == 0x10;
    }

    private static int afterVarint(SegmentBytes bytes, int start) throws IOException {
        int last = start;
        while (last < bytes.length() && bytes.get(last) < 0) {
            last++;
        }
        return last + 1;
    }
}
