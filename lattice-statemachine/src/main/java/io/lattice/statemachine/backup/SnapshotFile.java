package io.lattice.statemachine.backup;

import com.google.protobuf.ByteString;
import io.lattice.statemachine.bbolt.BoltException;
import io.lattice.statemachine.bbolt.BoltFile;
import io.lattice.statemachine.storage.FileTrees;
import io.lattice.statemachine.storage.KeyCodec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// An open file in etcd's snapshot format. It is either a snapshot of etcd or Lattice, or a bbolt
/// database copied from etcd's data directory. A snapshot ends with the SHA-256 of the preceding
/// bytes; a copied database does not.
public final class SnapshotFile implements AutoCloseable {
    private static final int DIGEST_BYTES = 32;

    /// The size of a database is always a multiple of this.
    private static final int SECTOR_BYTES = 512;

    private static final int CHUNK_BYTES = 1 << 20;

    private final Path path;
    private final BoltFile database;

    private SnapshotFile(Path path, BoltFile database) {
        this.path = path;
        this.database = database;
    }

    /// Opens a snapshot.
    ///
    /// @throws BoltException if the file is not an etcd snapshot or is truncated
    public static SnapshotFile open(Path path) throws IOException {
        if (!FileTrees.isFile(path)) {
            throw new BoltException(
                    path + " is not a snapshot: it does not exist, or is not a regular file");
        }
        BoltFile database = BoltFile.open(path);
        if (!database.has(EtcdSchema.KEY) || !database.has(EtcdSchema.META)) {
            database.close();
            throw new BoltException(
                    "%s is not an etcd snapshot: its buckets are %s, but a snapshot needs the buckets %s and %s"
                            .formatted(path, database.buckets(), EtcdSchema.KEY, EtcdSchema.META));
        }
        return new SnapshotFile(path, database);
    }

    Path path() {
        return path;
    }

    /// Returns whether the file ends with a SHA-256. A snapshot does, and a database copied from a
    /// data directory does not.
    public boolean hasDigest() throws IOException {
        return Files.size(path) % SECTOR_BYTES == DIGEST_BYTES;
    }

    /// Returns the documents of a catalog that the file carries, by key.
    public Map<String, ByteString> catalog() throws IOException {
        Map<String, ByteString> documents = new HashMap<>();
        database.read(
                EtcdSchema.LATTICE_CATALOG,
                (key, value) ->
                        documents.put(
                                new String(key, StandardCharsets.UTF_8),
                                ByteString.copyFrom(value)));
        return documents;
    }

    BoltFile database() {
        return database;
    }

    /// Computes the SHA-256 of the contents, excluding any trailing digest.
    ///
    /// @param compare whether to verify that the file ends with the computed digest
    /// @throws BoltException if `compare` is set and the trailing digest is missing or different
    public byte[] digest(boolean compare) throws IOException {
        long bytes = Files.size(path);
        boolean hasDigest = hasDigest();
        if (compare && !hasDigest) {
            throw new BoltException(
                    "%s does not end with a SHA-256 hash: %d bytes follow its last page instead of %d. If it is a database file copied from etcd's data directory, restore it with `lattice snapshot restore --skip-hash-check`. Otherwise it is incomplete or damaged."
                            .formatted(path, bytes - database.bytes(), DIGEST_BYTES));
        }
        MessageDigest sha256 = sha256();
        byte[] noted;
        try (InputStream in = Files.newInputStream(path)) {
            long left = hasDigest ? bytes - DIGEST_BYTES : bytes;
            byte[] chunk = new byte[CHUNK_BYTES];
            while (left > 0) {
                int read = in.read(chunk, 0, (int) Math.min(left, chunk.length));
                if (read < 0) {
                    throw new BoltException(path + " became shorter while it was being read");
                }
                sha256.update(chunk, 0, read);
                left -= read;
            }
            noted = in.readNBytes(DIGEST_BYTES);
        }
        byte[] found = sha256.digest();
        if (compare && !Arrays.equals(found, noted)) {
            throw new BoltException(
                    "%s is damaged: its contents have the SHA-256 %s, but it ends with %s. Use another copy of the snapshot, or save a new one."
                            .formatted(
                                    path,
                                    HexFormat.of().formatHex(found),
                                    HexFormat.of().formatHex(noted)));
        }
        return found;
    }

    /// Returns a SHA-256 `MessageDigest`, the algorithm of a snapshot's trailing digest.
    public static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this Java runtime lacks SHA-256", e);
        }
    }

    /// The contents of the `meta` bucket of an etcd snapshot.
    ///
    /// @param finished the revision of the last finished compaction, or -1 if there is none
    /// @param scheduled the revision of the last started compaction, or -1 if there is none
    /// @param storageVersion the storage version, or null before etcd 3.6
    /// @param consistentIndex the index of the last applied entry of etcd's log, or 0 if there is
    ///     none
    record Meta(
            long finished, long scheduled, @Nullable String storageVersion, long consistentIndex) {
        /// Returns the revision up to which the history is compacted or scheduled to be compacted.
        long compactRevision() {
            return Math.max(finished, scheduled);
        }
    }

    /// Returns the value of a key in one of the small buckets, or no bytes if it is absent.
    byte[] value(String bucket, String name) throws IOException {
        byte[][] found = {new byte[0]};
        database.read(
                bucket,
                (key, value) -> {
                    if (new String(key, StandardCharsets.UTF_8).equals(name)) {
                        found[0] = value;
                    }
                });
        return found[0];
    }

    Meta meta() throws IOException {
        long[] compactions = {-1, -1};
        @Nullable String[] version = {null};
        long[] consistentIndex = {0};
        database.read(
                EtcdSchema.META,
                (key, value) -> {
                    switch (new String(key, StandardCharsets.UTF_8)) {
                        case EtcdSchema.FINISHED_COMPACTION ->
                                compactions[0] = EtcdSchema.revision(value).main();
                        case EtcdSchema.SCHEDULED_COMPACTION ->
                                compactions[1] = EtcdSchema.revision(value).main();
                        case EtcdSchema.STORAGE_VERSION ->
                                version[0] = new String(value, StandardCharsets.UTF_8);
                        case EtcdSchema.CONSISTENT_INDEX ->
                                consistentIndex[0] =
                                        value.length == Long.BYTES ? KeyCodec.getLong(value, 0) : 0;
                        default -> {
                            // Ignore the term and the members of etcd's Raft group.
                        }
                    }
                });
        return new Meta(compactions[0], compactions[1], version[0], consistentIndex[0]);
    }

    @Override
    public void close() throws IOException {
        database.close();
    }
}
