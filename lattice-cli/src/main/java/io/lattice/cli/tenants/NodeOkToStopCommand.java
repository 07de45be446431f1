package io.lattice.cli.tenants;

import io.lattice.cli.inspect.Nodes;
import io.lattice.cli.inspect.StopCheck;
import io.lattice.cli.terminal.ClusterCommand;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.proto.console.StopVerdict;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Implements `lattice node ok-to-stop`.
@Command(
        name = "ok-to-stop",
        sortOptions = false,
        description = {
            "Check that a node can be stopped without an outage.",
            "Each of its groups must keep a majority of voters that respond, have intact stores and have caught up. It changes and reserves nothing, so stop only one node after each check."
        },
        footer = {
            "",
            "Exit status: 0 it can be stopped, 1 it cannot or that is unknown, 2 wrong usage."
        })
final class NodeOkToStopCommand extends ClusterCommand {
    private static final Duration PAUSE = Duration.ofMillis(500);
    private static final Duration WAIT_MAX = Duration.ofDays(1);

    @Parameters(paramLabel = "NODE", description = "The node's id, as `lattice status` lists it.")
    private String node = "";

    @Option(
            names = "--wait",
            paramLabel = "TIME",
            converter = TenantOptions.Times.class,
            description =
                    "Repeat the check for up to this long, such as 5m, until the node can be stopped.")
    private Duration patience = Duration.ZERO;

    NodeOkToStopCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    protected int run() throws IOException, InterruptedException {
        if (patience.compareTo(WAIT_MAX) > 0) {
            throw misused("invalid value for --wait: expected at most 1d");
        }
        long deadlineNanos = System.nanoTime() + patience.toNanos();
        List<String> obstacles;
        try (Nodes nodes = new Nodes(address(null))) {
            obstacles = obstacles(nodes);
            List<String> reported = List.of();
            while (!obstacles.isEmpty() && System.nanoTime() - deadlineNanos < 0) {
                if (!obstacles.equals(reported)) {
                    reported = obstacles;
                    err().println(VisibleText.line("waiting: " + String.join(" ", reported)));
                }
                Thread.sleep(PAUSE);
                obstacles = obstacles(nodes);
            }
        }
        StopVerdict verdict =
                StopVerdict.newBuilder()
                        .setNode(node)
                        .setOk(obstacles.isEmpty())
                        .addAllObstacles(obstacles)
                        .build();
        print(
                verdict,
                out -> {
                    out.println(
                            VisibleText.line(
                                    verdict.getOk()
                                            ? "Node " + node + " can be stopped."
                                            : "Do not stop node " + node + "."));
                    verdict.getObstaclesList().forEach(text -> out.println(VisibleText.line(text)));
                });
        return verdict.getOk() ? ExitCode.OK : ExitCode.SOFTWARE;
    }

    private List<String> obstacles(Nodes nodes) throws IOException {
        StopCheck check = StopCheck.of(nodes);
        if (check.isPartial()) {
            throw new IOException(
                    "only an administrator sees all groups of a node. Use an administrator's certificate (docs/operations.md).");
        }
        if (!check.nodes().isEmpty() && !check.nodes().contains(node)) {
            throw misused(
                    "invalid value \"%s\" for NODE: expected one of %s"
                            .formatted(node, check.nodes()));
        }
        return check.obstacles(node);
    }
}
