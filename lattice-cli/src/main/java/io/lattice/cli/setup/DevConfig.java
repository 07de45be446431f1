package io.lattice.cli.setup;

import io.lattice.gateway.wire.HostPort;
import io.lattice.gateway.wire.ListenAddress;
import io.lattice.server.config.LatticeConfig;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/// Generates the TOML configurations for development: the single node of `start --dev` and the
/// nodes of `init --dev`. All of them listen only on the loopback interface.
public final class DevConfig {
    public static final int DEFAULT_BASE_PORT = 2379;

    /// The port spacing between nodes. Node i has its client port at base + 10 i, followed by its
    /// Raft port and its metrics port.
    private static final int PORTS_PER_NODE = 10;

    private DevConfig() {}

    /// Returns the node ids of a cluster: n1, n2, …
    static List<String> nodeIds(int nodes) {
        return IntStream.rangeClosed(1, nodes).mapToObj(number -> "n" + number).toList();
    }

    static int clientPort(int basePort, int index) {
        return basePort + PORTS_PER_NODE * index;
    }

    /// Rejects a `--base-port` that would put a node's port outside the valid range.
    public static void checkBasePort(CommandSpec spec, int basePort, int nodes) {
        int max = 65_535 - PORTS_PER_NODE * (nodes - 1) - 2;
        if (basePort < 1 || basePort > max) {
            throw new ParameterException(
                    spec.commandLine(),
                    "invalid value " + basePort + " for --base-port: expected 1 to " + max);
        }
    }

    /// Returns the configuration of `start --dev`.
    public static String singleNode(int basePort) {
        return """
        [cluster]
        name = "dev"
        node_id = "n1"
        raft_bind = "127.0.0.1:%d"

        [listeners.grpc]
        bind = "127.0.0.1:%d"
        insecure = true

        [paths]
        data_dir = "lattice-dev/data"
        wal_dir = "lattice-dev/wal"

        [telemetry]
        metrics_bind = "127.0.0.1:%d"
        json_logs = false
        """
                .formatted(basePort + 1, basePort, basePort + 2);
    }

    public static boolean isLoopbackOnly(LatticeConfig config) {
        return config.grpc().binds().stream().allMatch(ListenAddress::isLoopback)
                && config.cluster().raftBinds().stream().allMatch(HostPort::isLoopback)
                && config.telemetry().metricsUrls().isEmpty()
                && (config.telemetry().metricsBind() == null
                        || config.telemetry().metricsBind().isLoopback());
    }

    /// Returns the configuration of one node of `init --dev`. Its paths are relative to the node's
    /// directory.
    ///
    /// @param nodes the number of nodes in the cluster
    /// @param index the index of this node, starting at 0
    static String node(String cluster, int nodes, int index, int basePort, boolean insecure) {
        int clientPort = clientPort(basePort, index);
        String nodeId = nodeIds(nodes).get(index);
        String peers =
                IntStream.range(0, nodes)
                        .mapToObj(peer ->
                                "\"%s=127.0.0.1:%d\""
                                        .formatted(
                                                nodeIds(nodes).get(peer),
                                                clientPort(basePort, peer) + 1))
                        .collect(Collectors.joining(", "));
        String security =
                insecure
                        ? "insecure = true\n"
                        : """
                        tls_chain_path = "../tls/%1$s/server.crt"
                        tls_key_path = "../tls/%1$s/server.key"
                        client_ca_path = "../tls/ca.crt"
                        """
                                .formatted(nodeId);
        return """
        # Written by lattice init --dev. All keys are described in config/lattice.toml of the
        # distribution. Relative paths are relative to this file.

        [cluster]
        name = "%s"
        node_id = "%s"
        raft_bind = "127.0.0.1:%d"
        peers = [%s]

        [listeners.grpc]
        bind = "127.0.0.1:%d"
        %s
        [paths]
        data_dir = "data"
        wal_dir = "wal"

        [telemetry]
        metrics_bind = "127.0.0.1:%d"
        json_logs = false
        """
                .formatted(
                        cluster,
                        nodeId,
                        clientPort + 1,
                        peers,
                        clientPort,
                        security,
                        clientPort + 2);
    }
}
