package io.lattice.statemachine.backup;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

/// The figures that the `snapshot status` command reports for a snapshot, as etcdutl does.
///
/// @param hash the CRC-32C of the names, keys and values of all buckets
/// @param revision the latest revision
/// @param keys the number of live keys
/// @param bytes the size of the database
/// @param version the storage version; empty before etcd 3.6
public record SnapshotSummary(int hash, long revision, long keys, long bytes, String version) {
    /// Computes the summary by reading the whole snapshot, which also validates every page in use.
    public static SnapshotSummary of(SnapshotFile file) throws IOException {
        return of(file, LivingKeys.HELD_MAX);
    }

    /// Computes the summary with a given memory limit.
    ///
    /// @param heldMax the maximum number of key digests to hold in memory
    static SnapshotSummary of(SnapshotFile file, int heldMax) throws IOException {
        CRC32C crc = new CRC32C();
        SnapshotFile.Meta meta = file.meta();
        LivingKeys living = new LivingKeys(meta, heldMax);
        for (String bucket : file.database().buckets()) {
            crc.update(bucket.getBytes(StandardCharsets.UTF_8));
            boolean isHistory = bucket.equals(EtcdSchema.KEY);
            file.database()
                    .read(
                            bucket,
                            (key, value) -> {
                                crc.update(key);
                                crc.update(value);
                                if (isHistory) {
                                    living.add(key, value);
                                }
                            });
        }
        String version = meta.storageVersion();
        return new SnapshotSummary(
                (int) crc.getValue(),
                living.revision(),
                living.count(file.database()),
                file.database().bytes(),
                version == null ? "" : version);
    }
}
