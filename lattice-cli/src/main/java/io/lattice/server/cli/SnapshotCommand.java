package io.lattice.server.cli;

import io.lattice.cli.terminal.ParentCommand;
import picocli.CommandLine.Command;

/// Implements `lattice snapshot`, the parent of the commands for snapshot files.
@Command(
        name = "snapshot",
        description = {
            "Check or restore a file from `etcdctl snapshot save`, taken from Lattice or from etcd 3.4 to 3.7.",
            "These commands accept the same options as etcdutl."
        },
        synopsisSubcommandLabel = "COMMAND")
final class SnapshotCommand extends ParentCommand {}
