package io.lattice.server.record;

import com.google.protobuf.InvalidProtocolBufferException;
import io.lattice.proto.inspect.RecordEntry;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One file of the record: entries, each after its length and its checksum. Readers pass over a damaged entry, and the next
/// append cuts off a torn one. Nothing is fsynced, so that the record never competes with the Raft log.
///
/// One thread writes. Any thread and any process may read.
final class EntryFile {
    private static final Logger LOG = LoggerFactory.getLogger(EntryFile.class);
    static final int HEAD_BYTES = 2 * Integer.BYTES;

    private final Path path;

    /// The end of the intact entries after this object's last append, or -1.
    private long intactBytes = -1;

    /// The intact entries of a file.
    ///
    /// @param bytes where the last of them ends
    /// @param whole whether the file has nothing else
    record Content(List<RecordEntry> entries, int bytes, boolean whole) {}

    EntryFile(Path path) {
        this.path = path;
    }

    Path path() {
        return path;
    }

    /// Returns the content, which is empty if the file does not exist.
    Content read() throws IOException {
        byte[] bytes;
        try {
            bytes = Files.readAllBytes(path);
        } catch (NoSuchFileException _) {
            return new Content(List.of(), 0, true);
        }
        List<RecordEntry> entries = new ArrayList<>();
        ByteBuffer heads = ByteBuffer.wrap(bytes);
        int end = 0;
        boolean whole = true;
        for (int at = 0; bytes.length - at > HEAD_BYTES; at = Math.max(at + 1, end)) {
            int length = heads.getInt(at);
            int first = at + HEAD_BYTES;
            if (length > 0
                    && length <= bytes.length - first
                    && checksum(bytes, first, length) == heads.getInt(at + Integer.BYTES)) {
                try {
                    entries.add(RecordEntry.parser().parseFrom(bytes, first, length));
                    whole &= at == end;
                    end = first + length;
                } catch (InvalidProtocolBufferException e) {
                    LOG.debug("{} has a damaged entry", path, e);
                }
            }
        }
        return new Content(entries, end, whole && end == bytes.length);
    }

    /// Appends an entry, and returns false instead if the file would exceed a size.
    boolean append(RecordEntry entry, int bytesMax) throws IOException {
        byte[] frame = frame(entry);
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
            if (file.length() != intactBytes) {
                intactBytes = read().bytes();
                file.setLength(intactBytes);
            }
            if (intactBytes + frame.length > bytesMax) {
                return false;
            }
            file.seek(intactBytes);
            file.write(frame);
            intactBytes += frame.length;
            return true;
        }
    }

    /// Replaces all entries at once.
    void replace(List<RecordEntry> entries) throws IOException {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        entries.forEach(entry -> content.writeBytes(frame(entry)));
        Path scratch = path.resolveSibling("replacement");
        Files.write(scratch, content.toByteArray());
        Files.move(scratch, path, StandardCopyOption.ATOMIC_MOVE);
    }

    private static byte[] frame(RecordEntry entry) {
        byte[] bytes = entry.toByteArray();
        return ByteBuffer.allocate(HEAD_BYTES + bytes.length)
                .putInt(bytes.length)
                .putInt(checksum(bytes, 0, bytes.length))
                .put(bytes)
                .array();
    }

    private static int checksum(byte[] bytes, int first, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, first, length);
        return (int) crc.getValue();
    }
}
