package io.lattice.server.backup.commands;

import io.lattice.server.backup.format.Timeline;
import io.lattice.server.backup.restore.Archive;
import io.lattice.server.backup.restore.Verification;
import io.lattice.server.terminal.ProgressBar;
import java.io.IOException;
import java.io.PrintWriter;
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
            "Read every object of a backup, and check its hash and its link to the one before.",
            "The exit status is 1 if an object is damaged or missing."
        })
final class BackupVerifyCommand implements Callable<Integer> {

    private final Map<String, String> environment;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--tenant",
            paramLabel = "NAME",
            description = "Only this tenant (default: all).")
    private @Nullable String tenant;

    @Mixin private BackupSource source = new BackupSource();

    BackupVerifyCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException {
        int problems = 0;
        try (Archive archive = source.open(environment)) {
            for (String name : archive.tenants(tenant)) {
                for (Timeline timeline : archive.timelines(name, null)) {
                    problems += verify(archive, timeline);
                }
            }
        }
        return problems == 0 ? ExitCode.OK : ExitCode.SOFTWARE;
    }

    private int verify(Archive archive, Timeline timeline) throws IOException {
        PrintWriter err = spec.commandLine().getErr();
        Verification found;
        try (ProgressBar progress = new ProgressBar(err)) {
            found = Verification.of(archive.store(), timeline, progress);
        }
        found.problems().forEach(problem -> err.println("lattice: " + problem));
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
        return found.problems().size();
    }
}
