package io.lattice.cli.backup.undo;

import com.google.protobuf.ByteString;
import io.lattice.proto.mvccpb.KeyValue;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The past of a tenant's keys.
interface KeyHistory {
    /// Returns the keys that existed at a revision, in key order.
    Sequence<KeyValue> keysAt(Prefix prefix, long revision);

    /// Returns the number of keys that existed at a revision.
    long count(Prefix prefix, long revision) throws IOException, InterruptedException;

    /// Returns the keys that one revision changed. A deleted key has the version 0. A key that was
    /// changed twice comes twice.
    Sequence<KeyValue> changedBy(Prefix prefix, long revision);

    /// Looks up some keys at a revision.
    Found find(List<ByteString> keys, long revision) throws IOException, InterruptedException;

    /// The result of a lookup.
    @FunctionalInterface
    interface Found {
        /// Returns one of the keys that were looked up, or null if it did not exist.
        @Nullable KeyValue get(ByteString key);
    }
}
