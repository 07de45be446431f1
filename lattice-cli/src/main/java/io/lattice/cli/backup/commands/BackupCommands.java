package io.lattice.cli.backup.commands;

import io.lattice.cli.terminal.ParentCommand;
import io.lattice.cli.terminal.Subcommand;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/// Lists the commands of this package.
public final class BackupCommands {

    private BackupCommands() {}

    /// Returns the subcommands of `lattice`.
    public static List<Subcommand> all(Map<String, String> environment) {
        return List.of(
                new Subcommand("backup", () -> backup(environment)),
                Subcommand.of("undo", () -> new UndoCommand(environment)),
                new Subcommand("keyring", () -> EncryptionCommands.keyring(environment)),
                new Subcommand("encryption", () -> EncryptionCommands.encryption(environment)));
    }

    private static CommandLine backup(Map<String, String> environment) {
        return new CommandLine(new Backup())
                .addSubcommand(new BackupStatusCommand(environment))
                .addSubcommand(new BackupNowCommand(environment))
                .addSubcommand(new BackupListCommand(environment))
                .addSubcommand(new BackupVerifyCommand(environment))
                .addSubcommand(new BackupPruneCommand(environment))
                .addSubcommand(new BackupRestoreCommand(environment))
                .addSubcommand(new BackupFollowCommand(environment))
                .addSubcommand(new BackupManifestCommand(environment));
    }

    @Command(
            name = "backup",
            description = "Commands about the continuous backup.",
            synopsisSubcommandLabel = "COMMAND")
    private static final class Backup extends ParentCommand {}
}
