package org.apache.ratis.server.raftlog.segmented;

import com.google.protobuf.CodedOutputStream;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.zip.CRC32C;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.util.SizeInBytes;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Writes one segment file of the Raft log. Replaces the class of the same name in Ratis 3.3.0,
/// which encodes each entry into the write buffer as a whole. That buffer is allocated for each
/// group at startup, and would have to be as large as the largest entry that any member may send.
/// This class passes an entry through the buffer in pieces, and writes the same bytes.
///
/// Only the log writer thread may use it.
@NullMarked
public class SegmentedRaftLogOutputStream implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentedRaftLogOutputStream.class);

    /// The padding of preallocated space. Linux caches a file in folios as large as the writes that
    /// first filled it, and counts a whole folio as written when any of its bytes changes.
    private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(4 << 10).asReadOnlyBuffer();

    /// While the recent entries have this size on average, each extends the file by itself. Preallocation spares
    /// the fsync a change of the file's size, but writes every byte twice.
    private static final int UNPADDED_BYTES_MIN = 16 << 10;

    /// The average gives the newest entry this share, as a divisor.
    private static final int AVERAGED_ENTRIES = 8;

    private final String name;
    private final BufferedWriteChannel out;
    private final int bufferBytes;
    private final long segmentBytes;
    private final long preallocatedBytes;
    private final CRC32C checksum = new CRC32C();
    private final OutputStream pieces = new Pieces();
    private int averageBytes;

    /// Opens a segment file.
    ///
    /// @param append whether to continue the file; otherwise it starts again with a header
    /// @param segmentBytes the size beyond which the file grows only as far as entries require
    /// @param preallocatedBytes the step by which the file grows
    public SegmentedRaftLogOutputStream(
            File file, boolean append, long segmentBytes, long preallocatedBytes, ByteBuffer buffer)
            throws IOException {
        this.name = file.getName();
        this.out = BufferedWriteChannel.open(file, append, buffer);
        this.bufferBytes = buffer.capacity();
        this.segmentBytes = segmentBytes;
        this.preallocatedBytes = preallocatedBytes;
        if (!append) {
            out.writeToChannel(SegmentedRaftLogFormat.getHeaderBytebuffer());
            out.flush();
        }
    }

    /// Returns how much of an entry must fit into the write buffer. The log writer calls this hook
    /// (`patches.txt`) where it would insist on room for the largest entry.
    static SizeInBytes bufferNeeded(RaftProperties properties) {
        return SizeInBytes.valueOf(0);
    }

    /// Writes an entry as its length (a varint), its bytes, and a CRC-32C of both.
    public void write(LogEntryProto entry) throws IOException {
        int length = entry.getSerializedSize();
        averageBytes += (length - averageBytes) / AVERAGED_ENTRIES;
        out.preallocateIfNecessary(
                (long) CodedOutputStream.computeUInt32SizeNoTag(length) + length + Integer.BYTES,
                this::grow);
        checksum.reset();
        entry.writeDelimitedTo(pieces);
        out.writeToBuffer(Integer.BYTES, buffer -> buffer.putInt((int) checksum.getValue()));
    }

    private long grow(FileChannel file, long neededBytes) throws IOException {
        if (Math.max(neededBytes, averageBytes) >= UNPADDED_BYTES_MIN) {
            return 0;
        }
        long size = file.size();
        long end = size + Math.max(neededBytes, Math.min(preallocatedBytes, segmentBytes - size));
        for (long at = size; at < end; ) {
            at += file.write(ZEROS.slice(0, (int) Math.min(ZEROS.capacity(), end - at)), at);
        }
        return end - size;
    }

    /// Writes what is buffered, and fsyncs the file.
    public void flush() throws IOException {
        try {
            out.flush();
        } catch (IOException e) {
            LOG.error("Failed to flush {}", this, e);
            throw new IOException("Failed to flush " + this, e);
        }
    }

    CompletableFuture<Void> asyncFlush(ExecutorService executor) throws IOException {
        return out.asyncFlush(executor);
    }

    @Override
    public void close() throws IOException {
        try (out) {
            flush();
        }
    }

    @Override
    public String toString() {
        return "SegmentedRaftLogOutputStream(" + name + ")";
    }

    /// Adds bytes to the checksum and to the write buffer.
    private final class Pieces extends OutputStream {
        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            checksum.update(bytes, offset, length);
            for (int done = 0; done < length; done += bufferBytes) {
                int from = offset + done;
                int piece = Math.min(bufferBytes, length - done);
                out.writeToBuffer(piece, buffer -> buffer.put(bytes, from, piece));
            }
        }
    }
}
