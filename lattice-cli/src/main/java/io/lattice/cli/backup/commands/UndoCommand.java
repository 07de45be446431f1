package io.lattice.cli.backup.commands;

import io.lattice.cli.backup.restore.Selection;
import io.lattice.cli.backup.undo.Deletions;
import io.lattice.cli.backup.undo.Goal;
import io.lattice.cli.backup.undo.Plan;
import io.lattice.cli.backup.undo.Prefix;
import io.lattice.cli.backup.undo.Undo;
import io.lattice.cli.client.EtcdClient;
import io.lattice.cli.client.EtcdException;
import io.lattice.cli.terminal.ClusterConnection;
import io.lattice.cli.terminal.Confirmation;
import io.lattice.cli.terminal.OutputFormat;
import io.lattice.cli.terminal.ProgressBar;
import io.lattice.gateway.audit.Sentences;
import io.lattice.proto.console.UndoReport;
import io.lattice.server.time.LocalZone;
import io.lattice.server.time.Moments;
import io.lattice.statemachine.txn.Refusal;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.ZonedDateTime;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// Implements `lattice undo`.
@Command(
        name = "undo",
        sortOptions = false,
        description = {
            "Restore the earlier values of keys while the cluster keeps running.",
            "The command shows its plan and asks for confirmation. Earlier values come from the cluster's history or, if that is compacted, from the backup. If the command is interrupted, run it again with the revision that its plan printed."
        },
        footer = {
            "",
            "Exit status: 0 done, 1 failed, 2 wrong usage, 3 done except for the listed keys."
        })
final class UndoCommand implements Callable<Integer> {
    private static final int SOME_KEYS_LEFT = 3;

    private final Map<String, String> environment;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Option(names = "--list", description = "List the revisions that deleted the most keys.")
    private boolean list;

    @Option(
            names = {"--revision", "--rev"},
            paramLabel = "N",
            description = "Reverse what this revision did, and keep later changes.")
    private @Nullable Long revision;

    @Option(
            names = {"--to", "--at"},
            paramLabel = "TIME",
            description =
                    "Reverse all changes since the start of this second: 2026-12-26T14:05:00Z, \"2026-12-26 14:05\", 14:05 or \"10m ago\". Keys created since then are deleted.")
    private @Nullable String to;

    @Option(
            names = "--to-revision",
            paramLabel = "N",
            description =
                    "Reverse all changes after this revision. Keys created since then are deleted.")
    private @Nullable Long toRevision;

    @Option(
            names = "--prefix",
            paramLabel = "P",
            description = "Only the keys with this prefix (default: all).")
    private String prefix = "";

    @Option(
            names = "--tenant",
            paramLabel = "NAME",
            description = "The tenant (default: the client's own).")
    private @Nullable String tenant;

    @Option(
            names = "--timeline",
            paramLabel = "ID",
            description = "The timeline in the backup (default: the tenant's current one).")
    private @Nullable String timeline;

    @Option(
            names = "--include-leased",
            description =
                    "Also write keys that are, or would be, attached to an active lease. This can break locks and elections.")
    private boolean includesLeased;

    @Option(
            names = "--former-owner",
            description =
                    "Allow a --timeline that belongs to an earlier tenant with the same name.")
    private boolean formerOwner;

    @Option(names = "--dry-run", description = "List every key of the plan, and change nothing.")
    private boolean dryRun;

    @Mixin private Confirmation confirmation = new Confirmation();

    @Mixin private BackupSource source = new BackupSource();

    @Mixin private ClusterConnection connection = new ClusterConnection();

    UndoCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        Goal goal = goal();
        try (EtcdClient cluster = new EtcdClient(connection.address(environment, tenant))) {
            if (goal == null) {
                Deletions found = deletions(cluster);
                OutputFormat.of(spec)
                        .print(found.summary(), () -> found.print(spec.commandLine().getOut()));
                return ExitCode.OK;
            }
            return undo(cluster, goal);
        } catch (EtcdException e) {
            if (e.is(Refusal.PERMISSION_DENIED)) {
                throw new IOException(
                        Sentences.join(
                                e.reason(), "Pass a --prefix that this user may read and write."),
                        e);
            }
            throw e;
        }
    }

    /// Returns what is to be undone, or null for `--list`.
    private @Nullable Goal goal() {
        long given =
                Stream.of(revision, to, toRevision).filter(Objects::nonNull).count()
                        + (list ? 1 : 0);
        if (given != 1) {
            throw new ParameterException(
                    spec.commandLine(),
                    "pass exactly one of --revision, --to, --to-revision and --list (%d were given)"
                            .formatted(given));
        }
        if (revision != null) {
            return new Goal.Reverse(revision);
        }
        if (toRevision != null) {
            return new Goal.BackToRevision(toRevision);
        }
        try {
            return to == null
                    ? null
                    : new Goal.BackToTime(
                            Moments.parse(to, ZonedDateTime.now(LocalZone.of(environment))));
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), "--to: " + e.getMessage(), e);
        }
    }

    private int undo(EtcdClient cluster, Goal goal) throws IOException, InterruptedException {
        PrintWriter out = spec.commandLine().getOut();
        try (Plan plan = plan(cluster, goal)) {
            if (dryRun) {
                plan.list(out);
            }
            UndoReport.Builder report = UndoReport.newBuilder().setPlan(plan.summarize(out));
            if (dryRun) {
                OutputFormat.of(spec).printJson(report);
                return ExitCode.OK;
            }
            if (plan.writes() > 0) {
                confirmation.requireAtTerminal("Write %d key(s)?".formatted(plan.writes()));
            }
            try (ProgressBar progress = new ProgressBar(spec.commandLine().getErr())) {
                plan.write(progress);
            }
            OutputFormat.of(spec).printJson(report.setResult(plan.result()));
            return plan.report(out) ? ExitCode.OK : SOME_KEYS_LEFT;
        }
    }

    private Undo.@Nullable Backup backup() {
        return source.isGiven()
                ? () -> source.open(environment).with(new Selection(null, Set.of(), formerOwner))
                : null;
    }

    private Deletions deletions(EtcdClient cluster) throws IOException, InterruptedException {
        try (ProgressBar progress = new ProgressBar(spec.commandLine().getErr())) {
            return Deletions.find(cluster, new Prefix(prefix), backup(), timeline, progress);
        }
    }

    private Plan plan(EtcdClient cluster, Goal goal) throws IOException, InterruptedException {
        try (ProgressBar progress = new ProgressBar(spec.commandLine().getErr())) {
            return new Undo(
                            cluster,
                            new Prefix(prefix),
                            includesLeased,
                            source.workDirectory(environment),
                            progress)
                    .plan(goal, backup(), timeline);
        }
    }
}
