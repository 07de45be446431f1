package io.lattice.cli.setup;

import io.lattice.cli.terminal.ShellText;
import io.lattice.gateway.security.CertificateAuthority;
import io.lattice.gateway.wire.HostPort;
import io.lattice.gateway.wire.MemberNames;
import io.lattice.server.config.ConfigLoader;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/// The options of `lattice init --hosts`, and the files that it writes.
final class ProductionCluster {
    private static final Duration LIFE = Duration.ofDays(CertificateAuthority.DEFAULT_DAYS);

    @Option(
            names = "--hosts",
            paramLabel = "HOST",
            split = ",",
            converter = Names.Host.class,
            description =
                    "The names or IP addresses by which nodes and clients reach the hosts, usually three.")
    private List<String> hosts = new ArrayList<>();

    @Option(
            names = "--name",
            paramLabel = "NAME",
            description = "The cluster's name (default: the name of DIR).")
    private @Nullable String name;

    @Option(
            names = "--admin",
            paramLabel = "NAME",
            converter = Names.Identity.class,
            description = "The name in the administrator's certificate (default: operator).")
    private String administrator = "operator";

    @Mixin private BackupOptions backup = new BackupOptions();

    void check(CommandSpec spec, Path target) {
        String mistake = mistake(target);
        if (mistake != null) {
            throw new ParameterException(spec.commandLine(), mistake);
        }
        backup.check(spec);
    }

    private @Nullable String mistake(Path target) {
        if (hosts.isEmpty()) {
            return "name the cluster's hosts with --hosts, or add --dev for a development cluster on this machine";
        }
        for (String host : hosts) {
            if (Collections.frequency(hosts, host) > 1) {
                return "--hosts lists %s more than once".formatted(host);
            }
            if (hosts.size() > 1 && raftAddress(host).isLoopback()) {
                return "the other hosts cannot reach %s. Give each host's name in the network, or use --dev for a cluster on this machine"
                        .formatted(host);
            }
        }
        if (hosts.size() % 2 == 0) {
            return "--hosts lists %d hosts, which survive no more failures than %d. Give an odd number of hosts"
                    .formatted(hosts.size(), hosts.size() - 1);
        }
        if (ClusterFolder.isNodeName(administrator, hosts)) {
            return "the administrator cannot have the name %s, because a node has it. Choose another name with --admin"
                    .formatted(administrator);
        }
        return ConfigLoader.allows("cluster.name", name(target))
                ? null
                : "invalid cluster name \"%s\": expected 1 to 63 letters, digits, '.', '_' or '-'. Set the name with --name"
                        .formatted(name(target));
    }

    /// Writes the files into a directory, and prints the next steps.
    void write(Path target, PrintWriter out) throws IOException {
        ClusterFolder folder = ClusterFolder.create(target);
        for (String host : hosts) {
            var _ = folder.issueNode(host, List.of(), LIFE);
            FileTrees.replace(folder.configuration(host), configuration(name(target), host));
            backup.copyCredentials(folder.node(host));
        }
        var _ = folder.issueClient(administrator, LIFE);
        out.printf(
                """
                lattice: created the files of cluster %s in %s. Keep this directory, because its CA renews the certificates.
                Install the package on each host. Then start the cluster, and check it:
                  %s
                  . %s
                  lattice status
                """,
                name(target),
                target,
                folder.deploy(),
                ShellText.quote(folder.client(administrator).resolve(ClientEnvironment.FILE)));
        if (!backup.isGiven()) {
            out.println("The cluster will have no backup, because --backup was not given.");
        }
    }

    private String name(Path target) {
        return name != null ? name : Objects.toString(target.getFileName(), "");
    }

    private static HostPort raftAddress(String host) {
        return new HostPort(host, ClusterFolder.RAFT_PORT);
    }

    private String configuration(String cluster, String host) {
        String peers =
                hosts.stream()
                        .map(peer ->
                                "\"%s=%s\"".formatted(MemberNames.nodeId(peer), raftAddress(peer)))
                        .collect(Collectors.joining(", "));
        return """
        # Written by lattice init. /opt/lattice/config/lattice.toml describes all keys.
        # Relative paths are relative to this file.

        [cluster]
        name = "%s"
        node_id = "%s"
        peers = [%s]

        [listeners.grpc]
        bind = "0.0.0.0:%d"
        tls_chain_path = "tls/server.crt"
        tls_key_path = "tls/server.key"
        client_ca_path = "tls/ca.crt"

        [paths]
        data_dir = "/var/lib/lattice/data"
        wal_dir = "/var/lib/lattice/wal"

        # The cluster is closed: it serves only its administrators and the clients that a tenant lists.
        [admin]
        identities = ["%s"]

        [tenants]
        default_tenant_open = false

        %s\
        """
                .formatted(
                        cluster,
                        MemberNames.nodeId(host),
                        peers,
                        ClusterFolder.CLIENT_PORT,
                        administrator,
                        backup.section());
    }
}
