package io.lattice.cli.backup.undo;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.stream.Stream;

/// Recognizes the keys of Kubernetes' API server, provided that it uses its default prefix.
final class KubernetesKeys {
    private static final ByteString OBJECTS = ByteString.copyFromUtf8("/registry/");

    /// These keys say who is alive and who leads, and how far the history is compacted. Old values
    /// would hand a lock to a former leader, or make a healthy node look dead.
    private static final List<ByteString> HEARTBEATS =
            Stream.of("/registry/leases/", "/registry/masterleases/", "compact_rev_key")
                    .map(ByteString::copyFromUtf8)
                    .toList();

    private KubernetesKeys() {}

    static boolean isObject(ByteString key) {
        return key.startsWith(OBJECTS);
    }

    static boolean isHeartbeat(ByteString key) {
        return HEARTBEATS.stream().anyMatch(key::startsWith);
    }
}
