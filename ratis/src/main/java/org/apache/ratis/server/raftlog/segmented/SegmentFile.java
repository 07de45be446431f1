package org.apache.ratis.server.raftlog.segmented;

import com.google.common.base.Throwables;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.File;
import java.io.FileInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto.LogEntryBodyCase;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogEntryHeader;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/// Finds and reads entries in the file of a [LogSegment]. Its index is sparse, and takes about a
/// thousandth of the file's size, however small the entries are.
///
/// An entry is stored as its length (a varint), its bytes, and a CRC-32C of both. One thread at a
/// time may change the index, and any thread may read.
@NullMarked
final class SegmentFile {
    /// The most bytes that a reader skips to reach an entry.
    private static final int RUN_BYTES = 64 << 10;

    /// Consecutive entries of one term and kind.
    private record Run(long first, long offset, long term, LogEntryBodyCase kind) {}

    private final NavigableMap<Long, Run> runs = new ConcurrentSkipListMap<>();

    /// The file's names, oldest first. The log writer renames it some time after it gets a name.
    private final List<File> names = new CopyOnWriteArrayList<>();

    private final int entryBytesMax;
    private volatile long bytes = SegmentedRaftLogFormat.getHeaderLength();
    private @Nullable Run newest;

    SegmentFile(File name, int entryBytesMax) {
        names.add(name);
        this.entryBytesMax = entryBytesMax;
    }

    /// Returns the bytes that an entry of this length takes in a file.
    static long storedBytes(int length) {
        return (long) CodedOutputStream.computeUInt32SizeNoTag(length) + length + Integer.BYTES;
    }

    /// Returns the size that the file has once all entries are written.
    long bytes() {
        return bytes;
    }

    void expectName(File name) {
        names.add(name);
    }

    /// Records the next entry, and returns its offset.
    long add(LogEntryProto entry) {
        long offset = bytes;
        if (newest == null
                || offset - newest.offset() >= RUN_BYTES
                || newest.term() != entry.getTerm()
                || newest.kind() != entry.getLogEntryBodyCase()) {
            newest =
                    new Run(entry.getIndex(), offset, entry.getTerm(), entry.getLogEntryBodyCase());
            runs.put(entry.getIndex(), newest);
        }
        bytes = offset + storedBytes(entry.getSerializedSize());
        return offset;
    }

    /// Forgets the entry with this index and offset, and all later ones.
    void truncate(long index, long offset) {
        runs.tailMap(index).clear();
        newest = null;
        bytes = offset;
    }

    /// Returns the term and kind of an entry, or null if the index lies before the first entry.
    @Nullable LogEntryHeader header(long index) {
        Map.Entry<Long, Run> found = runs.floorEntry(index);
        if (found == null) {
            return null;
        }
        Run run = found.getValue();
        return LogEntryHeader.valueOf(TermIndex.valueOf(run.term(), index), run.kind());
    }

    /// Returns the offset of an entry that has been written.
    long offsetOf(long index) throws IOException {
        DataInputStream in = open();
        try (in) {
            return skipTo(in, index);
        } catch (IOException e) {
            throw unreadable(names.getLast(), index, e);
        }
    }

    /// Reads entries that have been written, up to `last` or until they have `bytesMin` bytes.
    List<LogEntryProto> read(long first, long last, int bytesMin) throws IOException {
        List<LogEntryProto> entries = new ArrayList<>();
        DataInputStream in = open();
        try (in) {
            skipTo(in, first);
            long read = 0;
            for (long index = first; index <= last && read < bytesMin; index++) {
                entries.add(readEntry(in, index));
                read += entries.getLast().getSerializedSize();
            }
        } catch (IOException e) {
            throw unreadable(names.getLast(), first + entries.size(), e);
        }
        return entries;
    }

    /// Returns the exception that names a file, an entry that cannot be read from it, and the procedure.
    static IOException unreadable(File file, long index, IOException cause) {
        if (isFromSystem(cause)) {
            return new IOException(
                    "%s can't be read at entry %d (%s). Check its disk, and start the node again"
                            .formatted(file, index, cause),
                    cause);
        }
        return new DamagedSegmentException(file, index, cause);
    }

    /// Returns whether a system call has failed. Ratis reports wrong content with the same class.
    private static boolean isFromSystem(IOException failure) {
        StackTraceElement[] origin = Throwables.getRootCause(failure).getStackTrace();
        return origin.length > 0 && origin[0].isNativeMethod();
    }

    /// Tries the names in the order of the renames, so that a concurrent one cannot hide the file.
    private DataInputStream open() throws FileNotFoundException {
        for (int i = 0; ; i++) {
            try {
                return new DataInputStream(
                        new BufferedInputStream(new FileInputStream(names.get(i)), RUN_BYTES));
            } catch (FileNotFoundException e) {
                if (i == names.size() - 1) {
                    throw e;
                }
            }
        }
    }

    private Run runOf(long index) throws IOException {
        Map.Entry<Long, Run> found = runs.floorEntry(index);
        if (found == null) {
            throw new IOException("entry %d is not in %s".formatted(index, names.getLast()));
        }
        return found.getValue();
    }

    /// Advances a stream from the start of the file to an entry, and returns the entry's offset.
    private long skipTo(DataInputStream in, long index) throws IOException {
        Run run = runOf(index);
        long offset = run.offset();
        in.skipNBytes(offset);
        for (long skipped = run.first(); skipped < index; skipped++) {
            offset += readVerified(in, skipped).length + Integer.BYTES;
        }
        return offset;
    }

    private LogEntryProto readEntry(DataInputStream in, long index) throws IOException {
        CodedInputStream stored = CodedInputStream.newInstance(readVerified(in, index));
        var _ = stored.readRawVarint32();
        LogEntryProto entry = LogEntryProto.parseFrom(stored);
        if (entry.getIndex() != index || entry.getTerm() != runOf(index).term()) {
            throw damaged(index);
        }
        return entry;
    }

    /// Returns the next entry as it is stored, without its checksum.
    private byte[] readVerified(DataInputStream in, long index) throws IOException {
        int length = CodedInputStream.readRawVarint32(in.readUnsignedByte(), in);
        if (length <= 0 || length > Math.min(entryBytesMax, bytes)) {
            throw damaged(index);
        }
        int head = CodedOutputStream.computeUInt32SizeNoTag(length);
        byte[] stored = new byte[head + length];
        CodedOutputStream.newInstance(stored).writeUInt32NoTag(length);
        in.readFully(stored, head, length);
        CRC32C checksum = new CRC32C();
        checksum.update(stored);
        if (in.readInt() != (int) checksum.getValue()) {
            throw damaged(index);
        }
        return stored;
    }

    private static IOException damaged(long index) {
        return new IOException("the record of entry %d is damaged".formatted(index));
    }
}
