package io.lattice.server.backup.commands;

import io.lattice.server.terminal.ParentCommand;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/// Lists the commands of this package.
public final class BackupCommands {

    private BackupCommands() {}

    /// Returns the subcommands of `lattice`.
    public static List<CommandLine> all(Map<String, String> environment) {
        return List.of(
                new CommandLine(new Backup())
                        .addSubcommand(new BackupStatusCommand(environment))
                        .addSubcommand(new BackupNowCommand(environment))
                        .addSubcommand(new BackupListCommand(environment))
                        .addSubcommand(new BackupVerifyCommand(environment))
                        .addSubcommand(new BackupPruneCommand(environment))
                        .addSubcommand(new BackupRestoreCommand(environment))
                        .addSubcommand(new BackupFollowCommand(environment)),
                new CommandLine(new UndoCommand(environment)),
                EncryptionCommands.keyring(),
                EncryptionCommands.encryption(environment));
    }

    @Command(
            name = "backup",
            description = "Commands about the continuous backup.",
            synopsisSubcommandLabel = "COMMAND")
    private static final class Backup extends ParentCommand {}
}
