package io.lattice.cli.backup.commands;

import com.google.common.collect.Lists;
import io.lattice.cli.backup.restore.Archive;
import io.lattice.cli.backup.restore.Prefetch;
import io.lattice.cli.backup.restore.TenantArchive;
import io.lattice.cli.backup.restore.Verification;
import io.lattice.cli.terminal.OutputFormat;
import io.lattice.cli.terminal.ProgressBar;
import io.lattice.proto.console.BackupContents;
import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.format.TimelineRoster;
import io.lattice.server.backup.objects.Task;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/// Implements `lattice backup verify`.
@Command(
        name = "verify",
        sortOptions = false,
        description = {
            "Read every object of a backup, and check its hash and that it continues the previous object.",
            "The exit status is 1 if an object is damaged or missing, or if two clusters have written conflicting histories to the backup."
        })
final class BackupVerifyCommand implements Callable<Integer> {

    /// How many tenants' listings are in memory together.
    private static final int LISTED_TENANTS_MAX = 16;

    private final Map<String, String> environment;
    private final BackupContents.Builder result = BackupContents.newBuilder();

    @Spec private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--tenant",
            paramLabel = "NAME",
            description = "Only this tenant (default: all).")
    private @Nullable String tenant;

    @Mixin private BackupSource source = new BackupSource();

    private boolean damaged;

    BackupVerifyCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException {

        try (Archive archive = source.open(environment)) {
            List<String> present = archive.tenants(tenant);
            List<String> lost =
                    tenant == null
                            ? TimelineRoster.lostTenants(archive.store(), present)
                            : List.of();
            if (!lost.isEmpty()) {
                report(
                        TimelineRoster.describe(lost)
                                + ". If you deleted a folder on purpose, delete those entries too.");
            }
            for (List<String> names : Lists.partition(present, LISTED_TENANTS_MAX)) {
                List<Timeline> timelines = new ArrayList<>();
                for (TenantArchive saved : Task.map(names, archive::tenant)) {
                    timelines.addAll(saved.all());
                    try {
                        saved.requireOneHistory();
                    } catch (IOException e) {
                        report(String.valueOf(e.getMessage()));
                    }
                }
                try (Prefetch objects = Verification.prefetch(archive.store(), timelines)) {
                    for (Timeline timeline : timelines) {
                        verify(archive, objects, timeline);
                    }
                }
            }
        }
        if (damaged) {
            spec.commandLine()
                    .getErr()
                    .println(
                            "lattice: if the cluster still runs, make a new full backup with `lattice backup now --base`. That does not repair the damaged objects.");
        }
        OutputFormat.of(spec).printJson(result.setIntact(result.getProblemsCount() == 0));
        return result.getIntact() ? ExitCode.OK : ExitCode.SOFTWARE;
    }

    private void report(String problem) {
        result.addProblems(problem);
        spec.commandLine().getErr().println("lattice: " + problem);
    }

    private void verify(Archive archive, Prefetch objects, Timeline timeline) throws IOException {
        PrintWriter err = spec.commandLine().getErr();
        Verification found;
        try (ProgressBar progress = new ProgressBar(err)) {
            found = Verification.of(archive.store(), objects, timeline, progress);
        }
        found.problems().forEach(this::report);
        result.addTimelines(
                BackupListCommand.describe(
                        timeline, found.locked().isEmpty() ? found.spans() : List.of()));
        if (!found.locked().isEmpty()) {
            found.locked().forEach(this::report);
            spec.commandLine()
                    .getOut()
                    .printf(
                            "%s: %d objects, not verified, because an encryption key is missing%n",
                            timeline.id(), timeline.objects().size());
            return;
        }
        spec.commandLine()
                .getOut()
                .printf(
                        "%s: %d objects, %s; can restore %s%n",
                        timeline.id(),
                        timeline.objects().size(),
                        found.problems().isEmpty() ? "all intact" : "DAMAGED",
                        found.spans().isEmpty()
                                ? "nothing"
                                : String.join(
                                        " and ",
                                        found.spans().stream().map(Object::toString).toList()));
        damaged |= !found.problems().isEmpty();
    }
}
