package io.lattice.cli.backup.commands;

import io.lattice.cli.terminal.ParentCommand;
import io.lattice.cli.terminal.Subcommand;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;

/// Lists the commands of this package.
public final class BackupCommands {

    private BackupCommands() {}

    /// Returns the subcommands of `lattice`.
    public static List<Subcommand> all(Map<String, String> environment) {
        return List.of(
                Subcommand.of(
                        new Backup(),
                        new BackupStatusCommand(environment),
                        new BackupNowCommand(environment),
                        new BackupListCommand(environment),
                        new BackupVerifyCommand(environment),
                        new BackupPruneCommand(environment),
                        new BackupRestoreCommand(environment),
                        new BackupFollowCommand(environment),
                        new BackupManifestCommand(environment)),
                Subcommand.of(new UndoCommand(environment)),
                EncryptionCommands.keyring(environment),
                EncryptionCommands.encryption(environment));
    }

    @Command(
            name = "backup",
            description = "Check, restore and prune the continuous backup.",
            synopsisSubcommandLabel = "COMMAND")
    private static final class Backup extends ParentCommand {}
}
