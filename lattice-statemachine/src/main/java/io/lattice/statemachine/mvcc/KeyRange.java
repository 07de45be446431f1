package io.lattice.statemachine.mvcc;

import com.google.protobuf.ByteString;
import io.lattice.statemachine.storage.KeyCodec;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// The keys that an etcd request addresses: either a single key, or an interval from `lower`
/// (inclusive) to `upper` (exclusive). The bounds are `current` keys, that is, keys of the column
/// family of live records: the id of the keyspace (tenant) followed by the user key.
///
/// `range_end` is interpreted as in etcd. Empty means the key alone, and a single zero byte means
/// all keys from the key on. An end at or below the key gives an empty range.
public final class KeyRange {
    private static final byte[] NO_UPPER = new byte[0];

    private final byte[] lower;
    private final byte[] upper;

    private KeyRange(byte[] lower, byte[] upper) {
        this.lower = lower;
        this.upper = upper;
    }

    /// Returns the range for a request's `key` and `range_end`.
    public static KeyRange of(int keyspace, ByteString key, ByteString rangeEnd) {
        byte[] lower = KeyCodec.current(keyspace, key);
        if (rangeEnd.isEmpty()) {
            return new KeyRange(lower, NO_UPPER);
        }
        if (rangeEnd.size() == 1 && rangeEnd.byteAt(0) == 0) {
            return new KeyRange(lower, KeyCodec.keyspaceEnd(keyspace));
        }
        return new KeyRange(lower, KeyCodec.current(keyspace, rangeEnd));
    }

    /// Returns the range of all keys of a keyspace.
    public static KeyRange all(int keyspace) {
        return new KeyRange(KeyCodec.keyspaceStart(keyspace), KeyCodec.keyspaceEnd(keyspace));
    }

    /// Returns the range that consists of one `current` key.
    static KeyRange single(byte[] key) {
        return new KeyRange(key, NO_UPPER);
    }

    /// Returns the range of `current` keys from `lower` (inclusive) to `upper` (exclusive).
    public static KeyRange between(byte[] lower, byte[] upper) {
        return new KeyRange(lower, upper);
    }

    /// Returns the part of this range that follows the given key, which must lie in the range.
    public KeyRange behind(byte[] key) {
        return new KeyRange(Arrays.copyOf(key, key.length + 1), upper);
    }

    /// Returns whether this is a single key rather than an interval.
    public boolean isSingle() {
        return upper.length == 0;
    }

    /// Returns whether this is an interval that cannot contain any key, because its end is not
    /// after its start.
    public boolean isEmpty() {
        return !isSingle() && Arrays.compareUnsigned(lower, upper) >= 0;
    }

    /// Returns the single key, or the inclusive start of an interval. The caller must not modify
    /// it.
    public byte[] lower() {
        return lower;
    }

    /// Returns the exclusive end of an interval. The caller must not modify it.
    public byte[] upper() {
        if (isSingle()) {
            throw new IllegalStateException("a single key has no upper bound");
        }
        return upper;
    }

    /// Returns whether the range contains a `current` key of the same keyspace.
    public boolean contains(byte[] key) {
        return isSingle()
                ? Arrays.equals(lower, key)
                : Arrays.compareUnsigned(lower, key) <= 0 && Arrays.compareUnsigned(key, upper) < 0;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof KeyRange range
                && Arrays.equals(lower, range.lower)
                && Arrays.equals(upper, range.upper);
    }

    @Override
    public int hashCode() {
        return 31 * Arrays.hashCode(lower) + Arrays.hashCode(upper);
    }

    byte[] versionsLower() {
        return KeyCodec.versionsPrefix(lower);
    }

    byte[] versionsUpper() {
        return upper.length == KeyCodec.PREFIX_BYTES ? upper : KeyCodec.versionsPrefix(upper);
    }
}
