package io.lattice.server.backup.format;

import com.google.common.primitives.Bytes;
import com.google.protobuf.InvalidProtocolBufferException;
import io.lattice.proto.history.BaseHeader;
import io.lattice.server.backup.objects.BadObjectException;
import io.lattice.server.backup.objects.ObjectStore;
import io.lattice.server.backup.objects.Upload;
import io.lattice.statemachine.backup.KeyspaceSnapshot;
import io.lattice.statemachine.backup.SnapshotFile;
import io.lattice.statemachine.raft.OnDemandThread;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.zip.CRC32;

/// Writes and reads bases. A base is a gzipped snapshot in etcd's format, so `gunzip` and `etcdutl`
/// can restore it. It begins with an empty gzip member whose extra field holds the [BaseHeader].
public final class Bases {

    /// The start of a gzip member with an extra field, no time, and an unknown system.
    private static final byte[] MEMBER = {0x1f, (byte) 0x8b, 8, 4, 0, 0, 0, 0, 0, (byte) 0xff};

    /// The id of the extra field.
    private static final byte[] FIELD = {'L', 'B'};

    /// An empty deflate stream, its CRC and its length.
    private static final byte[] EMPTY = {3, 0, 0, 0, 0, 0, 0, 0, 0, 0};

    private static final int FIELD_HEAD_BYTES = FIELD.length + Short.BYTES;
    private static final int HASH_BYTES = 32;
    private static final int CHUNK_BYTES = 384 << 10;
    private static final int SLICE_BYTES = 4 << 10;

    private Bases() {}

    /// Stores a base, and returns its compressed size.
    ///
    /// @param segment the segment that ends with the state of the snapshot
    public static long write(
            ObjectStore store,
            TimelineId timeline,
            ObjectName.Base name,
            Provenance provenance,
            Link segment,
            KeyspaceSnapshot snapshot)
            throws IOException {
        BaseHeader header =
                BaseHeader.newBuilder()
                        .setFormat(Gzip.FORMAT)
                        .setPath(timeline.path(name))
                        .setGroup(provenance.group())
                        .setClusterLife(provenance.life())
                        .setTenantId(provenance.tenantId())
                        .setFollowedSource(provenance.followedSource())
                        .setSegment(segment.name())
                        .setSegmentHash(segment.hash())
                        .build();
        try (Upload upload = store.create(header.getPath())) {
            byte[] member = member(header.toByteArray());
            upload.write(member);
            return member.length
                    + Gzip.upload(upload, out -> snapshot.writeFile(out, upload::expect));
        }
    }

    /// Returns the empty gzip member that carries an encoded header and its CRC-32.
    private static byte[] member(byte[] header) {
        CRC32 crc = new CRC32();
        crc.update(header);
        int fieldBytes = header.length + Integer.BYTES;
        return ByteBuffer.allocate(
                        MEMBER.length + Short.BYTES + FIELD_HEAD_BYTES + fieldBytes + EMPTY.length)
                .order(ByteOrder.LITTLE_ENDIAN)
                .put(MEMBER)
                .putShort((short) (FIELD_HEAD_BYTES + fieldBytes))
                .put(FIELD)
                .putShort((short) fieldBytes)
                .put(header)
                .putInt((int) crc.getValue())
                .put(EMPTY)
                .array();
    }

    /// Returns the header of a base, without verifying the rest.
    public static BaseHeader header(ObjectStore store, TimelineId timeline, ObjectName.Base name)
            throws IOException {
        String path = timeline.path(name);
        try (InputStream in = store.open(path)) {
            return header(path, in);
        }
    }

