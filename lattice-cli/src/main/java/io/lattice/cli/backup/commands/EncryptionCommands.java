package io.lattice.cli.backup.commands;

import io.lattice.cli.terminal.ParentCommand;
import io.lattice.cli.terminal.Subcommand;
import java.util.Map;
import picocli.CommandLine.Command;

/// Lists the commands for keyrings and encrypted backups.
final class EncryptionCommands {

    private EncryptionCommands() {}

    /// Returns `lattice keyring`.
    static Subcommand keyring(Map<String, String> environment) {
        return Subcommand.of(
                new Keyrings(),
                new KeyringAddCommand(),
                new EncryptionStatusCommand(environment),
                new EncryptionUseCommand(),
                new EncryptionRetireCommand(environment));
    }

    /// Returns `lattice encryption`.
    static Subcommand encryption(Map<String, String> environment) {
        return Subcommand.of(
                new Encryption(),
                new EncryptionStatusCommand(environment),
                new EncryptionUseCommand(),
                new EncryptionRetireCommand(environment));
    }

    @Command(
            name = "keyring",
            description = "Create and rotate the keys that encrypt backups.",
            synopsisSubcommandLabel = "COMMAND")
    private static final class Keyrings extends ParentCommand {}

    @Command(
            name = "encryption",
            description = "An alias for lattice keyring status, use and retire.",
            synopsisSubcommandLabel = "COMMAND")
    private static final class Encryption extends ParentCommand {}
}
