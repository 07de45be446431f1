package io.lattice.it.cluster;

import ch.qos.logback.core.Layout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Configures and runs Lattice nodes for tests, from the distribution or from this JVM's class
/// path.
///
/// @param extra whole TOML sections to append to the generated configuration
/// @param diskFaults the disk fault injector, or null for none
/// @param wallClock the adjustable wall clock, or null for the machine's
/// @param placed whether group membership comes from a control plane's manifest instead of the
///     configuration files
/// @param founders how many of the nodes form the first group, or 0 for all. The others join by `cluster.join`
public record LatticeKind(
        String extra,
        @Nullable DiskFaults diskFaults,
        @Nullable WallClock wallClock,
        boolean placed,
        int founders)
        implements ServerKind {

    /// A section for tests that take much CPU time, which must not cause elections.
    public static final String PATIENT_NODES =
            "[raft]\nelection_timeout_min_ms = 1500\nelection_timeout_max_ms = 3000\n";

    /// The sections that close a cluster with TLS, which tenants with identities need. The certificates
    /// `client` and `operator` are its administrators.
    public static final String CLOSED =
            """
            [admin]
            identities = ["client", "operator"]
            [tenants]
            default_tenant_open = false
            """;

    /// The minimum cost. Clients wait 2 s for their first response, which several hashes at the
    /// usual cost would use up while other tests run.
    static final int BCRYPT_COST = 4;

    public LatticeKind {
        if (diskFaults != null && wallClock != null) {
            throw new IllegalArgumentException("only one library is loaded before the C library");
        }
    }

    /// Uses only the required configuration keys.
    public LatticeKind() {
        this("");
    }

    /// Uses extra configuration and no disk faults.
    public LatticeKind(String extra) {
        this(extra, null, null, false, 0);
    }

    /// Uses extra configuration and optional disk faults.
    public LatticeKind(String extra, @Nullable DiskFaults diskFaults) {
        this(extra, diskFaults, null, false, 0);
    }

    /// Uses nodes whose wall clocks can be shifted.
    public LatticeKind(WallClock wallClock) {
        this("", null, wallClock, false, 0);
    }

    /// Returns a kind whose group membership comes from a control plane's manifest.
    public static LatticeKind placed(String extra) {
        return placed(extra, null);
    }

    /// Returns a kind with optional disk faults whose group membership comes from a control plane's
    /// manifest.
    public static LatticeKind placed(String extra, @Nullable DiskFaults diskFaults) {
        return new LatticeKind(extra, diskFaults, null, true, 0);
    }

    /// Returns a kind whose first nodes form the first group. The others wait for `lattice node add`.
    public static LatticeKind growing(int founders, String extra) {
        return new LatticeKind(extra, null, null, false, founders);
    }

    @Override
    public void prepare(NodeSpec node, Layout layout) {
        try {
            Files.createDirectories(node.directory());
            Files.writeString(node.config(), configuration(node, layout));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + node.config(), e);
        }
    }

    /// Returns the text of the node's configuration file.
    public String configuration(NodeSpec node, Layout layout) {
        String peers =
                placed
                        ? ""
                        : """
                        raft_address = "%s:%d"
                        %s
                        """
                                .formatted(node.host(), node.raftPort(), peers(node, layout));
        return """
        [cluster]
        name = "%s"
        node_id = "%s"
        raft_bind = "%s:%d"
        %s
        client_urls = ["%s"]

        [listeners.grpc]
        bind = "%s:%d"
        %s
        [durability]
        mode = "quorum"
        quorum_size = %d

        [paths]
        data_dir = "%s"
        wal_dir = "%s"

        [auth]
        bcrypt_cost = %d

        [telemetry]
        enabled = true
        metrics_bind = "%s:%d"
        log_level = "info"
        json_logs = false

        %s
        """
                .formatted(
                        layout.name(),
                        node.name(),
                        node.host(),
                        node.raftPort(),
                        peers,
                        node.clientUrl(layout.tls() != null),
                        node.host(),
                        node.clientPort(),
                        security(layout),
                        firstGroup(layout).size() / 2 + 1,
                        node.directory().resolve("data"),
                        node.directory().resolve("wal"),
                        BCRYPT_COST,
                        node.host(),
                        node.metricsPort(),
                        extra);
    }

    private List<NodeSpec> firstGroup(Layout layout) {
        return founders == 0 ? layout.nodes() : layout.nodes().subList(0, founders);
    }

    private String peers(NodeSpec node, Layout layout) {
        List<NodeSpec> first = firstGroup(layout);
        boolean joins = founders > 0 && !first.contains(node);
        return first.stream()
                .map(peer ->
                        "\"%s%s:%d\""
                                .formatted(
                                        joins ? "" : peer.name() + "=",
                                        peer.host(),
                                        peer.raftPort()))
                .collect(Collectors.joining(", ", joins ? "join = [" : "peers = [", "]"));
    }

    private static String security(Layout layout) {
        TestCertificates tls = layout.tls();
        if (tls == null) {
            return "insecure = true\n";
        }
        return """
        tls_chain_path = "%s"
        tls_key_path = "%s"
        client_ca_path = "%s"
        """
                .formatted(tls.serverCertificate(), tls.serverKey(), tls.ca());
    }

    @Override
    public List<String> command(NodeSpec node, Layout layout, boolean rejoining) {
        List<String> command = new ArrayList<>(Tools.lattice());
        command.addAll(List.of("start", "--config", node.config().toString()));
        return command;
    }

    @Override
    public Map<String, String> environment(NodeSpec node) {
        if (wallClock != null) {
            return wallClock.environment(node);
        }
        return diskFaults == null ? Map.of() : diskFaults.environment(node);
    }
}
