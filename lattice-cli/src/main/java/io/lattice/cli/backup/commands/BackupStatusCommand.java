package io.lattice.cli.backup.commands;

import com.google.protobuf.util.JsonFormat;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.terminal.ClusterCommand;
import io.lattice.cli.terminal.OutputFormat;
import io.lattice.cli.terminal.Table;
import io.lattice.gateway.audit.VisibleText;
import io.lattice.proto.admin.BackupStatusResponse;
import io.lattice.proto.admin.TenantBackup;
import io.lattice.proto.store.BackupMark;
import io.lattice.server.admin.HostedTenant;
import io.lattice.server.time.Durations;
import io.lattice.server.time.Moments;
import io.lattice.statemachine.mvcc.TimeMarks;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;

/// Implements `lattice backup status`.
@Command(
        name = "status",
        sortOptions = false,
        description = {
            "Show how up to date the backup of each tenant is.",
            "The exit status is 1 if the backup is off, or if a tenant's data is not being backed up."
        })
final class BackupStatusCommand extends ClusterCommand {
    BackupStatusCommand(Map<String, String> environment) {
        super(environment);
    }

    @Override
    protected int run() throws IOException, InterruptedException {
        BackupStatusResponse status;
        try (EtcdClient cluster = new EtcdClient(address(null))) {
            status = cluster.backupStatus();
        }
        List<String> problems = problems(status);
        if (spec().commandLine().getParseResult().matchedOptionValue("--json", false)) {
            // This spelling was released with camel-case names.
            OutputFormat.of(spec())
                    .printJson(
                            JsonFormat.printer().alwaysPrintFieldsWithNoPresence().print(status));
        } else {
            print(status, out -> printTable(status, out));
        }
        for (TenantBackup tenant : status.getTenantsList()) {
            if (TimeMarks.isFuture(tenant.getChangedSecond(), status.getSecond())) {
                err().printf(
                                "lattice: warning: tenant %s: a leader's clock was ahead, and dated a change %s. Until that time, newer changes can be restored only with --revision, not with --at. Check the nodes' clocks.%n",
                                tenant.getTenant(), Moments.format(tenant.getChangedSecond()));
            }
        }
        if (!status.getTarget().isEmpty()) {
            warnOfOtherLocations(status);
        }
        problems.forEach(problem -> err().println("lattice: " + problem));
        return problems.isEmpty() ? ExitCode.OK : ExitCode.SOFTWARE;
    }

    /// The first line names this node's location, but each group's leader writes to its own.
    private void warnOfOtherLocations(BackupStatusResponse status) {
        status.getTenantsList().stream()
                .filter(tenant -> tenant.getState() == TenantBackup.State.OK)
                .map(tenant -> tenant.getMark().getLocation())
                .filter(location -> !location.isEmpty() && !location.equals(status.getTarget()))
                .distinct()
                .forEach(location ->
                        err().printf(
                                        "lattice: warning: the newest changes of some tenants were saved to %s, which differs from this node's backup.to. Run `lattice status` to compare backup.to on all nodes.%n",
                                        VisibleText.line(location)));
    }

    private static void printTable(BackupStatusResponse status, PrintWriter out) {
        out.println(
                "Backup to: " + (status.getTarget().isEmpty() ? "nowhere" : status.getTarget()));
        if (!status.getClusterLife().isEmpty()) {
            out.println("Incarnation of this cluster: " + status.getClusterLife());
        }
        Table table =
                new Table(
                        "TENANT",
                        "STATE",
                        "REVISION",
                        "SAVED",
                        "LAG",
                        "LAST BASE",
                        "GAPS",
                        "TIMELINE");
        for (TenantBackup tenant : status.getTenantsList()) {
            BackupMark mark = tenant.getMark();
            long lagsSince =
                    tenant.getCurrentSecond() > 0
                            ? tenant.getCurrentSecond()
                            : tenant.getUnsavedSecond();
            table.add(
                    tenant.getTenant(),
                    tenant.getState().name().toLowerCase(Locale.ROOT).replace('_', ' '),
                    tenant.getRevision(),
                    tenant.getRestorable() ? Long.toString(mark.getRevision()) : "-",
                    lagsSince == 0
                            ? "-"
                            : Durations.format(
                                    Duration.ofSeconds(
                                            Math.max(0, status.getSecond() - lagsSince))),
                    mark.hasBase() ? Moments.format(mark.getBase().getSecond()) : "-",
                    mark.getGaps(),
                    mark.getTimeline().isEmpty() ? "-" : mark.getTimeline());
        }
        table.print(out);
    }

    private static List<String> problems(BackupStatusResponse status) {
        List<String> problems = new ArrayList<>();
        for (TenantBackup tenant : status.getTenantsList()) {
            String problem =
                    switch (tenant.getState()) {
                        case OK, EMPTY, ARRIVING -> "";
                        case FAILING -> HostedTenant.problem(tenant.getMark());
                        case NO_BASE ->
                                "its newest revisions cannot be restored until the leader has written a full snapshot (a base). It does so automatically. Run `lattice backup now` to wait for it.";
                        case WAITING_FOR_UPGRADE ->
                                "its backup starts only when all members run a version that supports backups. Finish the upgrade.";
                        case UNRECOGNIZED ->
                                "this lattice command is too old to understand the backup's state. Use the version that the cluster runs.";
                    };
            if (!problem.isEmpty() && !status.getTarget().isEmpty()) {
                problems.add("tenant " + tenant.getTenant() + ": " + problem);
            }
        }
        if (status.getTarget().isEmpty()) {
            problems.add(
                    "continuous backup is off, because backup.to is not set on this node. To turn it on, set backup.to on every node and restart the nodes.");
        }
        status.getElsewhereList()
                .forEach(name ->
                        problems.add(
                                "tenant "
                                        + name
                                        + ": the state of its backup is unknown, because its Raft group did not respond. Run `lattice status` to see why."));
        return problems;
    }

    /// Returns why a backup fails, or an empty string.
    static String failure(BackupMark mark) {
        return mark.getSegmentFailure().isEmpty()
                ? mark.getBaseFailure()
                : mark.getSegmentFailure();
    }
}
