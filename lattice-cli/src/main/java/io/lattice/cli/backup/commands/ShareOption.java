package io.lattice.cli.backup.commands;

import picocli.CommandLine.Option;

/// The option `--share` of the commands that import into a tenant.
final class ShareOption {

    @Option(
            names = "--share",
            description =
                    "With --into: accept a tenant that lists other identities or server names than the tenant in the backup. Its clients get the data.")
    private boolean share;

    boolean isGiven() {
        return share;
    }
}
