package io.lattice.server.backup.format;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.lattice.proto.history.HistoryRecord;
import io.lattice.proto.history.SegmentHeader;
import io.lattice.proto.store.ClockSetback;
import io.lattice.server.backup.objects.BadObjectException;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.Upload;
import io.lattice.statemachine.backup.SnapshotFile;
import io.lattice.statemachine.keyspace.Revision;
import io.lattice.statemachine.transfer.HistoryOrder;
import io.lattice.statemachine.transfer.HistorySink;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.security.DigestInputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Writes and reads segments. A segment is gzipped. It holds a [SegmentHeader] and
/// [HistoryRecord]s, each after its length, and then the SHA-256 of all of that. The last record is
/// the only boundary.
public final class Segments {

    private static final int HASH_BYTES = 32;

    /// The limit on one record. The largest request and all users of a tenant are smaller.
    private static final int RECORD_BYTES_MAX = 64 << 20;

    private Segments() {}

    /// Passes the records of a segment to a sink.
    @FunctionalInterface
    public interface Source {
        /// Passes all records, and a boundary last.
        void passTo(HistorySink sink) throws IOException;
    }

    /// A segment that was stored.
    ///
    /// @param bytes its compressed size
    public record Written(Link link, long bytes) {}

    /// Stores a segment.
    public static Written write(
            ObjectStore store,
            TimelineId timeline,
            ObjectName.Segment name,
            Provenance provenance,
            Link predecessor,
            List<ClockSetback> setbacks,
            Source source)
            throws IOException {
        SegmentHeader header =
                SegmentHeader.newBuilder()
                        .setFormat(Gzip.FORMAT)
                        .setPath(timeline.path(name))
                        .setGroup(provenance.group())
                        .setClusterLife(provenance.life())
                        .setTenantId(provenance.tenantId())
                        .setFollowedSource(provenance.followedSource())
                        .setPredecessor(predecessor.name())
                        .setPredecessorHash(predecessor.hash())
                        .addAllSetbacks(setbacks)
                        .build();
        byte[] hash = new byte[HASH_BYTES];
        try (Upload upload = store.create(header.getPath())) {
            long bytes =
                    Gzip.upload(
                            upload,
                            out -> {
                                MessageDigest sha256 = SnapshotFile.sha256();
                                CodedOutputStream coded =
                                        CodedOutputStream.newInstance(
                                                new DigestOutputStream(out, sha256),
                                                Gzip.BUFFER_BYTES);
                                coded.writeMessageNoTag(header);
                                source.passTo(coded::writeMessageNoTag);
                                coded.flush();
                                System.arraycopy(sha256.digest(), 0, hash, 0, HASH_BYTES);
                                out.write(hash);
                            });
            return new Written(new Link(name.toString(), ByteString.copyFrom(hash)), bytes);
        }
    }

    /// Returns the header of a segment, without verifying the rest.
    public static SegmentHeader header(
            ObjectStore store, TimelineId timeline, ObjectName.Segment name) throws IOException {
        return header(store.open(timeline.path(name)), timeline, name);
    }

    /// Does the same with an open object, and closes the stream.
    public static SegmentHeader header(
            InputStream object, TimelineId timeline, ObjectName.Segment name) throws IOException {
        String path = timeline.path(name);
        return Gzip.read(path, object, in -> header(path, in));
    }

    private static SegmentHeader header(String path, InputStream in) throws IOException {
        SegmentHeader header = SegmentHeader.parseFrom(message(path, in));
        Gzip.requireHeader(path, header.getFormat(), header.getPath());
        return header;
    }

    /// Reads a whole segment and closes the stream. The sink gets the boundary only once the
    /// segment is verified. Until then, it must be able to take back the other records.
    ///
    /// @param predecessor what the segment must follow, or null if that is not known
    /// @return the link by which the next segment names this one
    /// @throws BadObjectException if the segment is damaged or is another one
    public static Link read(
            InputStream object,
            TimelineId timeline,
            ObjectName.Segment name,
            @Nullable Link predecessor,
            HistorySink sink)
            throws IOException {
        String path = timeline.path(name);
        return Gzip.read(
                path,
                object,
                in -> {
                    MessageDigest sha256 = SnapshotFile.sha256();
                    InputStream hashed = new DigestInputStream(in, sha256);
                    SegmentHeader header = header(path, hashed);
                    Link named = new Link(header.getPredecessor(), header.getPredecessorHash());
                    if (predecessor != null && !predecessor.equals(named)) {
                        throw new BadObjectException(
                                path,
                                "was written after a different version of the preceding object "
                                        + predecessor.name()
                                        + " (one of the two was replaced, so a restore cannot replay changes past this point; earlier points are not affected; put the original object back, or write a new full snapshot with `lattice backup now --base`)");
                    }
                    HistoryRecord boundary = records(path, hashed, name, sink);
                    byte[] hash = sha256.digest();
                    if (!Arrays.equals(hash, in.readNBytes(HASH_BYTES + 1))) {
                        throw new BadObjectException(
                                path, "is damaged: its SHA-256 does not match");
                    }
                    sink.accept(boundary);
                    return new Link(name.toString(), ByteString.copyFrom(hash));
                });
    }

    /// Passes the records before the boundary to the sink, and returns the boundary.
    private static HistoryRecord records(
            String path, InputStream in, ObjectName.Segment name, HistorySink sink)
            throws IOException {
        long before = name.first() - 1;
        HistoryOrder order = new HistoryOrder(new Revision(before, Integer.MAX_VALUE), before);
        while (true) {
            HistoryRecord record = HistoryRecord.parseFrom(message(path, in));
            if (!order.accepts(record)
                    || (record.hasBoundary()
                            && record.getBoundary().getRevision() != name.revision())) {
                throw new BadObjectException(
                        path, "is damaged: a record is out of order or malformed");
            }
            if (record.hasBoundary()) {
                return record;
            }
            sink.accept(record);
        }
    }

    private static byte[] message(String path, InputStream in) throws IOException {
        int first = in.read();
        if (first < 0) {
            throw new EOFException();
        }
        int length = CodedInputStream.readRawVarint32(first, in);
        if (length < 0 || length > RECORD_BYTES_MAX) {
            throw new BadObjectException(
                    path,
                    "is damaged: a record claims to have %d bytes, but the limit is %d"
                            .formatted(length, RECORD_BYTES_MAX));
        }
        byte[] message = in.readNBytes(length);
        if (message.length < length) {
            throw new EOFException();
        }
        return message;
    }
}
