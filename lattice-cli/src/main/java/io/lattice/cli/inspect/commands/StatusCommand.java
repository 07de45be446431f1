package io.lattice.cli.inspect.commands;

import io.lattice.cli.inspect.ClusterSurvey;
import io.lattice.cli.inspect.NodeCalls;
import io.lattice.cli.inspect.Nodes;
import io.lattice.cli.past.PastSurvey;
import io.lattice.cli.past.PastText;
import io.lattice.cli.past.Records;
import io.lattice.cli.terminal.Table;
import io.lattice.proto.console.ClusterView;
import io.lattice.proto.console.Finding;
import io.lattice.proto.console.NodeView;
import io.lattice.proto.console.PastView;
import io.lattice.proto.inspect.GroupReport;
import io.lattice.proto.inspect.TenantReport;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;

/// Implements `lattice status`.
@Command(
        name = "status",
        sortOptions = false,
        description = {
            "Say whether the cluster is healthy and what to do, and list its nodes, groups and tenants.",
            "It also works while the cluster has no leader. With --since or --at, it describes the last three days instead."
        },
        footer = {
            "",
            "Exit status: 0 healthy or only warnings, 1 a problem or no response, 2 wrong usage.",
            "With --since or --at, it is 0 whatever the record shows, and 1 if there is none."
        })
final class StatusCommand extends InspectCommand {
    private static final int TENANTS_LISTED_MAX = 10;
    private static final int FINDINGS_LISTED_MAX = 10;

    @Option(
            names = "--since",
            paramLabel = "TIME",
            description =
                    "List the periods in which requests were slow or failed, and what was unusual in each. TIME is a duration such as 24h, or a time.")
    private @Nullable String since;

    @Option(
            names = "--at",
            paramLabel = "TIME",
            description =
                    "Show the requests and the nodes at a past time, such as 03:10 or \"2027-01-09 03:10:20\".")
    private @Nullable String at;

    StatusCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    protected int run() throws IOException {
        if (since != null && at != null) {
            throw misused("--since and --at cannot be used together");
        }
        if (since != null) {
            return showPast(secondSince("--since", since));
        }
        if (at != null) {
            return showPast(second("--at", at));
        }
        ClusterView view;
        try (Nodes nodes = Nodes.ofAnyCluster(address())) {
            view = ClusterSurvey.of(nodes);
        }
        print(view, out -> print(view, out));
        return hasProblem(view) ? ExitCode.SOFTWARE : ExitCode.OK;
    }

    private int showPast(long second) throws IOException {
        PastView view;
        try (Nodes nodes = new Nodes(address())) {
            Records records = Records.of(new NodeCalls(nodes));
            view =
                    at != null
                            ? PastSurvey.at(records, second)
                            : PastSurvey.between(records, second, Instant.now().getEpochSecond());
        }
        if (view.getEndSecond() == 0) {
            throw new IOException(PastText.NO_RECORD);
        }
        print(
                view,
                out ->
                        (at != null ? PastText.ofMoment(view) : PastText.ofPeriods(view))
                                .forEach(out::println));
        return ExitCode.OK;
    }

    private static boolean hasProblem(ClusterView view) {
        return view.getFindingsList().stream().anyMatch(Finding::getProblem);
    }

    private void print(ClusterView view, PrintWriter out) {
        if (!hasProblem(view)) {
            out.println(view.getVerdict());
        }
        for (Finding finding :
                view.getFindingsList().stream().limit(FINDINGS_LISTED_MAX).toList()) {
            out.println((finding.getProblem() ? "PROBLEM: " : "Warning: ") + finding.getText());
            out.println("         " + finding.getAdvice());
        }
        printRest(out, view.getFindingsCount() - FINDINGS_LISTED_MAX, "findings");
        if (view.getNodesCount() > 0) {
            int columns = columns();
            for (Table table : List.of(nodes(view), groups(view), tenants(view))) {
                out.println();
                table.lines(columns).forEach(out::println);
            }
            printRest(out, view.getTenantsCount() - TENANTS_LISTED_MAX, "tenants");
        }
    }

    private static void printRest(PrintWriter out, int count, String things) {
        if (count > 0) {
            out.printf("%d more %s are not shown. Use --json to list all.%n", count, things);
        }
    }

    private static Table nodes(ClusterView view) {
        Table table =
                new Table(
                                "NODE",
                                "STATE",
                                "ROLES",
                                "LAG",
                                "DISK FREE",
                                "VERSION",
                                "ENDPOINT",
                                "RTT MS")
                        .numbers(3, 4)
                        .numbers(7, 7);
        for (NodeView node : view.getNodesList()) {
            table.add(
                    node.getName(),
                    switch (node.getState()) {
                        case UP -> node.getSickness().isEmpty() ? "up" : "SICK";
                        case HEARD -> "no report";
                        case DOWN, UNRECOGNIZED -> "DOWN";
                    },
                    orDash(roles(node)),
                    node.getLagUnknown() ? "-" : Table.count(node.getLagEntries()),
                    node.getDiskBytes() == 0 ? "-" : Table.bytes(node.getFreeBytes()),
                    orDash(node.getVersion()),
                    orDash(node.getEndpoint()),
                    node.hasRoundTripMicros()
                            ? String.format(
                                    Locale.ROOT, "%.1f", (double) node.getRoundTripMicros() / 1e3)
                            : "-");
        }
        return table;
    }

    /// Uses etcd's word for a member without a vote. The JSON output keeps its own.
    private static String roles(NodeView node) {
        return String.join(", ", node.getRolesList()).replaceAll(" listener(?=,|$)", " learner");
    }

    private static Table groups(ClusterView view) {
        Table table =
                new Table("GROUP", "LEADER", "TERM", "APPLIED", "DURABILITY", "LEVEL")
                        .numbers(2, 3);
        for (GroupReport group : view.getGroupsList()) {
            table.add(
                    group.getName(),
                    group.getConfirmed() ? group.getLeader() : "NONE",
                    group.getTerm(),
                    Table.count(group.getAppliedIndex()),
                    orDash(group.getDurability()),
                    group.hasFeatureLevel() ? Integer.toString(group.getFeatureLevel()) : "-");
        }
        return table;
    }

    private static Table tenants(ClusterView view) {
        Table table =
                new Table(
                                "TENANT",
                                "GROUP",
                                "KEYS",
                                "STORED",
                                "QUOTA",
                                "REVISION",
                                "ALARMS",
                                "BACKUP")
                        .numbers(2, 5);
        for (TenantReport tenant :
                view.getTenantsList().stream().limit(TENANTS_LISTED_MAX).toList()) {
            table.add(
                    tenant.getName() + (tenant.getSuspended() ? " (suspended)" : ""),
                    tenant.getGroup(),
                    tenant.hasKeys() ? Table.count(tenant.getKeys()) : "-",
                    // The size is estimated from whole blocks, so a few keys may count as nothing.
                    tenant.getKeys() > 0 && tenant.getStoredBytes() == 0
                            ? "tiny"
                            : Table.bytes(tenant.getStoredBytes()),
                    tenant.getQuotaBytes() == 0 ? "-" : Table.limit(tenant.getQuotaBytes()),
                    tenant.getRevision(),
                    orDash(String.join(",", tenant.getAlarmsList())),
                    tenant.hasBackup()
                            ? tenant.getBackup()
                                    .getState()
                                    .name()
                                    .toLowerCase(Locale.ROOT)
                                    .replace('_', ' ')
                            : "off");
        }
        return table;
    }

    private static String orDash(String text) {
        return text.isEmpty() ? "-" : text;
    }
}
