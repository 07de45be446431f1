package io.lattice.cli.backup.commands;

import io.lattice.cli.backup.restore.Archive;
import io.lattice.cli.backup.restore.Selection;
import io.lattice.cli.terminal.OutputFormat;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/// Implements `lattice backup manifest`.
@Command(
        name = "manifest",
        sortOptions = false,
        description =
                "Print the newest control plane manifest in a backup, as a file for lattice cp apply.")
final class BackupManifestCommand implements Callable<Integer> {

    private final Map<String, String> environment;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--life",
            paramLabel = "ID",
            description =
                    "The incarnation of the cluster whose manifest to print, as lattice backup list shows it (default: the one that owns the backup location).")
    private @Nullable String life;

    @Mixin private BackupSource source = new BackupSource();

    BackupManifestCommand(Map<String, String> environment) {
        this.environment = environment;
    }

    @Override
    public Integer call() throws IOException {
        try (Archive archive =
                source.open(environment).with(new Selection(life, Set.of(), false))) {
            OutputFormat.printAlways(spec, archive.manifest());
        }
        return ExitCode.OK;
    }
}
