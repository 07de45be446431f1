package io.lattice.statemachine.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Reads the records of one file of etcd's write-ahead log, and verifies their checksums.
///
/// The file is a sequence of frames. Each consists of a length (8 bytes, little-endian), a
/// `walpb.Record`, and padding to a multiple of 8 bytes. The highest byte of the length holds the
/// size of the padding. A length of 0 marks the start of the unused rest of the file. The CRC-32C
/// of each record covers the data of all records so far, and a file's first record carries that
/// checksum over from the previous file.
final class WalSegment implements AutoCloseable {
    // The fields of walpb.Record, and the type of a record that only holds a checksum.
    private static final int TYPE = 1;
    private static final int CHECKSUM = 2;
    private static final int DATA = 3;
    private static final int CHECKSUM_TYPE = 4;

    private static final int SECTOR_BYTES = 512;
    private static final int LENGTH_BITS = 56;
    private static final int REVERSED_POLYNOMIAL = 0x82F63B78;

    /// Far above etcd's usual request limits. It keeps a damaged length from filling the heap.
    private static final int RECORD_BYTES_MAX = 128 << 20;

    private final Path path;
    private final boolean isLast;
    private final InputStream in;
    private final CRC32C checksum = new CRC32C();
    private long offset;

    /// The type and payload of a log record whose checksum has been verified.
    record Item(long type, ByteString data) {}

    /// Opens a log file.
    ///
    /// @param isLast whether this is the newest file, the only one that may end with a torn write
    WalSegment(Path path, boolean isLast) throws IOException {
        this.path = path;
        this.isLast = isLast;
        this.in = new BufferedInputStream(Files.newInputStream(path));
    }

    /// Returns the next record, or null at the end. A torn write is the end: it was never synced,
    /// so nothing in it was acknowledged.
    ///
    /// @throws IOException if the file is damaged
    @Nullable Item next() throws IOException {
        byte[] head = in.readNBytes(Long.BYTES);
        long length =
                head.length < Long.BYTES
                        ? 0
                        : ByteBuffer.wrap(head).order(ByteOrder.LITTLE_ENDIAN).getLong();
        if (length == 0) {
            return null;
        }
        long recordBytes = length & ((1L << LENGTH_BITS) - 1);
        if (recordBytes > RECORD_BYTES_MAX) {
            throw damaged(
                    "claims to have %d bytes, but the limit is %d"
                            .formatted(recordBytes, RECORD_BYTES_MAX));
        }
        int frameBytes = (int) (recordBytes + ((length >>> LENGTH_BITS) & 7));
        byte[] frame = in.readNBytes(frameBytes);
        boolean isCut = frame.length < frameBytes;
        Item item = isCut ? null : decode(ByteString.copyFrom(frame, 0, (int) recordBytes));
        if (item == null && !(isLast && (isCut || hasUnwrittenSector(frame)))) {
            throw damaged("does not match its checksum");
        }
        offset += Long.BYTES + frameBytes;
        return item;
    }

    /// Returns null if the bytes are not a record with the right checksum.
    private @Nullable Item decode(ByteString bytes) {
        ProtoFields record;
        try {
            record = ProtoFields.parse(bytes);
        } catch (InvalidProtocolBufferException _) {
            return null;
        }
        Item item = new Item(record.number(TYPE), record.bytes(DATA));
        if (item.type == CHECKSUM_TYPE) {
            continueFrom((int) record.number(CHECKSUM));
        }
        checksum.update(item.data.asReadOnlyByteBuffer());
        return item.type != 0 && checksum.getValue() == record.number(CHECKSUM) ? item : null;
    }

    /// Java's CRC32C takes no initial value, so this feeds it four bytes that yield the value.
    /// They are found by running its shift register backwards.
    private void continueFrom(int value) {
        int register = ~value;
        for (int bit = 0; bit < Integer.SIZE; bit++) {
            register = register < 0 ? ((register ^ REVERSED_POLYNOMIAL) << 1) | 1 : register << 1;
        }
        checksum.reset();
        checksum.update(
                ByteBuffer.allocate(Integer.BYTES)
                        .order(ByteOrder.LITTLE_ENDIAN)
                        .putInt(0, ~register));
    }

    /// Returns whether the frame's part of any disk sector is all zeros: etcd's sign of a torn
    /// write.
    private boolean hasUnwrittenSector(byte[] frame) {
        boolean isZero = true;
        for (int i = 0; i < frame.length; i++) {
            isZero &= frame[i] == 0;
            if ((offset + Long.BYTES + i + 1) % SECTOR_BYTES == 0 || i == frame.length - 1) {
                if (isZero) {
                    return true;
                }
                isZero = true;
            }
        }
        return false;
    }

    private IOException damaged(String problem) {
        return new IOException(
                "%s is damaged: the record at byte %d %s".formatted(path, offset, problem));
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
