package io.lattice.server.cli;

import io.lattice.cli.backup.restore.Scratch;
import io.lattice.cli.backup.undo.Undo;
import io.lattice.cli.client.ClusterAddress;
import io.lattice.cli.takeover.TakeoverCheck;
import io.lattice.cli.terminal.ClusterConnection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// Implements `lattice check-takeover`.
@Command(
        name = "check-takeover",
        sortOptions = false,
        showEndOfOptionsDelimiterInUsageHelp = true,
        description = {
            "Check whether a running etcd member can be migrated in place to Lattice's bin/etcd.",
            "Run it on each member, as the user that runs etcd. It does not change etcd's data."
        },
        footer = {
            "",
            "Exit status: 0 ready (possibly with warnings), 1 a problem was found, 2 wrong usage."
        })
final class CheckTakeoverCommand implements Callable<Integer> {
    private final Map<String, String> environment;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Mixin private ClusterConnection connection = new ClusterConnection();

    @Option(
            names = "--work-dir",
            paramLabel = "DIR",
            description =
                    "The directory for the temporary files of the trial conversion (default: TMPDIR, or "
                            + Undo.WORK_DIRECTORY
                            + ").")
    private @Nullable Path workDirectory;

    @Parameters(
            paramLabel = "ETCD_OPTION",
            description =
                    "The options that etcd runs with, after --. Environment variables such as ETCD_NAME are read too.")
    private List<String> options = new ArrayList<>();

    CheckTakeoverCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        Logging.errorsOnly();
        ClusterAddress address = connection.address(environment, null);
        try (Scratch scratch =
                Scratch.in(
                        workDirectory != null ? workDirectory : Undo.workDirectory(environment))) {
            TakeoverCheck check =
                    new TakeoverCheck(address, scratch.resolve(""), spec.commandLine().getOut());
            return check.run(options, environment) ? Main.DONE : Main.FAILED;
        }
    }
}
