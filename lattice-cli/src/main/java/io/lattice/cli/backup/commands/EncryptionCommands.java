package io.lattice.cli.backup.commands;

import io.lattice.cli.terminal.ParentCommand;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/// Lists the commands for keyrings and encrypted backups.
final class EncryptionCommands {

    private EncryptionCommands() {}

    /// Returns `lattice keyring`.
    static CommandLine keyring(Map<String, String> environment) {
        return withRotation(
                new CommandLine(new Keyrings()).addSubcommand(new KeyringAddCommand()),
                environment);
    }

    /// Returns `lattice encryption`.
    static CommandLine encryption(Map<String, String> environment) {
        return withRotation(new CommandLine(new Encryption()), environment);
    }

    private static CommandLine withRotation(CommandLine parent, Map<String, String> environment) {
        return parent.addSubcommand(new EncryptionStatusCommand(environment))
                .addSubcommand(new EncryptionUseCommand())
                .addSubcommand(new EncryptionRetireCommand(environment));
    }

    @Command(
            name = "keyring",
            description = "Commands that create and rotate the keys of encrypted backups.",
            synopsisSubcommandLabel = "COMMAND")
    private static final class Keyrings extends ParentCommand {}

    @Command(
            name = "encryption",
            description = "Another name for keyring status, use and retire.",
            synopsisSubcommandLabel = "COMMAND")
    private static final class Encryption extends ParentCommand {}
}
