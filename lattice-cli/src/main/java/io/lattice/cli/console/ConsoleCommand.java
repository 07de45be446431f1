package io.lattice.cli.console;

import io.lattice.cli.backup.undo.Undo;
import io.lattice.cli.client.ClusterAddress;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.cli.inspect.ClusterSurvey;
import io.lattice.cli.inspect.KeyReads;
import io.lattice.cli.inspect.Nodes;
import io.lattice.cli.terminal.ClusterConnection;
import io.lattice.proto.console.ClusterView;
import io.lattice.proto.console.ConsoleSession;
import io.lattice.server.observability.BuildVersion;
import io.lattice.statemachine.txn.Refusal;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// Implements `lattice console`.
@Command(
        name = "console",
        sortOptions = false,
        description = {
            "Show the cluster in a browser, and print the link to open.",
            "It listens only on 127.0.0.1, and runs until it is stopped. Anyone who opens the link acts with your permissions."
        })
public final class ConsoleCommand implements Callable<Integer> {
    private static final int PORT_MAX = 65_535;

    /// How long a call is tried on further endpoints before the page shows the failure.
    private static final Duration PATIENCE = Duration.ofSeconds(8);

    private final Map<String, String> environment;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Option(names = "--write", description = "Allow edits, deletions and undo.")
    private boolean write;

    @Option(
            names = "--port",
            paramLabel = "N",
            description = "The port on 127.0.0.1 (default: a free one).")
    private int port;

    @Option(
            names = "--tenant",
            paramLabel = "NAME",
            description = "The tenant (default: the client's own).")
    private @Nullable String tenant;

    @Option(
            names = "--work-dir",
            paramLabel = "DIR",
            description =
                    "The directory for the temporary files of an undo (default: TMPDIR, or "
                            + Undo.WORK_DIRECTORY
                            + ").")
    private @Nullable Path workDirectory;

    @Mixin private ClusterConnection connection = new ClusterConnection();

    public ConsoleCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (port < 0 || port > PORT_MAX) {
            throw new ParameterException(
                    spec.commandLine(),
                    "invalid value \"%d\" for --port: expected a number from 0 to %d"
                            .formatted(port, PORT_MAX));
        }
        if (workDirectory != null
                && !(Files.isDirectory(workDirectory) && Files.isWritable(workDirectory))) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--work-dir %s is not a directory that this user can write to"
                            .formatted(workDirectory));
        }
        Path plans = workDirectory == null ? Undo.workDirectory(environment) : workDirectory;
        ClusterAddress address = connection.address(environment, tenant);
        try (EtcdClient cluster = new EtcdClient(address, PATIENCE);
                Nodes nodes = new Nodes(address);
                Edits edits = new Edits(cluster, plans)) {
            cluster.requireOneCluster();
            ConsoleSession session = session(address, survey(nodes));
            TenantBinding binding = new TenantBinding(cluster, nodes);
            binding.bindTo(session.getTenant());
            binding.attempt();
            KeyReads reads = new KeyReads(cluster, address);
            ConsoleCalls calls =
                    new ConsoleCalls(session, binding, cluster, reads, nodes, write ? edits : null);
            try (ConsoleServer server = ConsoleServer.start(port, calls)) {
                PrintWriter out = spec.commandLine().getOut();
                out.printf(
                        "lattice: the console %s. Open this link, and stop with Control-C:%n",
                        write ? "may change keys" : "is read-only");
                out.println(server.link());
                Thread.sleep(Long.MAX_VALUE);
            }
        }
        return ExitCode.OK;
    }

    private ConsoleSession session(ClusterAddress address, ClusterView found) {
        return ConsoleSession.newBuilder()
                .setWritable(write)
                .setVersion(BuildVersion.lattice())
                .setCluster(found.getCluster())
                .setTenant(tenant == null ? found.getTenant() : tenant)
                .setTenantGiven(tenant != null)
                .addAllEndpoints(address.endpoints().stream().map(URI::getAuthority).toList())
                .build();
    }

    /// Returns the cluster's status, which is empty if the nodes do not say. It fails against an
    /// etcd or an older Lattice. The page shows all other failures, and a user who is not root can
    /// still read keys.
    private static ClusterView survey(Nodes nodes) throws IOException {
        try {
            return ClusterSurvey.of(nodes);
        } catch (EtcdException e) {
            if (!e.is(Refusal.PERMISSION_DENIED)) {
                throw e.explained();
            }
            return ClusterView.getDefaultInstance();
        }
    }
}
