package io.lattice.it.cluster;

import ch.qos.logback.core.Layout;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Runs real etcd servers, as the oracle of the differential tests and to test the harness itself.
///
/// @param fsync whether it syncs its log; the oracle needs no durability and is faster without
/// @param quotaBytes the backend quota, or 0 for etcd's default
/// @param program the pinned release, as `scripts/tools/build` names it
/// @param options returns a member's further options
public record EtcdKind(
        boolean fsync, long quotaBytes, String program, Function<NodeSpec, List<String>> options)
        implements ServerKind {
    /// Uses a release without further options.
    public EtcdKind(boolean fsync, long quotaBytes, String program) {
        this(fsync, quotaBytes, program, _ -> List.of());
    }

    /// Uses the oracle's release with its default quota.
    public EtcdKind(boolean fsync) {
        this(fsync, 0, "etcd");
    }

    /// Returns a copy with the given quota.
    public EtcdKind withQuota(long bytes) {
        return new EtcdKind(fsync, bytes, program, options);
    }

    @Override
    public void prepare(NodeSpec node, Layout layout) {}

    @Override
    public List<String> command(NodeSpec node, Layout layout, boolean rejoining) {
        String client = node.clientUrl(layout.tls() != null);
        String peer = peerUrl(node, layout);
        List<String> command =
                new ArrayList<>(
                        List.of(
                                Tools.pinned(program).toString(),
                                "--name=" + node.name(),
                                "--data-dir=" + node.directory().resolve("data"),
                                "--listen-client-urls=" + client,
                                "--advertise-client-urls=" + client,
                                "--listen-peer-urls=" + peer,
                                "--initial-advertise-peer-urls=" + peer,
                                "--initial-cluster-token=" + layout.name(),
                                "--initial-cluster=" + members(layout),
                                "--initial-cluster-state=" + (rejoining ? "existing" : "new"),
                                "--metrics=extensive",
                                "--bcrypt-cost=" + LatticeKind.BCRYPT_COST,
                                "--log-level=warn"));
        if (!fsync) {
            command.add("--unsafe-no-fsync");
        }
        if (quotaBytes > 0) {
            command.add("--quota-backend-bytes=" + quotaBytes);
        }
        TestCertificates tls = layout.tls();
        if (tls != null) {
            command.addAll(
                    List.of(
                            "--client-cert-auth",
                            "--trusted-ca-file=" + tls.ca(),
                            "--cert-file=" + tls.serverCertificate(),
                            "--key-file=" + tls.serverKey(),
                            "--peer-client-cert-auth",
                            "--peer-trusted-ca-file=" + tls.ca(),
                            "--peer-cert-file=" + tls.serverCertificate(),
                            "--peer-key-file=" + tls.serverKey()));
        }
        command.addAll(options.apply(node));
        return command;
    }

    @Override
    public Map<String, String> environment(NodeSpec node) {
        return Map.of();
    }

    /// Returns the node's peer URL.
    public static String peerUrl(NodeSpec node, Layout layout) {
        return "%s://%s:%d".formatted(layout.scheme(), node.host(), node.raftPort());
    }

    private static String members(Layout layout) {
        return layout.nodes().stream()
                .map(node -> node.name() + "=" + peerUrl(node, layout))
                .collect(Collectors.joining(","));
    }
}
