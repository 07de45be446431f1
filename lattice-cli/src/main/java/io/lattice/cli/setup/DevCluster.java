package io.lattice.cli.setup;

import io.lattice.cli.terminal.ShellText;
import io.lattice.gateway.security.DevCertificates;
import io.lattice.gateway.wire.HostPort;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/// The options of `lattice init --dev`, and the files that it writes.
final class DevCluster {
    private static final Path HOST_NAME = Path.of("/proc/sys/kernel/hostname");

    @Option(
            names = "--nodes",
            paramLabel = "1|3",
            defaultValue = "3",
            description = "With --dev: the number of nodes (default: ${DEFAULT-VALUE}).")
    private int nodes;

    @Option(
            names = "--base-port",
            paramLabel = "P",
            defaultValue = "" + DevConfig.DEFAULT_BASE_PORT,
            description =
                    "With --dev: the first node uses P as its client port, P+1 for Raft and P+2 for metrics. The ports of each further node are 10 higher (default: ${DEFAULT-VALUE}).")
    private int basePort;

    @Option(
            names = "--insecure",
            description = "With --dev: serve clients without TLS, instead of with mutual TLS.")
    private boolean insecure;

    void check(CommandSpec spec) {
        if (nodes != 1 && nodes != 3) {
            throw new ParameterException(
                    spec.commandLine(), "invalid value " + nodes + " for --nodes: expected 1 or 3");
        }
        DevConfig.checkBasePort(spec, basePort, nodes);
    }

    /// Writes the files into a directory, and prints the next steps.
    void write(Path target, PrintWriter out) throws IOException {
        Files.createDirectories(target);
        Path tls = insecure ? null : target.resolve("tls");
        if (tls != null) {
            writeCertificates(tls);
        }
        writeConfigurations(target);
        List<URI> endpoints =
                IntStream.range(0, nodes)
                        .mapToObj(index ->
                                new HostPort("127.0.0.1", DevConfig.clientPort(basePort, index))
                                        .url(!insecure))
                        .toList();
        ClientEnvironment.write(target, endpoints, tls);
        describe(target, out);
    }

    private void writeCertificates(Path tls) throws IOException {
        DevCertificates certificates = DevCertificates.createCa(tls, Instant.now());
        String hostName = Files.readString(HOST_NAME).strip();
        for (String node : DevConfig.nodeIds(nodes)) {
            certificates.createServer(node, node, hostName);
        }
        certificates.createClient("client");
    }

    private void writeConfigurations(Path target) throws IOException {
        // A random name, so that nodes of two such clusters never mistake each other for peers.
        byte[] suffix = new byte[4];
        new SecureRandom().nextBytes(suffix);
        String cluster = "dev-" + HexFormat.of().formatHex(suffix);
        List<String> ids = DevConfig.nodeIds(nodes);
        for (int index = 0; index < nodes; index++) {
            Path directoryOfNode = Files.createDirectories(target.resolve(ids.get(index)));
            Files.writeString(
                    directoryOfNode.resolve("lattice.toml"),
                    DevConfig.node(cluster, nodes, index, basePort, insecure));
        }
    }

    private void describe(Path target, PrintWriter out) {
        out.printf(
                "lattice: created the files for %d node(s) in %s. Start each node with:%n",
                nodes, target);
        for (String node : DevConfig.nodeIds(nodes)) {
            out.printf(
                    "  lattice start --config %s%n",
                    ShellText.quote(target.resolve(node, "lattice.toml")));
        }
        out.printf(
                "Then try the cluster with:%n  . %s%n",
                ShellText.quote(target.resolve(ClientEnvironment.FILE)));
        out.println("  etcdctl put hello world");
    }
}
