package io.lattice.server.cli;

import io.lattice.cli.terminal.ParentCommand;
import picocli.CommandLine.Command;

/// Implements `lattice snapshot`, the parent of the commands for snapshot files.
@Command(
        name = "snapshot",
        description = {
            "Commands about snapshots that etcdctl snapshot save made, of Lattice or of etcd 3.4 to"
                    + " 3.7.",
            "They take the flags of etcdutl."
        },
        synopsisSubcommandLabel = "COMMAND")
final class SnapshotCommand extends ParentCommand {}
