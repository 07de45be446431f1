package io.lattice.cli.setup;

import io.lattice.cli.terminal.ParentCommand;
import io.lattice.cli.terminal.Subcommand;
import picocli.CommandLine.Command;

/// Implements `lattice cert`, the parent of the commands for certificates.
@Command(
        name = "cert",
        description = "Issue or renew the certificate of a node, a client or an administrator.",
        synopsisSubcommandLabel = "COMMAND")
public final class CertCommand extends ParentCommand {
    private CertCommand() {}

    /// Returns the command with those below it.
    public static Subcommand all() {
        return Subcommand.of(new CertCommand(), new CertIssueCommand(), new CertRenewCommand());
    }
}
