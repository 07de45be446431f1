package io.lattice.cli.backup.commands;

import io.lattice.cli.terminal.ParentCommand;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/// Lists the commands for keyrings and encrypted backups.
final class EncryptionCommands {

    private EncryptionCommands() {}

    /// Returns `lattice keyring`.
    static CommandLine keyring() {
        return new CommandLine(new Keyrings()).addSubcommand(new KeyringAddCommand());
    }

    /// Returns `lattice encryption`.
    static CommandLine encryption(Map<String, String> environment) {
        return new CommandLine(new Encryption())
                .addSubcommand(new EncryptionStatusCommand(environment))
                .addSubcommand(new EncryptionUseCommand())
                .addSubcommand(new EncryptionRetireCommand(environment));
    }

    @Command(
            name = "keyring",
            description = "Commands about the file with the keys of encrypted backups.",
            synopsisSubcommandLabel = "COMMAND")
    private static final class Keyrings extends ParentCommand {}

    @Command(
            name = "encryption",
            description = "Commands that rotate the key of encrypted backups.",
            synopsisSubcommandLabel = "COMMAND")
    private static final class Encryption extends ParentCommand {}
}
