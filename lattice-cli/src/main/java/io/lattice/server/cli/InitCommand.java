package io.lattice.server.cli;

import io.lattice.gateway.security.DevCertificates;
import io.lattice.statemachine.storage.FileTrees;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// Implements `lattice init --dev DIR`, which generates the certificates and configuration files of
/// a development cluster on this machine.
@Command(
        name = "init",
        description = {
            "Generate the certificates and configuration files for a development cluster on this machine.",
            "DIR/tls holds the CA (ca.crt), a client certificate (client.crt, client.key) and the nodes' certificates. Each node gets a configuration file, such as DIR/n1/lattice.toml. DIR/etcdctl.env sets the environment variables for etcdctl."
        })
final class InitCommand implements Callable<Integer> {
    private static final String TLS = "tls";
    private static final Path HOST_NAME = Path.of("/proc/sys/kernel/hostname");

    @Spec private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--dev",
            description =
                    "Create a development cluster, with all nodes on the loopback interface (required).")
    private boolean dev;

    @Parameters(
            paramLabel = "DIR",
            description = "The directory for the files. It must be empty, or not exist yet.")
    private Path directory = Path.of("");

    @Option(
            names = "--nodes",
            paramLabel = "1|3",
            defaultValue = "3",
            description = "The number of nodes (default: ${DEFAULT-VALUE}).")
    private int nodes;

    @Option(
            names = "--base-port",
            paramLabel = "P",
            defaultValue = "" + DevConfig.DEFAULT_BASE_PORT,
            description =
                    "The first node uses P as its client port, P+1 for Raft and P+2 for metrics. The ports of each further node are 10 higher (default: ${DEFAULT-VALUE}).")
    private int basePort;

    @Option(
            names = "--insecure",
            description = "Serve clients without TLS, instead of with mutual TLS.")
    private boolean insecure;

    @Override
    public Integer call() throws IOException {
        if (!dev) {
            throw new ParameterException(
                    spec.commandLine(),
                    "this command can only create development clusters. Add --dev.");
        }
        if (nodes != 1 && nodes != 3) {
            throw new ParameterException(
                    spec.commandLine(), "invalid value " + nodes + " for --nodes: expected 1 or 3");
        }
        DevConfig.checkBasePort(spec, basePort, nodes);
        Path target = directory.toAbsolutePath().normalize();
        if (FileTrees.exists(target) && !isEmptyDirectory(target)) {
            throw new IOException(
                    target
                            + " exists and is not an empty directory. Choose a new or empty directory.");
        }
        Files.createDirectories(target);
        if (!insecure) {
            writeCertificates(target.resolve(TLS));
        }
        writeConfigurations(target);
        Files.writeString(target.resolve("etcdctl.env"), etcdctlEnvironment(target));
        describe(target);
        return Main.DONE;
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

    private String etcdctlEnvironment(Path target) {
        String endpoints =
                IntStream.range(0, nodes)
                        .mapToObj(index ->
                                (insecure ? "http" : "https")
                                        + "://127.0.0.1:"
                                        + DevConfig.clientPort(basePort, index))
                        .collect(Collectors.joining(","));
        StringBuilder text = new StringBuilder("# For etcdctl: source this file.\n");
        text.append("export ETCDCTL_ENDPOINTS=").append(endpoints).append('\n');
        if (!insecure) {
            Path tls = target.resolve(TLS);
            text.append("export ETCDCTL_CACERT=").append(shellQuote(tls.resolve("ca.crt")));
            text.append("\nexport ETCDCTL_CERT=").append(shellQuote(tls.resolve("client.crt")));
            text.append("\nexport ETCDCTL_KEY=").append(shellQuote(tls.resolve("client.key")));
            text.append('\n');
        }
        return text.toString();
    }

    private void describe(Path target) {
        PrintWriter out = spec.commandLine().getOut();
        out.printf(
                "lattice: created the files for %d node(s) in %s. Start each node with:%n",
                nodes, target);
        for (String node : DevConfig.nodeIds(nodes)) {
            out.printf(
                    "  lattice start --config %s%n",
                    shellQuote(target.resolve(node, "lattice.toml")));
        }
        out.printf(
                "Then try the cluster with:%n  . %s%n", shellQuote(target.resolve("etcdctl.env")));
        out.println("  etcdctl put hello world");
    }

    private static String shellQuote(Path path) {
        return "'" + path.toString().replace("'", "'\\''") + "'";
    }

    private static boolean isEmptyDirectory(Path path) throws IOException {
        if (!Files.isDirectory(path)) {
            return false;
        }
        try (Stream<Path> entries = Files.list(path)) {
            return entries.findAny().isEmpty();
        }
    }
}
