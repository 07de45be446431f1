package io.lattice.server.backup.commands;

import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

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
                EncryptionCommands.encryption(environment),
                new CommandLine(new Tenants())
                        .addSubcommand(new TenantPromoteCommand(environment)));
    }

    /// A command that only has subcommands.
    abstract static class Parent implements Runnable {

        @Spec private CommandSpec spec = CommandSpec.create();

        @Override
        public void run() {
            throw new ParameterException(spec.commandLine(), "a command is missing");
        }
    }

    @Command(
            name = "backup",
            description = "Commands about the continuous backup.",
            synopsisSubcommandLabel = "COMMAND")
    private static final class Backup extends Parent {}

    @Command(
            name = "tenant",
            description = "Commands about tenants.",
            synopsisSubcommandLabel = "COMMAND")
    private static final class Tenants extends Parent {}
}
