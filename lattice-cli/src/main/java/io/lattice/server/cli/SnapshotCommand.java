package io.lattice.server.cli;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// Implements `lattice snapshot`, the parent of the commands for snapshot files.
@Command(
        name = "snapshot",
        description = {
            "Commands about snapshots that etcdctl snapshot save made, of Lattice or of etcd 3.4 to"
                    + " 3.7.",
            "They take the flags of etcdutl."
        },
        synopsisSubcommandLabel = "COMMAND")
final class SnapshotCommand implements Runnable {
    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "a command is missing");
    }
}
