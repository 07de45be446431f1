package io.lattice.statemachine.backup;

import io.lattice.statemachine.bbolt.BoltException;
import io.lattice.statemachine.bbolt.BoltFile;
import io.lattice.statemachine.storage.KeyCodec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/// A snapshot of etcd or Lattice in a file, or a database that was copied out of etcd's data directory. Snapshots end with the SHA-256 of
/// what is before it.
public final class SnapshotFile implements AutoCloseable {
    private static final int DIGEST_BYTES = 32;

    /// Databases have whole sectors.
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
    /// @throws BoltException if the file isn't a snapshot of an etcd, or only a part of one
    public static SnapshotFile open(Path path) throws IOException {
        if (!Files.isRegularFile(path)) {
            throw new BoltException(path + " is no snapshot: found no file there");
        }
        BoltFile database = BoltFile.open(path);
        if (!database.has(EtcdSchema.KEY) || !database.has(EtcdSchema.META)) {
            database.close();
            throw new BoltException(
                    "%s is no snapshot of etcd: found buckets %s; expected %s and %s among them"
                            .formatted(path, database.buckets(), EtcdSchema.KEY, EtcdSchema.META));
        }
        return new SnapshotFile(path, database);
    }

    Path path() {
        return path;
    }

    /// Whether it ends with a SHA-256, as a snapshot does and a data directory's database doesn't.
    public boolean hasDigest() throws IOException {
        return Files.size(path) % SECTOR_BYTES == DIGEST_BYTES;
    }

    BoltFile database() {
        return database;
    }

    /// The SHA-256 of the contents.
    ///
    /// @param compare whether the file has to end with it
    /// @throws BoltException if it should and doesn't
    public byte[] digest(boolean compare) throws IOException {
        long bytes = Files.size(path);
        boolean hasDigest = hasDigest();
        if (compare && !hasDigest) {
            throw new BoltException(
                    "%s doesn't end with a SHA-256: found %d bytes behind its last page; allowed %d (--skip-hash-check takes a database copied from a data directory)"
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
                    throw new BoltException(path + " has got shorter while it was read");
                }
                sha256.update(chunk, 0, read);
                left -= read;
            }
            noted = in.readNBytes(DIGEST_BYTES);
        }
        byte[] found = sha256.digest();
        if (compare && !Arrays.equals(found, noted)) {
            throw new BoltException(
                    "%s is damaged: its contents have the SHA-256 %s, but it ends with %s"
                            .formatted(
                                    path,
                                    HexFormat.of().formatHex(found),
                                    HexFormat.of().formatHex(noted)));
        }
        return found;
    }

    /// Computes what a snapshot ends with.
    public static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
    }

    /// What the bucket `meta` says.
    ///
    /// @param finished revision of the last compaction that is through, -1 if there is none
    /// @param scheduled revision of the last one that was begun, -1 if there is none
    /// @param storageVersion null before etcd 3.6
    /// @param consistentIndex of the last entry of etcd's log that is applied, 0 if there is none
    record Meta(
            long finished, long scheduled, @Nullable String storageVersion, long consistentIndex) {
        /// Up to where history is gone or to go.
        long compactRevision() {
            return Math.max(finished, scheduled);
        }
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
                            // The term and the members of etcd's Raft group.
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
