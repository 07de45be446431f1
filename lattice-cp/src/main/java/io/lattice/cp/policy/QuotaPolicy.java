package io.lattice.cp.policy;

/// A tenant's rate and storage limits. Zero means no limit.
///
/// @param requestsPerSecond the calls per second that one node accepts from the tenant
/// @param bytesPerSecond the bytes per second that one node receives from and sends to the tenant
/// @param storedBytes the disk space for the tenant's keys and their history
/// @param spaceRecovery how writes are enabled again after the storage limit was exceeded
public record QuotaPolicy(
        long requestsPerSecond,
        long bytesPerSecond,
        long storedBytes,
        SpaceRecovery spaceRecovery) {
    /// No limit at all.
    public static final QuotaPolicy UNLIMITED = new QuotaPolicy(0, 0, 0, SpaceRecovery.MANUAL);

    /// Determines how a tenant's NOSPACE alarm is cleared.
    public enum SpaceRecovery {
        /// An operator disarms it, as in etcd.
        MANUAL,
        /// The alarm clears once enough data is deleted and compacted.
        AUTOMATIC
    }

    public QuotaPolicy {
        if (requestsPerSecond < 0 || bytesPerSecond < 0 || storedBytes < 0) {
            throw new IllegalArgumentException(
                    "invalid quota of "
                            + requestsPerSecond
                            + " requests/s, "
                            + bytesPerSecond
                            + " bytes/s, "
                            + storedBytes
                            + " bytes: expected 0 or more for each");
        }
    }
}
