package io.lattice.raft.member;

import io.lattice.raft.write.TestSettings;
import java.nio.file.Path;
import java.util.UUID;

/// Nodes under test, with directories below one folder.
public final class TestNodeSettings {
    private TestNodeSettings() {}

    /// A node of the cluster [TestSettings#GROUP].
    public static NodeSettings of(Path root, String nodeId) {
        return of(root, nodeId, TestSettings.GROUP);
    }

    public static NodeSettings of(Path root, String nodeId, UUID cluster) {
        return new NodeSettings(
                nodeId, "test", cluster, root.resolve("data"), root.resolve("wal"), "first boot");
    }
}
