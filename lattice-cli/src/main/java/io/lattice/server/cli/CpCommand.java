package io.lattice.server.cli;

import io.lattice.cli.terminal.ParentCommand;
import picocli.CommandLine.Command;

/// Implements `lattice cp`, the parent of the commands that manage the control plane's manifest
/// (the description of tenants and Raft groups). The control plane is a separate etcd or Lattice
/// cluster that stores the manifest.
@Command(
        name = "cp",
        description = {
            "Manage the manifest of tenants and groups in an external control plane.",
            "A manifest file is JSON: {\"groups\": {NAME: …}, \"tenants\": {NAME: …}}, as `lattice cp show` prints it. The fields are described in docs/control-plane.md."
        },
        synopsisSubcommandLabel = "COMMAND")
final class CpCommand extends ParentCommand {}