    private static BaseHeader header(String path, InputStream in) throws IOException {
        int headBytes = MEMBER.length + Short.BYTES + FIELD_HEAD_BYTES;
        byte[] head = whole(path, in, headBytes);
        int fieldBytes =
                ByteBuffer.wrap(head)
                        .order(ByteOrder.LITTLE_ENDIAN)
                        .getChar(headBytes - Short.BYTES);
        if (!Arrays.equals(head, 0, MEMBER.length, MEMBER, 0, MEMBER.length)
                || fieldBytes < Integer.BYTES) {
            throw new BadObjectException(
                    path,
                    "is damaged or was replaced by another file: it does not begin like a base (full snapshot)");
        }
        byte[] rest = whole(path, in, fieldBytes + EMPTY.length);
        byte[] encoded = Arrays.copyOf(rest, fieldBytes - Integer.BYTES);
        if (!Arrays.equals(member(encoded), Bytes.concat(head, rest))) {
            throw new BadObjectException(path, "is damaged: the CRC of its header does not match");
        }
        try {
            BaseHeader header = BaseHeader.parseFrom(encoded);
            Gzip.requireHeader(path, header.getFormat(), header.getPath());
            return header;
        } catch (InvalidProtocolBufferException e) {
            throw new BadObjectException(path, "is damaged: " + e.getMessage(), e);
        }
    }

    private static byte[] whole(String path, InputStream in, int length) throws IOException {
        byte[] bytes = in.readNBytes(length);
        if (bytes.length < length) {
            throw new BadObjectException(path, "is cut short");
        }
        return bytes;
    }

    /// Copies the snapshot in a base to a stream, verifies it, and closes the object.
    ///
    /// @return the link by which the next segment names its predecessor
    /// @throws BadObjectException if the base is damaged or is another one
    public static Link read(
            InputStream object, TimelineId timeline, ObjectName.Base name, OutputStream snapshot)
            throws IOException {
        String path = timeline.path(name);
        try (object) {
            BaseHeader header = header(path, object);
            if (!Gzip.read(path, object, in -> copyVerified(in, snapshot))) {
                throw new BadObjectException(path, "is damaged: its SHA-256 does not match");
            }
            return new Link(header.getSegment(), header.getSegmentHash());
        }
    }

    /// Copies a stream, and returns whether it ends with the SHA-256 of what precedes that.
    private static boolean copyVerified(InputStream in, OutputStream out) throws IOException {
        MessageDigest sha256 = SnapshotFile.sha256();
        byte[] buffer = new byte[HASH_BYTES + CHUNK_BYTES];
        byte[] spare = new byte[buffer.length];
        if (in.readNBytes(buffer, 0, HASH_BYTES) < HASH_BYTES) {
            return false;
        }
        // Hashing may take as long as inflating and writing together, so it runs beside them.
        try (ExecutorService hasher = OnDemandThread.named("lattice-hasher")) {
            CompletableFuture<?> hashing = CompletableFuture.completedFuture(null);
            while (true) {
                // The buffer begins with the last bytes that were read, which may be the hash.
                byte[] chunk = buffer;
                int read = in.readNBytes(chunk, HASH_BYTES, CHUNK_BYTES);
                out.write(chunk, 0, read);
                hashing.join();
                if (read < CHUNK_BYTES) {
                    // The last chunk is hashed here, so a small base starts no thread.
                    hash(sha256, chunk, read);
                    out.write(chunk, read, HASH_BYTES);
                    return Arrays.equals(
                            sha256.digest(), Arrays.copyOfRange(chunk, read, read + HASH_BYTES));
                }
                hashing = CompletableFuture.runAsync(() -> hash(sha256, chunk, read), hasher);
                buffer = spare;
                spare = chunk;
                System.arraycopy(chunk, read, buffer, 0, HASH_BYTES);
            }
        }
    }

    /// Hashes in many small calls, because the JVM uses its fastest code only once their caller is compiled.
    private static void hash(MessageDigest sha256, byte[] bytes, int length) {
        for (int at = 0; at < length; at += SLICE_BYTES) {
            sha256.update(bytes, at, Math.min(SLICE_BYTES, length - at));
        }
    }
}
