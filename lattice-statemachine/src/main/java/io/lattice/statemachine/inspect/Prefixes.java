package io.lattice.statemachine.inspect;

import com.google.protobuf.ByteString;
import io.lattice.statemachine.mvcc.KeyRange;

/// Converts a prefix to the range of its keys, as etcd's requests name it.
public final class Prefixes {
    private static final ByteString EDGE = ByteString.copyFrom(new byte[] {0});

    private Prefixes() {}

    /// Returns the first key of the range.
    public static ByteString start(ByteString prefix) {
        return prefix.isEmpty() ? EDGE : prefix;
    }

    /// Returns the end of the range, which is a zero byte if the range has no end.
    public static ByteString end(ByteString prefix) {
        for (int last = prefix.size() - 1; last >= 0; last--) {
            if (prefix.byteAt(last) != (byte) 0xff) {
                byte[] end = prefix.substring(0, last + 1).toByteArray();
                end[last]++;
                return ByteString.copyFrom(end);
            }
        }
        return EDGE;
    }

    static KeyRange range(int keyspace, ByteString prefix) {
        return KeyRange.of(keyspace, start(prefix), end(prefix));
    }
}
