package io.lattice.server.node;

import io.lattice.server.config.ConfigException;
import io.lattice.server.config.ConfigLoader;
import io.lattice.server.config.LatticeConfig;
import java.nio.file.Path;
import java.util.Map;

/// The configuration of a node alone, without TLS and telemetry.
public final class PlainConfig {
    private PlainConfig() {}

    /// @param directory where its data goes
    public static LatticeConfig of(Path directory, String nodeId, int raftPort, int clientPort)
            throws ConfigException {
        return of(directory, nodeId, raftPort, clientPort, "");
    }

    /// @param more further sections
    public static LatticeConfig of(
            Path directory, String nodeId, int raftPort, int clientPort, String more)
            throws ConfigException {
        String toml =
                """
                [cluster]
                node_id = "%s"
                raft_bind = "127.0.0.1:%d"
                [listeners.grpc]
                bind = "127.0.0.1:%d"
                insecure = true
                [paths]
                data_dir = "data"
                wal_dir = "wal"
                [telemetry]
                enabled = false
                """
                        .formatted(nodeId, raftPort, clientPort);
        return ConfigLoader.load(toml + more, "test", directory, Map.of(), Map.of());
    }
}
