package io.lattice.statemachine.lease;

import static io.lattice.statemachine.storage.KeyCodec.getLong;
import static io.lattice.statemachine.storage.KeyCodec.putLong;

import io.lattice.statemachine.storage.StorageException;

/// The stored form of a lease: the TTL followed by the deadline, each 8 bytes and big-endian.
///
/// @param ttlSeconds the granted time to live
/// @param deadlineMs the expiry time on the replicated
///     [io.lattice.statemachine.keyspace.LeaseClock]
public record LeaseRecord(long ttlSeconds, long deadlineMs) {
    private static final int BYTES = 2 * Long.BYTES;

    /// Encodes the lease for storage.
    public byte[] encode() {
        byte[] bytes = new byte[BYTES];
        putLong(bytes, 0, ttlSeconds);
        putLong(bytes, Long.BYTES, deadlineMs);
        return bytes;
    }

    /// Decodes a lease that [#encode()] produced.
    public static LeaseRecord decode(byte[] bytes) {
        if (bytes.length != BYTES) {
            throw new StorageException(
                    "the store is damaged: a lease has "
                            + bytes.length
                            + " bytes, expected "
                            + BYTES);
        }
        return new LeaseRecord(getLong(bytes, 0), getLong(bytes, Long.BYTES));
    }
}
