package io.lattice.statemachine.keyspace;

import static io.lattice.statemachine.storage.KeyCodec.getLong;
import static io.lattice.statemachine.storage.KeyCodec.putLong;

/// The replicated clock by which leases expire. Only ticks advance it: commands that the leader
/// proposes to report elapsed time. Without ticks the clock stands still.
///
/// @param nowMs the time of the last tick in milliseconds; it starts at 0 and never decreases
/// @param ticks the number of accepted ticks, which is also the number of the last one
/// @param allowanceMs the time added to the TTL of a lease that is granted or renewed, because
///     `nowMs` may be out of date by up to this much; 0 before the first tick
public record LeaseClock(long nowMs, long ticks, long allowanceMs) {
    /// The clock before the first tick.
    public static final LeaseClock START = new LeaseClock(0, 0, 0);

    /// The leader may tick less often while every lease has more than this time left.
    public static final long CALM_MS = 6_000;

    /// The length of the encoded clock in bytes.
    public static final int BYTES = 3 * Long.BYTES;

    /// Returns the deadline of a lease that is granted or renewed at this clock's time.
    public long deadlineMs(long ttlMs) {
        return nowMs + allowanceMs + ttlMs;
    }

    /// Encodes the clock for storage.
    public byte[] encode() {
        byte[] bytes = new byte[BYTES];
        putLong(bytes, 0, nowMs);
        putLong(bytes, Long.BYTES, ticks);
        putLong(bytes, 2 * Long.BYTES, allowanceMs);
        return bytes;
    }

    /// Decodes a clock that [#encode()] produced.
    public static LeaseClock decode(byte[] bytes) {
        return new LeaseClock(
                getLong(bytes, 0), getLong(bytes, Long.BYTES), getLong(bytes, 2 * Long.BYTES));
    }
}
